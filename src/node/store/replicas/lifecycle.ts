// How replicas come to this store and go from it: made at bootstrap, by a split, by a message or a
// snapshot; filled anew by a snapshot; dropped when they are damaged, or when their group has
// removed them. Each change of what is on disk goes through the turn, and ranges are claimed before
// the first await.

import { assert } from '../../../kernel/assert.ts';
import { CorruptionError } from '../../../kernel/corruption.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import {
  NO_ID,
  PROPHET_SHARD,
  type ReplicaId,
  type ShardId,
  type StoreId,
} from '../../../kernel/ids.ts';
import { readLog } from '../../shard/log-store.ts';
import {
  emptyMeta,
  type ReplicaDescriptor,
  replicaById,
  replicaOn,
  type ShardMeta,
} from '../../shard/model/shard-meta.ts';
import type { Replica } from '../../shard/replica.ts';
import { type MetaRecord, minReplicaId, putTombstone } from '../../shard/shard-records.ts';
import { writeFirstState } from '../../shard/split-apply.ts';
import { type CorruptRecordError, openRecord } from '../../storage/checksum.ts';
import { isDataKey, metaKey, userKeyOf } from '../../storage/keys.ts';
import { OverlayBatch } from '../../storage/overlay-batch.ts';
import type { FoundCorruption, StoreContext } from '../store-context.ts';
import { requireAboveFence } from './forgotten-replicas.ts';
import type { GarbageCollector } from './garbage-collector.ts';
import { type Quarantine, type QuarantinedReplica, storedReplica } from './quarantine.ts';
import type { ReplicaFactory } from './replica-factory.ts';
import { installStaged } from './snapshot-install.ts';
import { clearStaging } from './staging.ts';

export interface LifecycleOptions extends StoreContext {
  readonly factory: ReplicaFactory;
  readonly garbage: GarbageCollector;
  readonly quarantine: Quarantine;
}

interface Split {
  readonly meta: ShardMeta;
  readonly at: number;
  /** Stores that may never apply it. */
  readonly skippedBy: Set<StoreId>;
}

export class Lifecycle {
  readonly #options: LifecycleOptions;
  /**
   * Shards that a split has made here, as it made them, and when: those replicas make themselves.
   */
  readonly #splits = new Map<ShardId, Split>();
  readonly #installs = new Map<ShardId, Promise<void>>();

  constructor(options: LifecycleOptions) {
    this.#options = options;
  }

  /** When a split here made this shard with this replica in it, on the node's clock. */
  splitAt(shardId: ShardId, replicaId: ReplicaId): number | undefined {
    const split = this.#splits.get(shardId);
    const replica = split && replicaById(split.meta, replicaId);
    return replica === undefined || split?.skippedBy.has(replica.storeId) ? undefined : split?.at;
  }

