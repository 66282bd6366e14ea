// Trims the histories of the shards that this store leads by age, and stops those that no watch
// reads. The state machine itself trims by size. The times are not replicated, so a new leader
// starts counting again.

import { every, type Timer } from '../../../kernel/clock.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import type { ShardId } from '../../../kernel/ids.ts';
import { machineOf } from '../leader-time.ts';
import type { Replica } from '../../shard/replica.ts';
import type { Requests } from '../keys/read-requests.ts';
import type { StoreLimits } from '../../store/space/limits.ts';
import type { StoreContext } from '../../store/store-context.ts';
import type { TurnLoop } from '../../store/turn-loop.ts';

export interface HistoryKeeperOptions extends Pick<StoreContext, 'host' | 'clock' | 'failed'> {
  readonly requests: Pick<Requests, 'writes' | 'checked'>;
  readonly loop: Pick<TurnLoop, 'get'>;
  readonly limits: Pick<StoreLimits, 'historyMs'>;
  readonly hasWaitingReads: (shardId: ShardId) => boolean;
}

interface Kept {
  readAt: number;
  /** The shard's position at each check, oldest first. */
  readonly marks: { readonly at: number; readonly position: number }[];
}

const CHECKS_PER_RETENTION = 6;
const COMMAND_MS = 5000;

export class HistoryKeeper {
  readonly #options: HistoryKeeperOptions;
  readonly #kept = new Map<ShardId, Kept>();
  #isChecking = false;

  constructor(options: HistoryKeeperOptions) {
    this.#options = options;
  }

  start(): Timer {
    const { clock, limits, failed } = this.#options;
    return every(clock, limits.historyMs / CHECKS_PER_RETENTION, () => {
      if (!this.#isChecking) this.#checkAll().catch(failed);
    });
  }

  wasRead(shardId: ShardId): void {
    this.#keptOf(shardId).readAt = this.#options.clock.now();
  }

  forget(shardId: ShardId): void {
    this.#kept.delete(shardId);
  }

  async #checkAll(): Promise<void> {
    this.#isChecking = true;
    for (const replica of [...this.#options.host.ordered()]) {
      const { isKept, first, next } = machineOf(replica).history.state;
      try {
        if (replica.isLeader && (isKept || first < next)) await this.#check(replica);
        else this.forget(replica.shardId);
      } catch (error) {
        // The next check tries again.
        if (!(error instanceof MatrixError)) throw error;
      }
    }
    this.#isChecking = false;
  }

  async #check(replica: Replica): Promise<void> {
    const { clock, limits, requests, loop, hasWaitingReads } = this.#options;
    const { shardId } = replica;
    const { history } = machineOf(replica);
    if (hasWaitingReads(shardId)) this.wasRead(shardId);
    const { readAt, marks } = this.#keptOf(shardId);
    const oldAt = clock.now() - limits.historyMs;
    marks.push({ at: clock.now(), position: history.position });
    const old = marks.splice(0, marks.filter(({ at }) => at <= oldAt).length).at(-1);
    const isStopping = history.state.isKept && readAt <= oldAt;
    const position = isStopping || !history.state.isKept ? history.position : (old?.position ?? 0);
    const propose = (type: 'trim-history' | 'stop-history'): Promise<unknown> => {
      const { start: key, epoch } = replica.meta;
      const command = { type, generation: epoch.generation, key, position };
      return requests.writes.transact({ shardId, command }, clock.now() + COMMAND_MS);
    };
    if (isStopping) await propose('stop-history');
    const hasOld = (): boolean =>
      this.#options.host.get(shardId) === replica &&
      replica.isLeader &&
      history.hasRecordsUpTo(position, loop);
    while (requests.checked(shardId, hasOld)) await propose('trim-history');
  }

  #keptOf(shardId: ShardId): Kept {
    const kept = this.#kept.get(shardId) ?? { readAt: this.#options.clock.now(), marks: [] };
    this.#kept.set(shardId, kept);
    return kept;
  }
}
