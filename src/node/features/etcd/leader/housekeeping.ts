// The commands that a keyspace's leader proposes by itself: it expires leases, compacts and trims
// the history, and purges a deleted keyspace or a replaced content. The next command follows from
// the replicated state, so a new leader continues the work.

import { keyspaceOf } from '../../../../lib/api/keyspace/keyspace-name.ts';
import { forgetOldest } from '../../../../lib/collections/forget-oldest.ts';
import { take } from '../../../../lib/collections/take.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import { KeyspacePhase } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { Replica } from '../../../core/shard/replica.ts';
import type { DiskAdmission } from '../../../core/store/space/disk-admission.ts';
import type { MemoryAdmission } from '../../../core/store/space/memory-admission.ts';
import { LEASE_GRACE_MS } from '../../machine/lease-grace.ts';
import type { Action } from '../state/commands.ts';
import type { KeyspaceMachine } from '../state/keyspace-machine.ts';
import type { Lease } from '../state/leases.ts';
import type { Usage } from '../state/revisions.ts';
import { isShortOfMemory } from './space-review.ts';

export interface HousekeepingOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly disk: DiskAdmission;
  readonly memory: MemoryAdmission;
}

/** A revision, and when this replica observed it. */
interface Mark {
  readonly revision: number;
  /** On the node's clock. */
  readonly at: number;
}

/** A revision that a paged read still needs, and that no trim may pass. */
interface SafePoint {
  readonly revision: number;
  readonly until: number;
}

const LEASES_PER_COMMAND = 1000;
const EXPIRED_KEYS_PER_COMMAND = 2000;
/**
 * How often the leader writes its time to the Raft log while leases exist. A restart of all
 * replicas extends a lease by the downtime and up to this interval.
 */
const TIMESTAMP_EVERY_MS = 60_000;
/** The delay between `compact` and `trim`, in which responses and watches can finish reading. */
const TRIM_DELAY_MS = 2000;
/** How long a revision is kept for the next page of a response. */
const SAFE_POINT_MS = 60_000;
/** Beyond this, the reader that has paused longest loses its safe point. */
const SAFE_POINTS_MAX = 4096;
/** Safe points may be ended early once this fraction of the quota or the index memory is used. */
const SAFE_POINTS_USED_MAX = 0.9;
const MARKS_PER_RETENTION = 10;
/** A keyspace that uses 80 % of its quota is compacted early if its history takes 10 %. */
const EARLY_COMPACTION = { usedMin: 0.8, historyMin: 0.1 };

/** Followers have an instance too, because a new leader must know the age of the revisions. */
export class Housekeeping {
  readonly #replica: Replica<KeyspaceMachine>;
  readonly #options: HousekeepingOptions;
  /** Periodic samples of the current revision, oldest first. They give the age of a revision. */
  #marks: Mark[] = [];
  /** The compaction that is trimmed next. */
  #compaction: Mark | undefined;
  /** The safe points by reader id. Readers without an id use the negated revision as the key. */
  readonly #safePoints = new Map<number, SafePoint>();
  /** The revisions that the reads in progress need. A keyspace runs at most two. */
  readonly readings: number[] = [];

  constructor(replica: Replica<KeyspaceMachine>, options: HousekeepingOptions) {
    this.#replica = replica;
    this.#options = options;
  }

  /** Prevents hibernation. Automatic compaction does not, because `SpaceReview` wakes for it. */
  get isBusy(): boolean {
    const { state, leases, isPurgingSpare } = this.#replica.machine;
    if (!this.#replica.isLeader) return false;
    if (isPurgingSpare) return true;
    if (state.phase !== KeyspacePhase.OPEN) return state.phase === KeyspacePhase.DELETING;
    return (leases.size > 0 && !state.readOnly) || state.trimmed < state.compacted;
  }

  /** Keeps a revision for the reader's next page. Readers without an id share its safe point. */
  setSafePoint(reader: number, revision: number): void {
    const key = reader || -revision;
    this.#safePoints.delete(key);
    this.#safePoints.set(key, { revision, until: this.#options.clock.now() + SAFE_POINT_MS });
    forgetOldest(this.#safePoints, SAFE_POINTS_MAX);
  }

  /** Ends the reader's safe point shortly, because its last page may be repeated. */
  release(reader: number): void {
    const safePoint = this.#safePoints.get(reader);
    if (safePoint === undefined) return;
    this.#safePoints.set(reader, {
      ...safePoint,
      until: this.#options.clock.now() + TRIM_DELAY_MS,
    });
  }

  /** Returns the next command to propose. Called at each tick while none is in flight. */
  next(): Action | undefined {
    const { machine, hasAppliedOwnTerm } = this.#replica;
    const now = this.#options.clock.now();
    const expired = this.#expiredRevision(now);
    for (const [key, { until }] of this.#safePoints) if (until <= now) this.#safePoints.delete(key);
    if (!hasAppliedOwnTerm) return undefined;
    if (machine.state.phase === KeyspacePhase.DELETING) {
      const leases = take(machine.leases.all(), LEASES_PER_COMMAND);
      return this.#purgeSpare() ?? { case: 'purge', value: { leases } };
    }
    if (machine.state.phase !== KeyspacePhase.OPEN) return undefined;
    if (machine.state.readOnly) return this.#trim(now) ?? this.#purgeSpare();
    return this.#expire() ?? this.#trim(now) ?? this.#compact(expired) ?? this.#purgeSpare();
  }

  #purgeSpare(): Action | undefined {
    const { spare, isPurgingSpare } = this.#replica.machine;
    if (spare === undefined || !isPurgingSpare) return undefined;
    return { case: 'purgeSpare', value: { leases: take(spare.leases.all(), LEASES_PER_COMMAND) } };
  }