  /** A snapshot took the place of entries there, and a split may have been among them. */
  snapshotDelivered(storeId: StoreId): void {
    for (const { skippedBy } of this.#splits.values()) skippedBy.add(storeId);
  }

  /** Resolves when the installation that has begun for this shard is finished. */
  installed(shardId: ShardId): Promise<void> {
    return this.#installs.get(shardId) ?? Promise.resolve();
  }

  /** Makes the first replica of a new group, unless the disk has heard of the shard before. */
  async create(meta: ShardMeta, local: ReplicaDescriptor): Promise<void> {
    const { host, engine, observer, submit } = this.#options;
    const existing = host.get(meta.id);
    if (existing?.isInitialised === true || existing?.isInstalling === true) return;
    if (engine.get(metaKey(meta.id)) !== undefined) return;
    // Others have begun long ago: the snapshot that comes in is newer than any first state.
    if (host.isFilling(meta.id)) return;
    const conflict = host.conflict(meta.id, meta);
    if (conflict !== undefined) {
      const fields = { shard: meta.id, conflict };
      observer.log.warn(fields, 'First replica of a shard cannot be made yet');
      return;
    }
    this.reserve(meta);
    try {
      requireAboveFence(engine, local.replicaId);
      // A vote of the uninitialised core that was here may be on its way to the disk: it must be
      // seen.
      await submit([]);
      const batch = new OverlayBatch(engine);
      writeFirstState(batch, meta, local.replicaId);
      await submit(batch.operations());
      await this.#open(meta, local.replicaId);
    } catch (error) {
      this.#openFailed(meta, local.replicaId, error);
    }
  }

  /** The replica that a snapshot is for. */
  forSnapshot(shardId: ShardId, replicaId: ReplicaId): Replica | undefined {
    const { host, factory } = this.#options;
    const existing = host.get(shardId);
    if (existing !== undefined) return existing.replicaId === replicaId ? existing : undefined;
    const replica = factory.uninitialised(shardId, replicaId);
    host.add(replica);
    return replica;
  }

  /** The first state of this shard is in the batch of the turn: nobody else may take its place. */
  reserve(meta: ShardMeta): void {
    const { host } = this.#options;
    // Who splits it off holds its range, and a snapshot for that would have been refused.
    assert(!host.isFilling(meta.id), () => `Shard ${meta.id} is being filled`);
    const replica = host.get(meta.id);
    if (replica !== undefined && !replica.isInitialised) {
      this.#drop(replica, 'gives way to the one that a split makes here');
    }
    host.claim(meta.id, 'opening', meta);
  }

  /** The new shard's whole first state became durable with the split. */
  openSplit(meta: ShardMeta, wasLeader: boolean): void {
    const { storeId, clock, enqueue, shardCreated, failed } = this.#options;
    const local = replicaOn(meta, storeId());
    if (local === undefined) return;
    this.#splits.set(meta.id, { meta, at: clock.now(), skippedBy: new Set() });
    this.#open(meta, local.replicaId)
      .then((replica) => {
        if (wasLeader) replica.campaign();
        enqueue(replica);
        shardCreated(meta.id);
      })
      .catch((error: unknown) => this.#openFailed(meta, local.replicaId, error))
      .catch(failed);
  }

  /** The core of this replica has accepted the snapshot that lies staged. */
  install(shardId: ShardId): void {
    const replica = this.#options.host.get(shardId);
    if (replica !== undefined) this.#installs.set(shardId, this.#install(replica));
  }

  /** The removal of the replica was applied; its tombstone is durable. */
  removed(meta: ShardMeta): void {
    const { host, garbage } = this.#options;
    const replica = host.get(meta.id);
    if (replica !== undefined) this.#drop(replica, 'was removed from its group');
    garbage.collect(meta);
  }

  /**
   * This replica has met a damaged record, and the shard is what it was `before`: from now on it
   * votes for nobody and serves nobody. Whoever leads asks its best follower for an election
   * before, so that clients need not wait for a time-out; that promises nothing.
   */
  quarantine(replica: Replica, found: FoundCorruption): void {
    const { quarantine, send } = this.#options;
    const { shardId, replicaId, term } = replica;
    const to = replica.isLeader ? bestFollower(replica) : undefined;
    if (to !== undefined) send(shardId, { type: 'timeout-now', from: replicaId, to, term });
    this.#drop(replica, 'is damaged and out of service');
    quarantine.add({ meta: found.before, replicaId, reason: found.error.message });
  }

  /**
   * A record that was read beside the turn is damaged. Meanwhile it may have been written anew, or
   * belong to another shard.
   */
  recordCorrupted(shardId: ShardId, { key }: CorruptRecordError): void {
    const { host, engine } = this.#options;
    const replica = isDataKey(key) ? host.at(userKeyOf(key)) : host.get(shardId);
    const record = engine.get(key);
    if (replica === undefined || record === undefined) return;
    try {
      openRecord(key, record);
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      this.quarantine(replica, { before: replica.meta, error });
    }
  }

  /** See `LocalStore.acceptProof`. */
  acceptProof(proof: ShardMeta): void {
    const { host, failed } = this.#options;
    const known = this.#isNamed(proof) ? undefined : this.#provable(proof.id);
    if (known === undefined) return;
    if (proof.epoch.confVersion <= known.meta.epoch.confVersion) return;
    const { meta, replicaId } = known;
    if (replicaById(proof, replicaId) !== undefined) host.get(meta.id)?.learnMembers(proof);
    else this.#destroy({ meta, replicaId }, proof).catch(failed);
  }

  /** Starts an empty replica of Prophet's group, which the leader fills with a snapshot. */
  joinProphet(replicaId: ReplicaId): void {
    const { host, engine, factory } = this.#options;
    if (host.get(PROPHET_SHARD) !== undefined || host.claimOf(PROPHET_SHARD) !== undefined) return;
    try {
      if (replicaId < minReplicaId(engine, PROPHET_SHARD)) return;
      requireAboveFence(engine, replicaId);
      host.add(factory.uninitialised(PROPHET_SHARD, replicaId));
    } catch (error) {
      this.#openFailed(emptyMeta(PROPHET_SHARD), replicaId, error);
    }
  }

  /** Deletes the replica of Prophet's group, also a corrupt one. Its removal must be committed. */
  async leaveProphet(): Promise<void> {
    const { host, quarantine } = this.#options;
    const claim = host.claimOf(PROPHET_SHARD);
    const isBusy = claim !== undefined && claim !== 'quarantine';
    if (isBusy || host.get(PROPHET_SHARD)?.isInstalling === true) return;
    const known = host.get(PROPHET_SHARD) ?? quarantine.get(PROPHET_SHARD);
    if (known !== undefined) await this.#destroy(known, emptyMeta(PROPHET_SHARD));
  }

  async #destroy(
    { meta, replicaId }: Pick<QuarantinedReplica, 'meta' | 'replicaId'>,
    proof: ShardMeta,
  ): Promise<void> {
    const { host, engine, observer, submit, garbage } = this.#options;
    const replica = host.get(meta.id);
    observer.log.info(
      { shard: meta.id, replica: replicaId },
      'Replica was removed from its group while it took no part',
    );
    if (replica !== undefined) this.#drop(replica, 'was removed from its group');
    host.claim(meta.id, 'garbage', meta);
    const batch = new OverlayBatch(engine);
    putTombstone(batch, { meta: { ...proof, start: meta.start, end: meta.end }, replicaId });
    await submit(batch.operations());
    garbage.collect(meta);
  }

  /**
   * The list has a replica on this store, which is the damaged one for all that the disk can say.
   */
  #isNamed(proof: ShardMeta): boolean {
    const { quarantine, storeId } = this.#options;
    const { replicaId = NO_ID } = replicaOn(proof, storeId()) ?? {};
    const isQuarantined = quarantine.get(proof.id) !== undefined;
    return (
      isQuarantined &&
      replicaId !== NO_ID &&
      quarantine.identify(proof.id, { meta: proof, replicaId })
    );
  }

