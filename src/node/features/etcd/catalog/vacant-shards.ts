// Retires the shards that this store leads and that have held no keyspace for a while. A retired
// shard rejects every call, so its revision is final, and Prophet drops it (ADR 0072).

import { every, type Timer } from '../../../../lib/kernel/clock.ts';
import { isNarrow } from '../../../../lib/kernel/native-range.ts';
import { ignoreCallFailure } from '../../../core/routing/fan-out.ts';
import type { ShardKind } from '../../../core/shard/model/state-machine.ts';
import type { Replica } from '../../../core/shard/replica.ts';
import { ShardAccess } from '../../../core/store/shard-access.ts';
import type { ShardService } from '../../../core/store/shard-service.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import { encodeKeyspaceCommand } from '../state/commands.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';

export interface VacantShardsOptions extends StoreContext {
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly onRetired: () => void;
}

/** Longer than a call's default retries, which need the shard's sessions to detect duplicates. */
const VACANT_MS = 15_000;
const CHECK_EVERY_MS = 2500;

export class VacantShards implements ShardService<KeyspaceMachine> {
  readonly kind: ShardKind<KeyspaceMachine>;
  readonly #options: VacantShardsOptions;
  readonly #shards: ShardAccess<KeyspaceMachine>;
  /** Creating a keyspace raises the revision, so an unchanged one proves a continuous vacancy. */
  readonly #vacancies = new WeakMap<Replica, { since: number; revision: number }>();

  constructor(options: VacantShardsOptions) {
    this.kind = options.kind;
    this.#options = options;
    this.#shards = new ShardAccess(options.kind, options);
  }

  start(): readonly Timer[] {
    const tick = (): void => {
      for (const replica of this.#shards.all()) if (replica.machine.isVacant) this.#check(replica);
    };
    return [every(this.#options.clock, CHECK_EVERY_MS, tick)];
  }

  #check(replica: Replica<KeyspaceMachine>): void {
    const { clock, onRetired } = this.#options;
    const { revision, isRetired } = replica.machine.state;
    const now = clock.now();
    const vacancy = this.#vacancies.get(replica);
    if (vacancy?.revision !== revision) {
      this.#vacancies.set(replica, { since: now, revision });
      return;
    }
    const isDue = now - vacancy.since >= VACANT_MS && !isRetired;
    if (!isDue || !replica.isLeader || !isNarrow(replica.meta)) return;
    const command = encodeKeyspaceCommand({ action: { case: 'retire', value: revision } });
    this.#shards.propose(replica, command, now + CHECK_EVERY_MS).then(onRetired, ignoreCallFailure);
  }
}
