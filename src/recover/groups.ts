// Determines for each Raft group whether it can still elect a leader, and otherwise which replica
// becomes its only voter (ADR 0017). A pure function of the reports.

import { must } from '../lib/kernel/assert.ts';
import { rangesOverlap } from '../lib/kernel/bytes.ts';
import { type EntryId, isUpToDate, PROPHET_SHARD, type ShardId } from '../lib/kernel/ids.ts';
import {
  isNewerEpoch,
  type ReplicaDescriptor,
  type ShardMeta,
} from '../node/core/shard/model/shard-meta.ts';
import { FIRST_ENTRY } from '../node/core/shard/split.ts';
import type { NodeReport, ReplicaReport } from './node-report.ts';

export interface Survivor {
  readonly report: NodeReport;
  readonly replica: ReplicaReport;
}

export interface Group {
  readonly shardId: ShardId;
  /** True if the group can elect a leader, and so needs no recovery. */
  readonly canElect: boolean;
  /** The survivor with the most up-to-date log. It has all committed entries of any survivor. */
  readonly newest: Survivor;
  readonly others: readonly Survivor[];
  /** The newest applied metadata among the survivors. It reflects only committed entries. */
  readonly applied: ShardMeta;
  readonly voters: number;
  readonly votersLeft: number;
}

/** Assesses every group that has an intact replica, or that an unapplied split will create. */
export function assessGroups(
  reports: readonly NodeReport[],
  { areCopies, forced }: Pick<PlanContext, 'areCopies' | 'forced'>,
): ReadonlyMap<ShardId, Group> {
  const survivors = survivorsByShard(reports);
  let groups = new Map<ShardId, Group>();
  // Iterate to a fixed point: a pending split happens only if the parent group can elect a leader.
  for (let electable = -1; ;) {
    const before = groups;
    groups = new Map();
    for (const [shardId, members] of survivors) {
      groups.set(shardId, assess(shardId, { members, reports, groups: before, areCopies, forced }));
    }
    const count = [...groups.values()].filter(({ canElect }) => canElect).length;
    if (count === electable) break;
    electable = count;
  }
  for (const group of [...groups.values()]) {
    for (const child of pendingChildrenOf(group)) {
      if (!groups.has(child.shardId)) groups.set(child.shardId, child);
    }
  }
  return groups;
}

function survivorsByShard(reports: readonly NodeReport[]): ReadonlyMap<ShardId, Survivor[]> {
  const all = reports.flatMap((report) => report.replicas.map((replica) => ({ report, replica })));
  return Map.groupBy(all, ({ replica }) => replica.meta.id);
}

interface PlanContext {
  readonly members: readonly Survivor[];
  readonly reports: readonly NodeReport[];
  readonly groups: ReadonlyMap<ShardId, Group>;
  /**
   * True if the directories are copies. They were taken at different times, so the earlier ones may
   * lack what a majority acknowledged later. No group then counts as able to elect a leader.
   */
  readonly areCopies: boolean;
  /** The shards that restart even with a quorum. */
  readonly forced: ReadonlySet<ShardId>;
}

function assess(shardId: ShardId, context: PlanContext): Group {
  const newest = must(newestOf(context.members), () => `Shard ${shardId} must have a survivor`);
  const { replica } = newest;
  const voters = votersOf(replica.meta);
  const votersLeft = voters.filter((voter) => votes(voter, replica.last, context));
  const candidate = newestOf(context.members.filter(isVoter))?.replica;
  const applied = context.members
    .map((member) => member.replica.meta)
    .reduce((best, other) => (isNewerEpoch(other.epoch, best.epoch) ? other : best));
  // An unapplied configuration change takes effect after the election, so check both voter sets.
  const canElect =
    !context.areCopies &&
    !context.forced.has(shardId) &&
    !context.members.some((member) => isMerging(member.replica, applied)) &&
    candidate !== undefined &&
    [candidate.meta, candidate.settled].every((meta) => wins(meta, candidate.last, context));
  const counts = { voters: voters.length, votersLeft: votersLeft.length };
  const others = context.members.filter((member) => member !== newest);
  return { shardId, newest, others, applied, canElect, ...counts };
}

/** Both groups of a merge must restart, so that only the plan assigns the range (ADR 0053). */
function isMerging({ isFrozen, absorbed, settled }: ReplicaReport, applied: ShardMeta): boolean {
  if (isFrozen === true) return true;
  return absorbed !== undefined && settled.epoch.generation > applied.epoch.generation;
}

/** Ties go to the survivor that was reported first. */
function newestOf(members: readonly Survivor[]): Survivor | undefined {
  const [first, ...others] = members;
  if (first === undefined) return undefined;
  return others.reduce(
    (best, other) => (isUpToDate(best.replica.last, other.replica.last) ? best : other),
    first,
  );
}

function isVoter({ replica }: Survivor): boolean {
  return votersOf(replica.meta).some(({ replicaId }) => replicaId === replica.replicaId);
}

function votersOf({ replicas }: ShardMeta): readonly ReplicaDescriptor[] {
  return replicas.filter(({ role }) => role === 'voter');
}

function wins(meta: ShardMeta, last: EntryId, context: PlanContext): boolean {
  const voters = votersOf(meta);
  return voters.filter((voter) => votes(voter, last, context)).length > voters.length / 2;
}

/** True if the voter survived and would vote for a log that ends at `last` (Raft 5.4.1). */
function votes(voter: ReplicaDescriptor, last: EntryId, context: PlanContext): boolean {
  const member = context.members.find(({ replica }) => replica.replicaId === voter.replicaId);
  if (member !== undefined) return isUpToDate(last, member.replica.last);
  return awaitsSplit(voter, context);
}

/** True if the voter's store will create the replica when it applies a pending split. */
function awaitsSplit(voter: ReplicaDescriptor, context: PlanContext): boolean {
  const store = context.reports.find(({ storeId }) => storeId === voter.storeId);
  const shard = context.members[0]?.replica.meta;
  if (store === undefined || shard === undefined) return false;
  return store.replicas.some(
    ({ meta }) =>
      meta.id !== PROPHET_SHARD &&
      meta.epoch.generation < shard.epoch.generation &&
      rangesOverlap(meta, shard) &&
      context.groups.get(meta.id)?.canElect === true,
  );
}

/**
 * The shards that splits in the unapplied log create, when the recovery applies that entire log. If
 * the group can elect a leader, it is not known yet whether those entries will be committed.
 */
export function pendingChildrenOf({
  newest,
  canElect,
  applied,
  voters,
  votersLeft,
}: Group): readonly Group[] {
  const { report, replica } = newest;
  if (canElect) return [];
  return replica.created.map((meta) => {
    const local = meta.replicas.find(({ storeId }) => storeId === report.storeId);
    const child: ReplicaReport = {
      replicaId: local?.replicaId ?? 0,
      // Use the parent's applied epoch, so that an unapplied split loses to an existing shard.
      meta: { ...meta, epoch: replica.meta.epoch },
      last: FIRST_ENTRY,
      settled: meta,
      created: [],
      lastVersion: replica.lastVersion,
      ...(replica.awaiting && { awaiting: replica.awaiting }),
    };
    const survivor = { report, replica: child };
    return {
      shardId: meta.id,
      canElect,
      newest: survivor,
      others: [],
      applied: child.meta,
      voters,
      // Once a member has applied the split, the parent's quorum says nothing about the child.
      votersLeft: meta.epoch.generation <= applied.epoch.generation ? 0 : votersLeft,
    };
  });
}
