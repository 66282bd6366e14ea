// The lifecycle of local replicas. A replica is created by bootstrap, a split, a message or a
// snapshot, is refilled by a snapshot, and is dropped when it is corrupt, removed or merged.
// Every disk write goes through the store loop, and ranges are claimed before the first await.

import { assert } from '../../../../lib/kernel/assert.ts';
import { CorruptionError } from '../../../../lib/kernel/corruption.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import {
  NO_ID,
  PROPHET_SHARD,
  type ReplicaId,
  type ShardId,
  type StoreId,
} from '../../../../lib/kernel/ids.ts';
import { isReserved } from '../../../../lib/kernel/native-range.ts';
import { readLog } from '../../shard/log-store.ts';
import {
  emptyMeta,
  NEW_CONF_VERSION,
  NO_KEYS,
  type ReplicaDescriptor,
  replicaById,
  replicaOn,
  type ShardMeta,
  supersedes,
} from '../../shard/model/shard-meta.ts';
import type { Replica } from '../../shard/replica.ts';
import { type MetaRecord, minReplicaId, putTombstone } from '../../shard/shard-records.ts';
import { writeFirstState } from '../../shard/split-apply.ts';
import { type CorruptRecordError, openRecord } from '../../storage/checksum.ts';
import { dataRange, metaKey, ownerKeyOf } from '../../storage/keys.ts';
import { OverlayBatch } from '../../storage/overlay-batch.ts';
import type { SpaceReclaimer } from '../space/space-reclaimer.ts';
import type { FoundCorruption, StoreContext } from '../store-context.ts';
import { requireAboveFence } from './forgotten-replicas.ts';
import type { GarbageCollector } from './garbage-collector.ts';
import { bestFollower } from './handover.ts';
import { type Quarantine, type QuarantinedReplica, storedReplica } from './quarantine.ts';
import type { ReplicaFactory } from './replica-factory.ts';
import { installStaged } from './snapshot-install.ts';
import { clearStaging } from './staging.ts';

export interface LifecycleOptions extends StoreContext {
  readonly factory: ReplicaFactory;
  readonly garbage: GarbageCollector;
  readonly quarantine: Quarantine;
  readonly reclaimer: Pick<SpaceReclaimer, 'emptied'>;
}

interface Split {
  readonly meta: ShardMeta;
  readonly at: number;
  /** Stores that may never apply the split, because they have since received a snapshot. */
  readonly skippedBy: Set<StoreId>;
}

interface Removal {
  /** The configuration that the tombstone stores. */
  readonly proof: ShardMeta;
  /** The metadata whose range is deleted. Defaults to that of the replica. */
  readonly swept?: ShardMeta;
  readonly reason?: string;
}

/** A tombstone with this id rejects every replica of its shard. */
const LAST_ID = Number.MAX_SAFE_INTEGER - 1;

export class Lifecycle {
  readonly #options: LifecycleOptions;
  /**
   * Shards that a local split created, with their initial metadata and creation time. Their initial
   * replicas need no snapshot, because the other stores apply the same split.
   */
  readonly #splits = new Map<ShardId, Split>();
  readonly #installs = new Map<ShardId, Promise<void>>();

  constructor(options: LifecycleOptions) {
    this.#options = options;
  }

  /** When a local split created this shard with this replica as a member, on the node's clock. */
  splitAt(shardId: ShardId, replicaId: ReplicaId): number | undefined {
    const split = this.#splits.get(shardId);
    const replica = split && replicaById(split.meta, replicaId);
    return replica === undefined || split?.skippedBy.has(replica.storeId) ? undefined : split?.at;
  }

