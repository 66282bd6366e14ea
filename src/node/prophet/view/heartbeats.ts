// The last heartbeat of every store and the last report of every shard in the current term of
// Prophet's leader. None of this is replicated. A new leader starts empty and gives every store the
// full timeout before marking it down, so a failover never looks like a mass failure.
//
// Invariant: a shard's recorded term and epoch never decrease, unless no live leader confirms them
// (see `Contradictions`).

import { IdSets } from '../../../lib/collections/id-set.ts';
import { type DiskLevel, rejectsWrites } from '../../../lib/kernel/cluster/disk-level.ts';
import type { ReplicaId, ShardId, StoreId, Term } from '../../../lib/kernel/ids.ts';
import type { ReplicaDescriptor, ShardMeta } from '../../core/shard/model/shard-meta.ts';
import { isNewerEpoch, replicaById, sameMeta } from '../../core/shard/model/shard-meta.ts';
import { LIMITS } from '../prophet-config.ts';
import type { ReplicaHealth, ShardReport, StoreHeartbeatRequest } from '../protocol.ts';
import { checkShard } from '../state/command-checks.ts';
import { ShardLoads } from './shard-loads.ts';

/** A `disconnected` store receives no new replicas. A `down` store's replicas are re-replicated. */
export type Liveness = 'up' | 'disconnected' | 'down';

export interface StoreStats {
  /** The number of replicas, as counted by the store. */
  readonly shards: number;
  readonly capacityBytes: number;
  readonly freeBytes: number;
  /** The level that the store computed. */
  readonly diskLevel: DiskLevel;
  readonly sizeBytes: number;
  readonly snapshotsSending: number;
  readonly snapshotsReceiving: number;
  readonly hasIdleCpu: boolean;
  readonly isCpuBound: boolean;
  /** 0 if the store has not reported it. */
  readonly delayMs: number;
  readonly memoryBytes: number;
  /** The most memory that the store's replicas may use, or Infinity if it has not reported it. */
  readonly memoryAllowanceBytes: number;
  /** The store's corrupt replicas, which are permanently quarantined. */
  readonly corrupt: ReadonlyMap<ShardId, ReplicaId>;
}

export interface ShardStatus {
  readonly meta: ShardMeta;
  readonly term: Term;
  /** Undefined once the leader's store reports that it no longer leads the shard. */
  readonly leader: ReplicaDescriptor | undefined;
  readonly health: ReadonlyMap<ReplicaId, ReplicaHealth>;
  readonly sizeBytes: number;
  readonly keys: number;
  readonly memoryBytes: number;
  readonly quotaBytes: number;
}

export interface HeartbeatsOptions {
  readonly startedAt: number;
  /** The persisted shards, used for those that have not reported yet. */
  readonly shards: ReadonlyMap<ShardId, ShardMeta>;
  readonly config: {
    readonly storeDisconnectedMs: number;
    readonly storeDownMs: number;
    readonly prepareMs: number;
  };
  readonly onStatusChanged: (shardId: ShardId) => void;
}

const ALL_HEALTHY: ShardStatus['health'] = new Map();

/** The statistics of a store that has sent no heartbeat yet. */
export const NO_STATS: StoreStats = {
  shards: 0,
  capacityBytes: 0,
  freeBytes: 0,
  diskLevel: 'roomy',
  sizeBytes: 0,
  snapshotsSending: 0,
  snapshotsReceiving: 0,
  hasIdleCpu: false,
  isCpuBound: false,
  delayMs: 0,
  memoryBytes: 0,
  memoryAllowanceBytes: Number.POSITIVE_INFINITY,
  corrupt: new Map(),
};

