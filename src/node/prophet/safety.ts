// Checks whether a store can be taken away, either temporarily for a restart or permanently by
// destroying its disk. The check is pure and valid only for the current moment: the caller must
// wait until the store serves again and repeat the check before the next store. A positive result
// must never cost a quorum, so any uncertainty yields a negative result with a reason.

import { keyspaceOf } from '../../lib/api/keyspace/keyspace-name.ts';
import type { ShardId, StoreId } from '../../lib/kernel/ids.ts';
import { replicaOn } from '../core/shard/model/shard-meta.ts';
import type { MemberHealth, SafetyResponse } from './protocol.ts';
import { type ClusterInfo, type ShardInfo, type StoreInfo, shardsOf } from './view/cluster-info.ts';
import { isCaughtUp, votersOf } from './view/quorum.ts';

export interface SafetyQuery {
  readonly storeId: StoreId;
  /** Why Prophet's leader cannot evaluate the check yet, or '' if it can. */
  readonly uncertainty: string;
  /** See `findStuckKeyspaces`. They block no restart, because that keeps their replicas. */
  readonly stuck: ReadonlySet<ShardId>;
  /** False while a stuck keyspace has not reported, so that it may have a replica on any store. */
  readonly hasAllReports: boolean;
  /** The stores that sent a heartbeat in the last few seconds. */
  readonly alive: ReadonlySet<StoreId>;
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

const NAMED_MAX = 10;
const NOTHING: Findings = { blockers: [], warnings: [] };

export function checkSafety(cluster: ClusterInfo, query: SafetyQuery): SafetyResponse {
  const { uncertainty, prophet } = query;
  if (uncertainty !== '')
    return { canRestart: false, canForget: false, blockers: [uncertainty], warnings: [] };
  const restart = [
    checkOtherStores(cluster, query),
    checkShardQuorums(cluster, query, { isPermanent: false }),
    prophet === undefined ? NOTHING : checkProphetQuorum(prophet),
  ];
  const forget = [checkShardQuorums(cluster, query, { isPermanent: true })];
  if (prophet !== undefined) {
    const text = 'the disk cannot be discarded until its Prophet member is removed';
    forget.push({ blockers: [text], warnings: [] });
  }
  if (!query.hasAllReports) {
    const text = 'the disk cannot be discarded while a keyspace has not reported its replicas';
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
function checkOtherStores(cluster: ClusterInfo, { storeId, alive }: SafetyQuery): Findings {
  const isMissed = (store: StoreInfo): boolean => {
    if (store.id === storeId || store.state === 'removed') return false;
    // Ignore a down store that was replaced or holds no replicas. The per-shard check still
    // applies.
    const isGivenUp =
      store.liveness === 'down' && (store.isReplaced || cluster.shards.heldBy(store.id).size === 0);
    return !isGivenUp && !(alive.has(store.id) && store.isReachable);
  };
  const missed = [...cluster.stores.values()].filter(isMissed);
  return { blockers: listed(missed, ({ id }) => `store ${id} is unavailable`), warnings: [] };
}

/** Counts only current voters, not learners that are about to be promoted. */
function checkShardQuorums(
  cluster: ClusterInfo,
  { storeId, alive, stuck }: SafetyQuery,
  { isPermanent }: { readonly isPermanent: boolean },
): Findings {
  const atRisk: string[] = [];
  const tolerated: string[] = [];
  const held = [...cluster.shards.heldBy(storeId)].sort((a, b) => a - b);
  for (const shard of shardsOf(cluster, held)) {
    const replica = replicaOn(shard.meta, storeId);
    if (replica === undefined || (replica.role === 'learner' && !isPermanent)) continue;
    const { id } = shard.meta;
    const voters = votersOf(shard);
    const left = countHealthy(cluster, shard, alive, storeId);
    if (stuck.has(id) && !isPermanent) {
      tolerated.push(`keyspace ${keyspaceOf(shard.meta)} stays without a leader`);
    } else if (shard.leader === undefined) atRisk.push(`shard ${id} has no leader`);
    else if (left > voters.length / 2) continue;
    else if (voters.length === 1 && cluster.maxReplicas === 1 && !isPermanent) {
      tolerated.push(
        `shard ${id} has no other replica: its keys are unavailable while the store is down`,
      );
    } else atRisk.push(`shard ${id} would have ${left} of ${voters.length} voters`);
  }
  const asIs = (text: string): string => text;
  return { blockers: listed(atRisk, asIs), warnings: listed(tolerated, asIs) };
}

/** Counts the voters on other stores that are responsive and caught up. */
function countHealthy(
  cluster: ClusterInfo,
  shard: ShardInfo,
  alive: ReadonlySet<StoreId>,
  without: StoreId,
): number {
  return votersOf(shard).filter((voter) => {
    const isReachable = cluster.stores.get(voter.storeId)?.isReachable === true;
    return (
      voter.storeId !== without &&
      isReachable &&
      alive.has(voter.storeId) &&
      isCaughtUp(cluster, shard, voter)
    );
  }).length;
}

function checkProphetQuorum({ total, others }: OtherMembers): Findings {
  if (others.length === 0) {
    const text = 'Prophet has no other member: scheduling stops while the node is down';
    return { blockers: [], warnings: [text] };
  }
  const healthy = others.filter((member) => member.isUp && member.isCaughtUp).length;
  if (healthy > total / 2) return NOTHING;
  return { blockers: [`Prophet would have ${healthy} of ${total} members`], warnings: [] };
}

function listed<Thing>(
  things: readonly Thing[],
  describe: (thing: Thing) => string,
): readonly string[] {
  const named = things.slice(0, NAMED_MAX).map(describe);
  const others = things.length - named.length;
  return others === 0 ? named : [...named, `and ${others} more`];
}