  /** The replica here that a newer list of members may end. */
  #provable(shardId: ShardId): Pick<QuarantinedReplica, 'meta' | 'replicaId'> | undefined {
    const { host, quarantine } = this.#options;
    const replica = host.get(shardId);
    if (replica !== undefined) {
      return replica.isInitialised && !replica.isInstalling ? replica : undefined;
    }
    const corrupt = quarantine.get(shardId);
    const isWaiting = host.claimOf(shardId) === 'quarantine' && corrupt?.replicaId !== NO_ID;
    return isWaiting ? corrupt : undefined;
  }

  /** What a split or the bootstrap has written here cannot be read back. */
  #openFailed(meta: ShardMeta, replicaId: ReplicaId, error: unknown): void {
    if (!(error instanceof CorruptionError)) throw error;
    this.#options.quarantine.add({ meta, replicaId, reason: error.message });
  }

  async #open(meta: ShardMeta, replicaId: ReplicaId): Promise<Replica> {
    const { engine, factory, host } = this.#options;
    const record: MetaRecord = { state: 'normal', meta, replicaId, minReplicaId: replicaId };
    const log = await readLog(engine, meta.id);
    const replica = await factory.open(record, log);
    host.add(replica);
    host.release(meta.id, 'opening');
    return replica;
  }

  async #install(replica: Replica): Promise<void> {
    const { shardId } = replica;
    const { host, factory, observer, send, enqueue, shardChanged, failed } = this.#options;
    try {
      const { last } = await installStaged(this.#options, replica);
      await factory.load(replica);
      replica.installed(last, send);
      host.rangesChanged();
      enqueue(replica);
      observer.log.info({ shard: shardId, index: last.index }, 'Snapshot was installed');
      observer.metrics.count('matrixkv_shard_snapshots_total', 1, {
        direction: 'received',
        result: 'ok',
      });
      shardChanged(shardId);
    } catch (error) {
      if (error instanceof CorruptionError) this.#installFailed(replica, error);
      else failed(error);
    } finally {
      this.#installs.delete(shardId);
    }
  }

  /** The old state is gone and the new one is not whole. */
  #installFailed(replica: Replica, error: CorruptionError): void {
    const { engine, failed } = this.#options;
    const { meta } = storedReplica(engine, replica.shardId, error.message);
    this.quarantine(replica, { before: meta, error });
    // A member of Prophet stays until somebody replaces it, so its snapshot is deleted at once.
    if (meta.id === PROPHET_SHARD) clearStaging(this.#options, meta.id).catch(failed);
  }

  #drop(replica: Replica, what: string): void {
    const text = `Replica ${replica.replicaId} of shard ${replica.shardId} ${what}`;
    replica.close(new MatrixError('SHARD_NOT_FOUND', text));
    this.#options.host.remove(replica.shardId);
    this.#splits.delete(replica.shardId);
    this.#options.replicaDropped(replica.shardId);
  }
}

/** The voter that is known to have the most of the log. */
export function bestFollower(replica: Replica): ReplicaId | undefined {
  const { progress } = replica.status();
  let best: { readonly id: ReplicaId; readonly match: number } | undefined;
  for (const [id, follower] of progress ?? []) {
    const isVoter = replicaById(replica.meta, id)?.role === 'voter';
    if (!isVoter || !follower.isRecentlyActive) continue;
    if (best === undefined || follower.match > best.match) best = { id, match: follower.match };
  }
  return best?.id;
}