export class Heartbeats {
  readonly loads: ShardLoads;
  /** The sum over `#statuses`. */
  quotaBytes = 0;
  readonly #options: HeartbeatsOptions;
  readonly #contactAt = new Map<StoreId, number>();
  /** When each store's unbroken series of heartbeats began. */
  readonly #contactSince = new Map<StoreId, number>();
  /** How long this leader has stalled in all, and that total at each store's last contact. */
  #stalledMs = 0;
  readonly #stalledMsAtContact = new Map<StoreId, number>();
  readonly #stats = new Map<StoreId, StoreStats>();
  readonly #incarnations = new Map<StoreId, number>();
  readonly #statuses = new Map<ShardId, ShardStatus>();
  /** The shards that each store leads, according to `#statuses`. */
  readonly #led = new IdSets<StoreId>();
  /** The shards that were not persisted when they first reported, and may still not be. */
  readonly #unpersisted = new Set<ShardId>();
  /** The merged shards whose records are not deleted yet. */
  readonly #merged = new Set<ShardId>();
  readonly #fullStores = new Set<StoreId>();
  readonly #contradictions = new Contradictions();
  #isPrepared = false;

  constructor(options: HeartbeatsOptions) {
    this.#options = options;
    this.loads = new ShardLoads(options.onStatusChanged);
  }

  /** Marks a store as up when it registers, before it has sent any statistics. */
  noteStore(storeId: StoreId, now: number): void {
    if (!this.isAlive(storeId, now)) this.#contactSince.set(storeId, now);
    this.#contactAt.set(storeId, now);
    this.#stalledMsAtContact.set(storeId, this.#stalledMs);
  }

  /** A stalled leader receives no heartbeats, so that time does not count against the stores. */
  noteStall(durationMs: number): void {
    this.#stalledMs += durationMs;
  }

