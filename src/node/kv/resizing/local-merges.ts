// The steps of a merge on this store's replicas. `kv/resizing/merger.ts` decides when they run.

import type { ShardId } from '../../../kernel/ids.ts';
import type { MergeSource } from '../state/resizing/maintenance-commands.ts';
import { machineOf } from '../leader-time.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import type { Replica } from '../../shard/replica.ts';
import { leaseRange } from '../../storage/keys.ts';
import type { Requests } from '../keys/read-requests.ts';
import { isClosed } from '../../backup/restore/restore-requests.ts';
import { addressOf } from '../../store/shard-access.ts';
import type { StoreContext } from '../../store/store-context.ts';
import type { TurnLoop } from '../../store/turn-loop.ts';

export interface LocalMergesOptions extends Pick<StoreContext, 'host' | 'engine'> {
  readonly requests: Pick<Requests, 'access' | 'writes' | 'checked'>;
  readonly loop: Pick<TurnLoop, 'get'>;
  readonly awaitsRestore: boolean;
  /** True while the store takes part in a cluster snapshot. */
  readonly isBackingUp: () => boolean;
}

export interface MergeReadiness {
  /** The replica has applied this generation, and a crash cannot undo that. 0 without a replica. */
  readonly durableGeneration: number;
  /** A merge that began now would have to wait, or would disturb a backup or restore. */
  readonly isBusy: boolean;
}

export class LocalMerges {
  readonly #options: LocalMergesOptions;
  /** The shards for which a freeze is in flight. */
  readonly #freezing = new Set<ShardId>();

  constructor(options: LocalMergesOptions) {
    this.#options = options;
  }

  /** In key order. */
  replicas(): readonly Replica[] {
    return this.#options.host.ordered();
  }

  readiness(shardId: ShardId): MergeReadiness {
    const { host, isBackingUp } = this.#options;
    const replica = host.userShard(shardId);
    if (replica === undefined) return { durableGeneration: 0, isBusy: true };
    const isShardBusy = this.isLeaving(replica) || isClosed(replica, this.#options);
    const isBusy = isShardBusy || isBackingUp() || host.hasRangeToDelete();
    return { durableGeneration: replica.durableGeneration, isBusy };
  }

  /** True if the shard is frozen, or may be soon. */
  isLeaving(replica: Replica): boolean {
    return replica.isFrozen || this.#freezing.has(replica.shardId);
  }

  /** Does nothing if the shard has a lease, or has changed since this version. */
  async freeze(meta: ShardMeta, lastVersion: number, deadline: number): Promise<void> {
    const { engine, requests, isBackingUp } = this.#options;
    const leases = await requests.access.whenReadable(
      addressOf(meta),
      { deadline, wantsEngine: true },
      () => engine.scan({ ...leaseRange(meta), limit: 1, bytesMax: 1, keysOnly: true }),
    );
    if (leases.entries.length > 0 || isBackingUp()) return;
    this.#freezing.add(meta.id);
    try {
      await requests.writes.maintain(meta, { type: 'freeze', lastVersion }, deadline);
    } finally {
      this.#freezing.delete(meta.id);
    }
  }

  /** Undefined unless the replica is frozen and in service. */
  sourceOf(shardId: ShardId): MergeSource | undefined {
    const { host, requests, loop } = this.#options;
    const replica = host.userShard(shardId);
    if (replica?.isFrozen !== true || replica.isInstalling) return undefined;
    return requests.checked(shardId, () => machineOf(replica).merges.toSource(loop));
  }

  confirm(meta: ShardMeta, deadline: number): Promise<void> {
    return this.#options.requests.writes.maintain(meta, { type: 'confirm-merge' }, deadline);
  }
}
