// The steps of a merge on this store's replicas. `kv/resizing/merger.ts` decides when they run.

import type { ShardId } from '../../../kernel/ids.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import { leaseRange } from '../../storage/keys.ts';
import { addressOf } from '../../store/shard-access.ts';
import type { StoreContext } from '../../store/store-context.ts';
import type { WriteRequests } from '../keys/write-requests.ts';
import type { KvReplica, KvShards } from '../kv-shards.ts';
import type { MergeSource } from '../state/resizing/maintenance-commands.ts';

export interface LocalMergesOptions extends Pick<StoreContext, 'host' | 'engine' | 'flushed'> {
  readonly shards: KvShards;
  readonly writes: WriteRequests;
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
  replicas(): readonly KvReplica[] {
    return this.#options.shards.all();
  }

  readiness(shardId: ShardId): MergeReadiness {
    const { host, shards, isBackingUp } = this.#options;
    const durableGeneration = host.userShard(shardId)?.durableGeneration ?? 0;
    const replica = shards.get(shardId);
    if (replica === undefined) return { durableGeneration, isBusy: true };
    const isShardBusy = this.isLeaving(replica) || shards.isClosed(replica);
    const isBusy = isShardBusy || isBackingUp() || host.hasRangeToDelete();
    return { durableGeneration, isBusy };
  }

  /** True if the shard is frozen, or may be soon. */
  isLeaving(replica: KvReplica): boolean {
    return replica.isFrozen || this.#freezing.has(replica.shardId);
  }

  /** Does nothing if the shard has a lease, or has changed since this version. */
  async freeze(meta: ShardMeta, lastVersion: number, deadline: number): Promise<void> {
    const { engine, shards, writes, isBackingUp } = this.#options;
    const leases = await shards.whenOpen(addressOf(meta), { deadline, wantsEngine: true }, () =>
      engine.scan({ ...leaseRange(meta), limit: 1, bytesMax: 1, keysOnly: true }),
    );
    if (leases.entries.length > 0 || isBackingUp()) return;
    this.#freezing.add(meta.id);
    try {
      await writes.maintain(meta, { type: 'freeze', lastVersion }, deadline);
    } finally {
      this.#freezing.delete(meta.id);
    }
  }

  /** Undefined unless the replica is frozen and in service. */
  sourceOf(shardId: ShardId): MergeSource | undefined {
    const { shards, flushed } = this.#options;
    const replica = shards.get(shardId);
    if (replica?.isFrozen !== true || replica.isInstalling) return undefined;
    return shards.checked(shardId, () => replica.machine.merges.toSource(flushed));
  }

  confirm(meta: ShardMeta, deadline: number): Promise<void> {
    return this.#options.writes.maintain(meta, { type: 'confirm-merge' }, deadline);
  }
}
