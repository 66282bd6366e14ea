// Computes a recovery plan from all reports and the nodes that the administrator declares lost. The
// plan is validated against the reports, and the same plan is applied to every data directory (ADR
// 0017). Pure.

import { isKeyspaceShard } from '../lib/api/keyspace/keyspace-name.ts';
import { copiedClusterId, recoveredClusterId } from '../lib/kernel/cluster/cluster-lineage.ts';
import { MatrixError } from '../lib/kernel/errors.ts';
import { NO_ID, PROPHET_SHARD, type ShardId } from '../lib/kernel/ids.ts';
import { isReserved } from '../lib/kernel/native-range.ts';
import type { Epoch } from '../node/core/shard/model/shard-meta.ts';
import type { RecoveryDecision } from '../node/prophet/protocol.ts';
import { assessGroups, type Group } from './groups.ts';
import { checkReports, type LostStore } from './inventory.ts';
import { keyspaceBounds } from './keyspace-bounds.ts';
import { type KeyspacePlan, planKeyspaces } from './keyspace-plan.ts';
import type { NodeReport } from './node-report.ts';
import { type OpenedShard, openedShards } from './opened-shards.ts';
import { NO_PROPHET, type ProphetPlan, planProphet } from './prophet-plan.ts';
import { describeRange, planShards, type ShardPlan } from './shard-plan.ts';
import { withOrphanedSplits } from './shares.ts';
import { firstVersionOf, UnusedNumbers } from './unused-numbers.ts';

export interface Plan extends ShardPlan {
  /** The cluster id before the recovery. */
  readonly before: string;
  /** Stored in every data directory, and later proposed to Prophet's group. */
  readonly decision: RecoveryDecision;
  readonly survivors: readonly Pick<NodeReport, 'node' | 'nonce' | 'incarnation'>[];
  readonly lost: readonly LostStore[];
  /** Undefined if Prophet's group is unchanged. */
  readonly prophet: ProphetPlan | undefined;
  /** The epoch of all restarted groups. It is higher than any reported epoch. */
  readonly epoch: Epoch;
  /** Higher than the version of any lost write, so that no version is reused. */
  readonly firstVersion: number;
  /** The backup id of a restore that any survivor has finished, and that all others finish too. */
  readonly restoredFrom?: string;
  /** The shards that the plan opens to clients. */
  readonly opened: readonly OpenedShard[];
  /** Absent for a cluster without keyspaces. */
  readonly keyspaces?: KeyspacePlan;
}

export interface PlanRequest {
  /** Milliseconds since 1970. */
  readonly now: number;
  /** Node names or store ids. */
  readonly lost: readonly string[];
  /** Accepts the loss of key ranges and keyspaces that have no surviving replica. */
  readonly acceptsEmpty: boolean;
  /** The node names of Prophet's new members. Chosen automatically if omitted. */
  readonly prophets?: readonly string[];
  /**
   * Set if the directories are copies that become a separate cluster. These eight hexadecimal
   * digits are part of the new cluster id.
   */
  readonly copyMark?: string | undefined;
}

/** Throws INVALID_ARGUMENT or PRECONDITION_FAILED if the input is incomplete or inconsistent. */
export function makePlan(reports: readonly NodeReport[], request: PlanRequest): Plan {
  const groups = groupsOf(reports, request);
  const group = groups.get(PROPHET_SHARD);
  const known = group?.newest.report.prophet ?? NO_PROPHET;
  const { clusterId: before, lost } = checkReports(reports, { prophet: known, lost: request.lost });
  const unused = new UnusedNumbers(reports, known);
  const bounds = keyspaceBounds(reports);
  const shards = planShards(groups.values(), { reports, unused, bounds });
  const keyspaces = bounds.length > 0 && { keyspaces: planKeyspaces(shards.plan, groups) };
  const { living } = shards;
  const prophet = planProphet(reports, { group, living, wanted: request.prophets ?? [] });
  checkNeeded({ ...shards.plan, ...keyspaces, prophet }, request);
  const { copyMark } = request;
  const clusterId =
    copyMark === undefined ? recoveredClusterId(before) : copiedClusterId(before, copyMark);
  const livingIds = new Set(living.map(({ id }) => id));
  const replicas = reports.flatMap((report) => report.replicas);
  const { restoredFrom } = replicas.find((replica) => 'restoredFrom' in replica) ?? {};
  return {
    ...shards.plan,
    before,
    lost,
    prophet,
    decision: {
      clusterId,
      lostStoreIds: lost.map(({ id }) => id).filter((id) => id !== NO_ID),
      goneShardIds: known.shards.map(({ id }) => id).filter((id) => !livingIds.has(id)),
      storesLeft: reports
        .filter(({ storeId }) => storeId !== NO_ID)
        .map(({ storeId, node, nonce }) => ({ id: storeId, name: node, nonce })),
      prophetMembers: reports
        .filter(({ node }) => prophet?.members.includes(node))
        .map(({ node, nonce }) => ({ name: node, nonce })),
      nextId: unused.nextId,
    },
    survivors: reports.map(({ node, nonce, incarnation }) => ({ node, nonce, incarnation })),
    epoch: unused.epoch,
    firstVersion: firstVersionOf(reports, request.now),
    ...(restoredFrom !== undefined && { restoredFrom }),
    opened: openedShards(shards.plan, { groups, restoredFrom }),
    ...keyspaces,
  };
}

/** Assesses the groups repeatedly, because a forced restart can reveal more orphaned splits. */
function groupsOf(
  reports: readonly NodeReport[],
  { copyMark }: PlanRequest,
): ReadonlyMap<ShardId, Group> {
  const forced = new Set<ShardId>();
  for (;;) {
    const groups = assessGroups(reports, { areCopies: copyMark !== undefined, forced });
    const shards = [...groups.values()].filter(({ shardId }) => shardId !== PROPHET_SHARD);
    const found = withOrphanedSplits(shards);
    if (found.length === 0) return groups;
    for (const shardId of found) forced.add(shardId);
  }
}

function checkNeeded(
  { restarts, empties, prophet, keyspaces }: ShardPlan & Pick<Plan, 'prophet' | 'keyspaces'>,
  { acceptsEmpty }: PlanRequest,
): void {
  if (restarts.length + empties.length === 0 && prophet === undefined) {
    const text = 'Nothing needs to be recovered: every shard and Prophet can elect a leader';
    throw new MatrixError('PRECONDITION_FAILED', `${text}; start the surviving nodes`);
  }
  const native = empties.filter(({ start }) => !isReserved(start)).map(describeRange);
  const last = empties.filter((empty) => isReserved(empty.start) && !isKeyspaceShard(empty));
  const lost = [
    ...(native.length > 0 ? [`the keys ${native.join(', ')}`] : []),
    ...(keyspaces?.lost ?? []).map((name) => `keyspace ${name}`),
    ...last.map(describeRange),
  ];
  if (lost.length === 0 || acceptsEmpty) return;
  const text = `No replica survived for ${lost.join(', ')}: look for more readable disks, or pass --accept-empty to recreate these ranges empty`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}