  /** Records that a store received a snapshot, which may have skipped a split entry. */
  snapshotDelivered(storeId: StoreId): void {
    for (const { skippedBy } of this.#splits.values()) skippedBy.add(storeId);
  }

  /** Resolves when the shard's current snapshot installation, if any, has finished. */
  installed(shardId: ShardId): Promise<void> {
    return this.#installs.get(shardId) ?? Promise.resolve();
  }

  /** Creates an initial replica of a new group, unless the shard already has a record on disk. */
  async create(meta: ShardMeta, local: ReplicaDescriptor): Promise<void> {
    const { host, engine, observer, submit } = this.#options;
    const existing = host.get(meta.id);
    if (existing?.isInitialised === true || existing?.isInstalling === true) return;
    if (engine.get(metaKey(meta.id)) !== undefined) return;
    // The group is already running, and the incoming snapshot is newer than the initial state.
    if (host.isFilling(meta.id) || host.claimOf(meta.id) === 'opening') return;
    const conflict = host.conflict(meta.id, meta);
    if (conflict !== undefined) {
      const fields = { shard: meta.id, conflict };
      observer.log.warn(fields, 'Cannot create the initial replica of a shard yet');
      return;
    }
    this.reserve(meta);
    try {
      requireAboveFence(engine, local.replicaId);
      // Wait for the turn in flight, which may be writing a vote of the uninitialised replica.
      await submit([]);
      const batch = new OverlayBatch(engine);
      writeFirstState(batch, meta, local.replicaId);
      await submit(batch.operations());
      const replica = await this.#open(meta, local.replicaId);
      // A client waits for this shard, so its first replica does not wait for a timeout.
      if (meta.epoch.confVersion === NEW_CONF_VERSION)
        this.#begin(replica, { campaigns: local === meta.replicas[0] });
    } catch (error) {
      this.#openFailed(meta, local.replicaId, error);
    }
  }

  /** Finds or creates the replica that a snapshot addresses. */
  forSnapshot(shardId: ShardId, replicaId: ReplicaId): Replica | undefined {
    const { host, factory } = this.#options;
    const existing = host.get(shardId);
    if (existing !== undefined) return existing.replicaId === replicaId ? existing : undefined;
    const replica = factory.uninitialised(shardId, replicaId);
    host.add(replica);
    return replica;
  }

  /** Claims the shard and its range while its initial state is being written. */
  reserve(meta: ShardMeta): void {
    const { host } = this.#options;
    // The parent holds the range, so a snapshot for it would have been rejected.
    assert(!host.isFilling(meta.id), () => `Shard ${meta.id} is receiving a snapshot`);
    const replica = host.get(meta.id);
    if (replica !== undefined && !replica.isInitialised) {
      this.#drop(replica, 'was replaced by the replica that a split created');
    }
    host.claim(meta.id, 'opening', meta);
  }

  /** Opens a new shard whose initial state became durable with the split. */
  openSplit(meta: ShardMeta, wasLeader: boolean): void {
    const { storeId, clock, failed } = this.#options;
    const local = replicaOn(meta, storeId());
    if (local === undefined) return;
    this.#splits.set(meta.id, { meta, at: clock.now(), skippedBy: new Set() });
    this.#open(meta, local.replicaId)
      .then((replica) => this.#begin(replica, { campaigns: wasLeader }))
      .catch((error: unknown) => this.#openFailed(meta, local.replicaId, error))
      .catch(failed);
  }

  /** Installs the staged snapshot that the replica's Raft instance has accepted. */
  install(shardId: ShardId): void {
    const replica = this.#options.host.get(shardId);
    if (replica !== undefined) this.#installs.set(shardId, this.#install(replica));
  }

  /** Drops a replica that has applied its own removal. Its tombstone is already durable. */
  removed(meta: ShardMeta): void {
    const { host, garbage } = this.#options;
    const replica = host.get(meta.id);
    if (replica !== undefined) this.#drop(replica, 'was removed from its group');
    garbage.collect(meta);
  }

  /**
   * Quarantines a replica that found a corrupt record, so that it neither votes nor serves.
   * `found.before` is its last valid metadata. A leader first sends `timeout-now` to its best
   * follower to avoid an election timeout, which is safe because the message acknowledges nothing.
   */
  quarantine(replica: Replica, found: FoundCorruption): void {
    const { quarantine, send } = this.#options;
    const { shardId, replicaId, term } = replica;
    const to = replica.isLeader ? bestFollower(replica) : undefined;
    if (to !== undefined) send(shardId, { type: 'timeout-now', from: replicaId, to, term });
    this.#drop(replica, 'is corrupt and was quarantined');
    quarantine.add({ meta: found.before, replicaId, reason: found.error.message });
  }

  /**
   * Handles a corrupt record that a read outside the store loop found. Reads it again first,
   * because it may have been overwritten or moved to another shard since.
   */
  recordCorrupted(shardId: ShardId, { key }: CorruptRecordError): void {
    const { host, engine } = this.#options;
    const owner = ownerKeyOf(key);
    const replica = owner === undefined ? host.get(shardId) : host.at(owner);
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
    else this.#destroy(known, { proof }).catch(failed);
  }

  /** See `LocalStore.acceptSuccessor`. */
  acceptSuccessor(successor: ShardMeta, lost?: ShardMeta): void {
    const { host, quarantine, reclaimer, failed } = this.#options;
    if (lost !== undefined && supersedes(successor, lost)) this.#destroyLost(lost).catch(failed);
    const corrupt = quarantine.all().map(({ meta }) => meta);
    for (const old of [...host.overlapping(successor), ...corrupt]) {
      const known = supersedes(successor, old) ? this.#provable(old.id) : undefined;
      const replica = host.get(old.id);
      if (known === undefined || replica?.isRemoved === true) continue;
      // Skip the sweep of an empty shard: the target would wait while it scans only tombstones.
      const isEmpty = replica?.isFrozen === true && replica.machine.counters?.keys === 0;
      const swept = isEmpty ? { ...old, start: old.end } : old;
      this.#destroy(known, { proof: old, swept, reason: 'was merged' }).catch(failed);
      // Compact the range: an earlier process may have left tombstones that slow the target.
      const ranges = replica?.machine.resizing?.sharedRanges() ?? [dataRange(old)];
      for (const range of ranges) reclaimer.emptied(range);
    }
  }

  /** Deletes the local replica of a shard that Prophet has dropped, and rejects all later ones. */
  dropShard(shardId: ShardId): void {
    const { host, quarantine, failed } = this.#options;
    const isCorrupt = host.claimOf(shardId) === 'quarantine';
    const meta = isCorrupt ? quarantine.get(shardId)?.meta : this.#provable(shardId)?.meta;
    if (meta === undefined || host.get(shardId)?.isRemoved === true) return;
    // A dropped shard has no native keys, but a corrupt replica's unknown range covers them all.
    const swept = isReserved(meta.start) ? meta : { ...meta, ...NO_KEYS };
    const removal = { proof: meta, swept, reason: 'was dropped by Prophet' };
    this.#destroy({ meta, replicaId: LAST_ID }, removal).catch(failed);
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

  /** Deletes the replica of Prophet's group, even a corrupt one. Its removal must be committed. */
  async leaveProphet(): Promise<void> {
    const { host, quarantine } = this.#options;
    const claim = host.claimOf(PROPHET_SHARD);
    const isBusy = claim !== undefined && claim !== 'quarantine';
    if (isBusy || host.get(PROPHET_SHARD)?.isInstalling === true) return;
    const known = host.get(PROPHET_SHARD) ?? quarantine.get(PROPHET_SHARD);
    if (known !== undefined) await this.#destroy(known, { proof: emptyMeta(PROPHET_SHARD) });
  }

  async #destroy(
    { meta, replicaId }: Pick<QuarantinedReplica, 'meta' | 'replicaId'>,
    { proof, swept = meta, reason = 'was removed from its group' }: Removal,
  ): Promise<void> {
    const { host, engine, observer, submit, garbage } = this.#options;
    const replica = host.get(meta.id);
    observer.log.info({ shard: meta.id, replica: replicaId }, `Replica ${reason}; deleting it`);
    if (replica !== undefined) this.#drop(replica, reason);
    host.claim(meta.id, 'garbage', meta);
    const batch = new OverlayBatch(engine);
    putTombstone(batch, { meta: { ...proof, start: swept.start, end: swept.end }, replicaId });
    await submit(batch.operations());
    garbage.collect(swept);
  }

  /** Deletes the quarantined replica of a merged shard, whose id or range is unknown. */
  async #destroyLost(merged: ShardMeta): Promise<void> {
    const { host, quarantine } = this.#options;
    const { id, end } = merged;
    // Wait while another quarantined replica claims all keys, which hides this one's range.
    const isHidden = quarantine
      .all()
      .some((other) => other.replicaId === NO_ID && ![id, PROPHET_SHARD].includes(other.meta.id));
    if (isHidden || host.claimOf(id) !== 'quarantine') return;
    const meta = { ...merged, ...(host.freeBefore(id, end) ?? { start: end }) };
    await this.#destroy({ meta, replicaId: LAST_ID }, { proof: merged, reason: 'was merged' });
  }

  /**
   * True if the replica that the proof lists on this store is the quarantined one. If that replica
   * has lost its id, it takes the id from the proof.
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

  /** The local replica that a newer configuration may remove. */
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

  /** Quarantines a replica whose initial state, from a split or bootstrap, cannot be read back. */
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

  #begin(replica: Replica, { campaigns }: { readonly campaigns: boolean }): void {
    if (campaigns) replica.campaign();
    this.#options.enqueue(replica);
    this.#options.shardCreated(replica.shardId);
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
      observer.metrics.count('matrixkv_shard_snapshots_total', 1, {
        direction: 'received',
        result: 'failed',
      });
      if (error instanceof CorruptionError) this.#installFailed(replica, error);
      else failed(error);
    } finally {
      this.#installs.delete(shardId);
    }
  }

  /** Quarantines the replica, because its old state is deleted and the new one is incomplete. */
  #installFailed(replica: Replica, error: CorruptionError): void {
    const { engine, failed } = this.#options;
    const { meta } = storedReplica(engine, replica.shardId, error.message);
    this.quarantine(replica, { before: meta, error });
    // A Prophet member is replaced only on request, so delete its staged snapshot now.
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