  /** Records a heartbeat. Returns false for an older incarnation, which is fenced (ADR 0008). */
  takeStore(request: StoreHeartbeatRequest, now: number): boolean {
    const newest = this.#incarnations.get(request.storeId) ?? 0;
    if (request.incarnation < newest) return false;
    this.#incarnations.set(request.storeId, request.incarnation);
    this.noteStore(request.storeId, now);
    this.#stats.set(request.storeId, {
      shards: request.shards,
      capacityBytes: request.capacityBytes,
      freeBytes: request.freeBytes,
      diskLevel: request.diskLevel,
      sizeBytes: request.sizeBytes,
      snapshotsSending: request.snapshotsSending,
      snapshotsReceiving: request.snapshotsReceiving,
      hasIdleCpu: request.hasIdleCpu === true,
      isCpuBound: request.isCpuBound === true,
      delayMs: request.delayMs ?? 0,
      memoryBytes: request.memoryBytes ?? 0,
      memoryAllowanceBytes: request.memoryAllowanceBytes || Number.POSITIVE_INFINITY,
      corrupt: new Map(
        request.damagedReplicas.map(({ shardId, replicaId }) => [shardId, replicaId]),
      ),
    });
    if (rejectsWrites(request.diskLevel)) this.#fullStores.add(request.storeId);
    else this.#fullStores.delete(request.storeId);
    if (request.isComplete) this.#forgetLeadership(request);
    return true;
  }

  /** Records a report unless it is malformed, stale, or not from the store of the named leader. */
  takeReport(storeId: StoreId, report: ShardReport): boolean {
    const { shard, term } = report;
    const known = this.meta(shard.id);
    // Keeping the old object saves memory, and lets readers detect a change by identity.
    const meta = known !== undefined && sameMeta(known, shard) ? known : shard;
    const leader = replicaById(meta, report.leaderReplicaId);
    if (leader?.storeId !== storeId) return false;
    if (meta !== known && checkShard(shard) !== undefined) return false;
    const status = this.#statuses.get(shard.id);
    if (known === undefined && this.#statuses.size >= LIMITS.reportedShardsMax) return false;
    const isOld = known !== undefined && isNewerEpoch(known.epoch, shard.epoch);
    const isStale = isOld || term < (status?.term ?? 0);
    if (isStale && !this.#overridesRecord(storeId, shard.id)) return false;
    this.#contradictions.end(shard.id);
    this.#merged.delete(shard.id);
    if (status?.meta === meta && repeats(report, status)) return true;
    if (known === undefined) this.#unpersisted.add(shard.id);
    this.#setStatus({
      meta,
      term,
      leader,
      health: healthOf(report),
      sizeBytes: report.sizeBytes,
      keys: report.keys,
      memoryBytes: report.memoryBytes ?? 0,
      quotaBytes: report.quotaBytes ?? 0,
    });
    return true;
  }

  /** Records loads only from leaders, because a store repeats them after it has stopped leading. */
  takeLoads({ storeId, loads = [] }: StoreHeartbeatRequest, now: number): void {
    for (const load of loads) {
      if (this.#statuses.get(load.shardId)?.leader?.storeId === storeId) this.loads.take(load, now);
    }
  }

  /** Treats a merged shard as unknown, even while it is still persisted. */
  forget(shardId: ShardId): void {
    this.#led.move(shardId, { from: this.#statuses.get(shardId)?.leader?.storeId, to: undefined });
    this.quotaBytes -= this.#statuses.get(shardId)?.quotaBytes ?? 0;
    this.#statuses.delete(shardId);
    this.#unpersisted.delete(shardId);
    this.#contradictions.end(shardId);
    if (this.#options.shards.has(shardId)) this.#merged.add(shardId);
    else this.#merged.delete(shardId);
    this.#options.onStatusChanged(shardId);
  }

  get mergedIds(): ReadonlySet<ShardId> {
    return this.#merged;
  }

  #setStatus(status: ShardStatus): void {
    const { id } = status.meta;
    const from = this.#statuses.get(id)?.leader?.storeId;
    this.#led.move(id, { from, to: status.leader?.storeId });
    this.quotaBytes += status.quotaBytes - (this.#statuses.get(id)?.quotaBytes ?? 0);
    this.#statuses.set(id, status);
    this.#options.onStatusChanged(id);
  }

  /** For a report that looks stale: true if the recorded state must be wrong instead. */
  #overridesRecord(storeId: StoreId, shardId: ShardId): boolean {
    const now = this.#contactAt.get(storeId) ?? this.#options.startedAt;
    const leader = this.#statuses.get(shardId)?.leader?.storeId ?? storeId;
    if (leader === storeId || this.liveness(leader, now) !== 'up') {
      return this.#contradictions.isLasting(shardId, { storeId, now });
    }
    this.#contradictions.end(shardId);
    return false;
  }

  /** A shard's newest metadata, whether reported or persisted. */
  meta(shardId: ShardId): ShardMeta | undefined {
    if (this.#merged.has(shardId)) return undefined;
    return this.#statuses.get(shardId)?.meta ?? this.#options.shards.get(shardId);
  }

  /** The newest metadata of every shard. */
  *metas(): Generator<ShardMeta> {
    for (const [id, meta] of this.#options.shards) {
      if (!this.#statuses.has(id) && !this.#merged.has(id)) yield meta;
    }
    for (const { meta } of this.#statuses.values()) yield meta;
  }

  status(shardId: ShardId): ShardStatus | undefined {
    return this.#statuses.get(shardId);
  }

  /** Undefined if no leader is known or its store is not up. */
  leader(shardId: ShardId, now: number): ReplicaDescriptor | undefined {
    const leader = this.#statuses.get(shardId)?.leader;
    return leader && this.liveness(leader.storeId, now) === 'up' ? leader : undefined;
  }

  /** The stores that reject new data. */
  fullStoreIds(): readonly StoreId[] {
    return [...this.#fullStores];
  }

  hasContact(storeId: StoreId): boolean {
    return this.#contactAt.has(storeId);
  }

  /** True if the store has sent a heartbeat in the last few seconds. */
  isAlive(storeId: StoreId, now: number): boolean {
    return this.hasContact(storeId) && this.heartbeatAgeMs(storeId, now) < LIMITS.safetyTimeoutMs;
  }

  /** How long the store has been alive without a break, or 0 if it is not. */
  contactMs(storeId: StoreId, now: number): number {
    return this.isAlive(storeId, now) ? now - (this.#contactSince.get(storeId) ?? now) : 0;
  }

  /** How long this leader has been receiving heartbeats. */
  ageMs(now: number): number {
    return now - this.#options.startedAt;
  }

  heartbeatAgeMs(storeId: StoreId, now: number): number {
    return now - (this.#contactAt.get(storeId) ?? this.#options.startedAt);
  }

  /** The age of the last heartbeat, without the leader's own stalls. */
  silentMs(storeId: StoreId, now: number): number {
    const stalledMs = this.#stalledMs - (this.#stalledMsAtContact.get(storeId) ?? 0);
    return this.heartbeatAgeMs(storeId, now) - stalledMs;
  }

  liveness(storeId: StoreId, now: number): Liveness {
    const silentMs = this.silentMs(storeId, now);
    if (silentMs >= this.#options.config.storeDownMs) return 'down';
    return silentMs >= this.#options.config.storeDisconnectedMs ? 'disconnected' : 'up';
  }

  stats(storeId: StoreId): StoreStats {
    return this.#stats.get(storeId) ?? NO_STATS;
  }

  /** True if the store has reported in this term that it holds no replicas. */
  hasReportedEmpty(storeId: StoreId): boolean {
    return this.#stats.get(storeId)?.shards === 0;
  }

  /** True once enough is known to start scheduling. Stays true for the term (lesson 21). */
  isPrepared(now: number): boolean {
    this.#isPrepared ||=
      now - this.#options.startedAt >= this.#options.config.prepareMs ||
      this.#countReported() * 100 >= this.#options.shards.size * LIMITS.preparedPercent;
    return this.#isPrepared;
  }

  /** True if every persisted shard has reported in this term, except maybe the `excused` ones. */
  isComplete(excused: Iterable<ShardId> = []): boolean {
    const silent = [...excused].filter((id) => !this.#statuses.has(id));
    return this.#countReported() + silent.length === this.#options.shards.size;
  }

  /** The persisted shards that have reported, or never will. */
  #countReported(): number {
    for (const id of this.#unpersisted) {
      if (this.#options.shards.has(id)) this.#unpersisted.delete(id);
    }
    return this.#statuses.size - this.#unpersisted.size + this.#merged.size;
  }

  /** A complete heartbeat also reveals which shards the store no longer leads. */
  #forgetLeadership(request: StoreHeartbeatRequest): void {
    const led = new Set(request.reports.map((report) => report.shard.id));
    for (const id of [...this.#led.get(request.storeId)]) {
      const status = led.has(id) ? undefined : this.#statuses.get(id);
      if (status !== undefined) this.#setStatus({ ...status, leader: undefined });
    }
  }
}

/**
 * Recovers from a wrong epoch or term. Both only increase, so that stale reports have no effect.
 * But one wrong report, for example after a bit flip, could then record an epoch that the shard
 * never reaches. Its real leader would look stale permanently, and its replicas would never be
 * re-replicated. Prophet therefore accepts the reports of a leader that keeps leading and that no
 * live leader contradicts. A replica that leads for that long has applied everything that earlier
 * leaders applied.
 */
class Contradictions {
  readonly #known = new Map<ShardId, { readonly storeId: StoreId; readonly since: number }>();

  /** Notes that a store contradicts the recorded state. True once that has lasted long enough. */
  isLasting(shardId: ShardId, { storeId, now }: { storeId: StoreId; now: number }): boolean {
    const known = this.#known.get(shardId);
    if (known?.storeId === storeId) return now - known.since >= LIMITS.contradictionMs;
    this.#known.set(shardId, { storeId, since: now });
    return false;
  }

  /** Called when a leader confirms the recorded state, or the state was corrected. */
  end(shardId: ShardId): void {
    this.#known.delete(shardId);
  }
}

function healthOf({ health }: ShardReport): ShardStatus['health'] {
  return health.length === 0 ? ALL_HEALTHY : new Map(health.map((one) => [one.replicaId, one]));
}

function repeats(report: ShardReport, known: ShardStatus): boolean {
  return (
    known.term === report.term &&
    known.leader?.replicaId === report.leaderReplicaId &&
    known.sizeBytes === report.sizeBytes &&
    known.keys === report.keys &&
    known.memoryBytes === (report.memoryBytes ?? 0) &&
    known.quotaBytes === (report.quotaBytes ?? 0) &&
    known.health.size === report.health.length &&
    report.health.every((health) => isSameHealth(health, known.health.get(health.replicaId)))
  );
}

function isSameHealth(a: ReplicaHealth, b: ReplicaHealth | undefined): boolean {
  return a.downSeconds === b?.downSeconds && a.isPending === b.isPending;
}
