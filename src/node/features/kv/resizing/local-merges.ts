// The steps of a merge on this store's replicas. `kv/resizing/merger.ts` decides when they run.

import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { ShardMeta } from '../../../core/shard/model/shard-meta.ts';
import { CorruptRecordError } from '../../../core/storage/checksum.ts';
import { leaseRange } from '../../../core/storage/keys.ts';
import { addressOf } from '../../../core/store/shard-access.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { WriteRequests } from '../keys/write-requests.ts';
import type { KvReplica, KvShards } from '../kv-shards.ts';
import type { MergeSource } from '../state/resizing/maintenance-commands.ts';
import type { MovedKey } from '../state/resizing/moved-keys.ts';
import { visitKeys } from './key-sizes.ts';
import { type TailSplit, TailSplits } from './tail-splits.ts';

export interface LocalMergesOptions
  extends Pick<StoreContext, 'host' | 'clock' | 'engine' | 'flushed'>,
    Pick<StoreContext, 'enqueue' | 'nextTurn' | 'recordCorrupted'> {
  readonly shards: KvShards;
  readonly writes: WriteRequests;
  /** True while the store takes part in a cluster snapshot. */
  readonly isBackingUp: () => boolean;
  readonly isCrowded: () => boolean;
}

export interface MergeProbe {
  readonly shardId: ShardId;
  readonly tailSplit?: TailSplit | undefined;
}

export interface MergeReadiness {
  /** The replica has applied this generation, and a crash cannot undo that. 0 without a replica. */
  readonly durableGeneration: number;
  /** A merge that began now would have to wait, or would disturb a backup or restore. */
  readonly isBusy: boolean;
  /** A merge cannot be rejected once its source is frozen, so it needs space to spare. */
  readonly isCrowded: boolean;
}

export class LocalMerges {
  readonly tailSplits: TailSplits;
  readonly #options: LocalMergesOptions;
  /** The shards for which a freeze is in flight. */
  readonly #freezing = new Set<ShardId>();

  constructor(options: LocalMergesOptions) {
    this.#options = options;
    this.tailSplits = new TailSplits(options);
  }

  /** In key order. */
  replicas(): readonly KvReplica[] {
    return this.#options.shards.all();
  }

  handleProbe({ shardId, tailSplit }: MergeProbe): MergeReadiness {
    if (tailSplit !== undefined) this.tailSplits.add(tailSplit);
    const { host, shards, isBackingUp } = this.#options;
    const durableGeneration = host.userShard(shardId)?.durableGeneration ?? 0;
    const replica = shards.get(shardId);
    const isCrowded = this.#options.isCrowded();
    if (replica === undefined) return { durableGeneration, isBusy: true, isCrowded };
    const isShardBusy = this.isLeaving(replica) || shards.isClosed(replica);
    const isBusy = isShardBusy || isBackingUp() || host.hasRangeToDelete();
    return { durableGeneration, isBusy, isCrowded };
  }

  /** True if the shard is frozen, or may be soon. */
  isLeaving(replica: KvReplica): boolean {
    return replica.isFrozen || this.#freezing.has(replica.shardId);
  }

  async hasLease(meta: ShardMeta, deadline: number): Promise<boolean> {
    const { engine, shards } = this.#options;
    const leases = await shards.whenOpen(addressOf(meta), { deadline, wantsEngine: true }, () =>
      engine.scan({ ...leaseRange(meta), limit: 1, bytesMax: 1, keysOnly: true }),
    );
    return leases.entries.length > 0;
  }

  /** Does nothing if the shard has a lease, or has changed since this version. */
  async freeze(meta: ShardMeta, lastVersion: number, deadline: number): Promise<void> {
    const { writes, isBackingUp } = this.#options;
    if ((await this.hasLease(meta, deadline)) || isBackingUp()) return;
    this.#freezing.add(meta.id);
    try {
      await writes.maintain(meta, { type: 'freeze', lastVersion }, deadline);
    } finally {
      this.#freezing.delete(meta.id);
    }
  }

  /** The state for the target. Undefined unless the replica is frozen and in service. */
  async sourceOf(replica: KvReplica): Promise<MergeSource | undefined> {
    const { shards, flushed } = this.#options;
    const { shardId } = replica;
    const keys = replica.machine.exactKeys === 0 ? [] : await this.#readKeys(replica);
    if (keys === undefined || !this.#isSource(replica)) return undefined;
    return shards.checked(shardId, () => replica.machine.merges.toSource(flushed, keys));
  }

  async #readKeys(replica: KvReplica): Promise<readonly MovedKey[] | undefined> {
    const { engine, enqueue, nextTurn, recordCorrupted } = this.#options;
    replica.requestFlush();
    enqueue(replica);
    await nextTurn();
    // If the replica is no longer the source, the store may be deleting or replacing its keys.
    if (!this.#isSource(replica)) return undefined;
    const keys: MovedKey[] = [];
    try {
      await visitKeys(engine, replica.meta, (key, { deadline, isLeased, ...stored }) => {
        const ttlMs = deadline === undefined ? 0 : replica.machine.clock.remainingMs(deadline);
        keys.push({ ...stored, key, isLeased: isLeased === true, ttlMs });
      });
      return keys;
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      recordCorrupted(replica.shardId, error);
      return undefined;
    }
  }

  #isSource(replica: KvReplica): boolean {
    const isOpen = this.#options.shards.get(replica.shardId) === replica;
    return isOpen && replica.isFrozen && !replica.isInstalling;
  }

  confirm(meta: ShardMeta, deadline: number): Promise<void> {
    return this.#options.writes.maintain(meta, { type: 'confirm-merge' }, deadline);
  }
}