  #expire(): Action | undefined {
    const { machine, term } = this.#replica;
    const { clock, leases, state } = machine;
    const now = clock.leaderTime(term);
    if (leases.size === 0) return undefined;
    const since = clock.leaderSince(term);
    // Nobody could renew during the election, so leases last renewed before it get a grace period.
    const mayExpire = ({ deadline, ttlSeconds }: Lease): boolean =>
      now - since >= LEASE_GRACE_MS || deadline - ttlSeconds * 1000 >= since;
    const overdue = firstBatch(leases.overdue(now, state.openedAt).filter(mayExpire));
    const isDue = overdue.length > 0 || now - clock.timestamp >= TIMESTAMP_EVERY_MS;
    return isDue ? { case: 'expire', value: { leases: overdue } } : undefined;
  }

  #trim(now: number): Action | undefined {
    const { compacted, trimmed } = this.#replica.machine.state;
    const goal = trimmed === compacted && this.#retainsTooMuch() ? compacted + 1 : compacted;
    if (trimmed >= goal) return undefined;
    if (this.#compaction === undefined || this.#compaction.revision <= trimmed)
      this.#compaction = { revision: goal, at: now };
    if (now - this.#compaction.at < TRIM_DELAY_MS) return undefined;
    let revision = Math.min(this.#compaction.revision, ...this.readings);
    this.#endCostlySafePoints(revision);
    for (const safePoint of this.#safePoints.values())
      revision = Math.min(revision, safePoint.revision);
    return revision > trimmed ? { case: 'trim', value: revision } : undefined;
  }

  /** Ends safe points if space is short, because a slow reader could block writes for hours. */
  #endCostlySafePoints(trimmed: number): void {
    const { disk, memory, observer } = this.#options;
    const replica = this.#replica;
    const { machine } = replica;
    const { charged, live } = machine.revisions;
    const fill = memory.fillOf(replica);
    const isCostly =
      isHistoryCostly({ used: machine.shareOf(charged), live: machine.shareOf(live) }) ||
      isHistoryCostly({ used: fill, live: (fill * live.indexBytes) / charged.indexBytes });
    if (!isCostly && !disk.rejectsData(replica)) return;
    const costly = [...this.#safePoints].filter(([, { revision }]) => revision < trimmed);
    for (const [key] of costly) this.#safePoints.delete(key);
    if (costly.length === 0) return;
    observer.log.warn(
      { keyspace: keyspaceOf(replica.meta), readers: costly.length },
      'Ending slow reads of a compacted revision because the keyspace is short of space',
    );
  }

  /**
   * A compacted delete keeps its keys and values until a later revision is compacted. There may
   * never be one, because their space makes the leader reject puts.
   */
  #retainsTooMuch(): boolean {
    const { stored, charged } = this.#replica.machine.revisions;
    return this.#wouldRelieve(stored, charged);
  }

  /** Whether shrinking from one usage to the other frees much of a resource that a node lacks. */
  #wouldRelieve(from: Usage, to: Usage): boolean {
    const { memory, disk } = this.#options;
    const frees = (usage: keyof Usage): boolean =>
      from[usage] - to[usage] > EARLY_COMPACTION.historyMin * from[usage];
    return (
      (frees('indexBytes') && isShortOfMemory(this.#replica, memory)) ||
      (frees('sizeBytes') && disk.rejectsData(this.#replica))
    );
  }

  #compact(expired: number): Action | undefined {
    const { machine } = this.#replica;
    const { state, revisions } = machine;
    if (state.retentionMs === 0) return undefined;
    const { charged, live } = revisions;
    const share = machine.shareOf(charged);
    const { usedMin, historyMin } = EARLY_COMPACTION;
    const freesQuota = share >= usedMin && share - machine.shareOf(live) >= historyMin;
    const isEarly = freesQuota || this.#wouldRelieve(charged, live);
    const isTrimmed = state.trimmed >= state.compacted;
    const early = isEarly && isTrimmed ? revisions.middleAfter(state.compacted) : 0;
    const revision = Math.max(expired, early ?? 0);
    return revision > state.compacted ? { case: 'compact', value: revision } : undefined;
  }

  /** Notes the current revision, and returns the newest one that is older than the retention. */
  #expiredRevision(now: number): number {
    const { revision, retentionMs } = this.#replica.machine.state;
    const last = this.#marks.at(-1);
    const isDue = last === undefined || now - last.at >= retentionMs / MARKS_PER_RETENTION;
    if (retentionMs > 0 && isDue && revision !== last?.revision)
      this.#marks.push({ revision, at: now });
    const newest = this.#marks.findLastIndex(({ at }) => now - at >= retentionMs);
    if (newest > 0) this.#marks = this.#marks.slice(newest);
    return newest < 0 ? 0 : must(this.#marks[0], 'The expired mark must remain').revision;
  }
}

/** True if a limit is near, and the history takes half of the room that the live keys leave. */
function isHistoryCostly({ used, live }: { used: number; live: number }): boolean {
  return used >= SAFE_POINTS_USED_MAX && used - live >= (1 - live) / 2;
}

/** Limits an `expire` command, because the keyspace's other commands wait for it. */
function firstBatch(leases: readonly Lease[]): Lease[] {
  const batch: Lease[] = [];
  let keys = 0;
  for (const lease of leases) {
    keys += lease.keys.size;
    if (batch.push(lease) >= LEASES_PER_COMMAND || keys >= EXPIRED_KEYS_PER_COMMAND) break;
  }
  return batch;
}
