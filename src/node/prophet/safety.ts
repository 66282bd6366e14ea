// Checks whether a store can be taken away, either temporarily for a restart or permanently by
// destroying its disk. The check is pure and valid only for the current moment: the caller must
// wait until the store serves again and repeat the check before the next store. A positive result
// must never cost a quorum, so any uncertainty yields a negative result with a reason.

import type { StoreId } from '../../kernel/ids.ts';
import { replicaOn } from '../shard/model/shard-meta.ts';
import type { MemberHealth, SafetyResponse } from './protocol.ts';
import type { ClusterInfo, ShardInfo, StoreInfo } from './view/cluster-view.ts';
import { isCaughtUp, votersOf } from './view/quorum.ts';

export interface SafetyQuestion {
  readonly storeId: StoreId;
  /** Why Prophet's leader cannot evaluate the check yet, or '' if it can. */
  readonly doubt: string;
  /** The stores that sent a heartbeat in the last few seconds. */
  readonly heard: ReadonlySet<StoreId>;
  /** The other Prophet members as seen by the leader, if the store's node is also a member. */
  readonly prophet: OtherMembers | undefined;
}

export interface OtherMembers {
  /** The total number of voters, including this member. */
  readonly total: number;
  readonly others: readonly MemberHealth[];
}

/** Blockers forbid the action. Warnings only inform about it. */
interface Findings {
  readonly blockers: readonly string[];
  readonly warnings: readonly string[];
}

/** The most items that one list of findings names. */
const NAMED_MAX = 10;
const NOTHING: Findings = { blockers: [], warnings: [] };

export function judgeSafety(cluster: ClusterInfo, question: SafetyQuestion): SafetyResponse {
  const { doubt, prophet } = question;
  if (doubt !== '') return { canRestart: false, canForget: false, blockers: [doubt], warnings: [] };
  const restart = [
    findMissing(cluster, question),
    findThinShards(cluster, question, { isForGood: false }),
    prophet === undefined ? NOTHING : findThinProphet(prophet),
  ];
  const forget = [findThinShards(cluster, question, { isForGood: true })];
  if (prophet !== undefined) {
    const text = 'the disk also belongs to a member of Prophet, which must be removed first';
    forget.push({ blockers: [text], warnings: [] });
  }
  const findings = [...restart, ...forget];
  return {
    canRestart: restart.every(({ blockers }) => blockers.length === 0),
    canForget: forget.every(({ blockers }) => blockers.length === 0),
    blockers: [...new Set(findings.flatMap(({ blockers }) => blockers))],
    warnings: [...new Set(findings.flatMap(({ warnings }) => warnings))],
  };
}

/**
 * Allows only one unavailable store at a time, because two of them may hold replicas of the same
 * shard.
 */
function findMissing(cluster: ClusterInfo, { storeId, heard }: SafetyQuestion): Findings {
  const isMissed = (store: StoreInfo): boolean => {
    if (store.id === storeId || store.state === 'removed') return false;
    // Ignore a down store that was replaced or holds no replicas. The per-shard check still
    // applies.
    const isGivenUp =
      store.liveness === 'down' && (store.isReplaced || !holdsAny(cluster, store.id));
    return !isGivenUp && !(heard.has(store.id) && store.isReachable);
  };
  const missed = [...cluster.stores.values()].filter(isMissed);
  return { blockers: listed(missed, ({ id }) => `store ${id} is away`), warnings: [] };
}

function holdsAny({ shards }: ClusterInfo, storeId: StoreId): boolean {
  return [...shards.values()].some(({ meta }) => replicaOn(meta, storeId) !== undefined);
}

/** Counts only current voters, not learners that are about to be promoted. */
function findThinShards(
  cluster: ClusterInfo,
  { storeId, heard }: SafetyQuestion,
  { isForGood }: { readonly isForGood: boolean },
): Findings {
  const thin: string[] = [];
  const alone: string[] = [];
  for (const shard of cluster.shards.values()) {
    const replica = replicaOn(shard.meta, storeId);
    if (replica === undefined || (replica.role === 'learner' && !isForGood)) continue;
    const { id } = shard.meta;
    const voters = votersOf(shard);
    const left = countSound(cluster, shard, heard, storeId);
    if (shard.leader === undefined) thin.push(`shard ${id} has no leader`);
    else if (left > voters.length / 2) continue;
    else if (voters.length === 1 && cluster.maxReplicas === 1 && !isForGood) {
      alone.push(`shard ${id} has no other replica: its keys are away as long as the store is`);
    } else thin.push(`shard ${id} would have ${left} of ${voters.length} voters`);
  }
  const asIs = (text: string): string => text;
  return { blockers: listed(thin, asIs), warnings: listed(alone, asIs) };
}

/** Counts the voters on other stores that are responsive and caught up. */
function countSound(
  cluster: ClusterInfo,
  shard: ShardInfo,
  heard: ReadonlySet<StoreId>,
  without: StoreId,
): number {
  return votersOf(shard).filter((voter) => {
    const isThere = cluster.stores.get(voter.storeId)?.isReachable === true;
    return (
      voter.storeId !== without &&
      isThere &&
      heard.has(voter.storeId) &&
      isCaughtUp(cluster, shard, voter)
    );
  }).length;
}

function findThinProphet({ total, others }: OtherMembers): Findings {
  if (others.length === 0) {
    const text = 'Prophet has no other member: nothing is placed as long as the node is away';
    return { blockers: [], warnings: [text] };
  }
  const sound = others.filter((member) => member.isUp && member.isCaughtUp).length;
  if (sound > total / 2) return NOTHING;
  return { blockers: [`Prophet would have ${sound} of ${total} members`], warnings: [] };
}

function listed<Thing>(
  things: readonly Thing[],
  describe: (thing: Thing) => string,
): readonly string[] {
  const named = things.slice(0, NAMED_MAX).map(describe);
  const others = things.length - named.length;
  return others === 0 ? named : [...named, `and ${others} more`];
}
