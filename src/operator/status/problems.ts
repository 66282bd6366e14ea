// Lists the problems of a cluster, causes before their effects. Each problem has a stable reason
// that scripts and alerts may rely on.

import { NODE_EXIT_CODES } from '../../lib/kernel/cluster/node-exit-codes.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import type { Component } from '../cluster/custom-resource.ts';
import { COMPONENTS, podName, setName } from '../cluster/names.ts';
import type { DatabaseView } from '../database/database-view.ts';
import type { Pod } from '../kube/objects.ts';
import { hasServed } from '../model/history.ts';
import { memberCountOf } from '../model/membership.ts';
import { describeOffVolume } from '../model/misplaced-data.ts';
import { failureOf, type PodFailure, recentCrashOf } from '../model/pod-failure.ts';
import { isOverdue } from '../model/pod-state.ts';
import {
  conditionOf,
  databaseOf,
  isClaimTerminating,
  isReady,
  podsOf,
  setOf,
  type World,
} from '../model/world.ts';

export type ProblemReason =
  | PodFailure['kind']
  | 'DataNotOnVolume'
  | 'MajorityLost'
  | 'ProphetMemberDown'
  | 'ProphetMemberLost'
  | 'ProphetQuorumLost'
  | 'ProphetStateLost'
  | 'RepairPaused'
  | 'ShardsUnavailable'
  | 'StoreDown'
  | 'StoreDisconnected'
  | 'UnderReplicated'
  | 'ReplicaDamaged'
  | 'PodNotCreated'
  | 'PodNotReady'
  | 'VolumeTerminating';

export interface Problem {
  readonly reason: ProblemReason;
  readonly text: string;
}

/** Keeps the message short for a large cluster. */
const NAMED_PODS_MAX = 5;

export function problemsOf(world: World): readonly Problem[] {
  const ofPods = COMPONENTS.flatMap((component) => [
    ...podsOf(world, component).flatMap((pod) => podProblems(world, pod, component)),
    ...missingPods(world, component),
  ]);
  const database = databaseOf(world);
  const offVolume = describeOffVolume(world);
  return [
    ...(offVolume === '' ? [] : [{ reason: 'DataNotOnVolume', text: offVolume } as const]),
    ...ofPods.filter((problem) => !isRoutine(problem)),
    ...ofPods.filter(isRoutine),
    ...(database === undefined ? [] : databaseProblems(world, database)),
    ...outagesOf(world),
  ];
}

/** Whether the problem is one that every bootstrap, restart and scale-out causes for a while. */
export function isRoutine({ reason }: { readonly reason: string }): boolean {
  return reason === 'PodNotReady' || reason === 'PodNotCreated';
}

/** The problems that make a cluster unavailable. During the bootstrap these states are normal. */
export function outagesOf(world: World): readonly Problem[] {
  const { database } = world;
  if (!hasServed(world) || database === 'unreachable') return [];
  if (database === 'leaderless') {
    const text =
      'Prophet has no leader: shards with a quorum continue to serve, but no replica is repaired. ' +
      'If most of its volumes are permanently lost, see docs/operate/recovery.md';
    return [{ reason: 'ProphetQuorumLost', text }];
  }
  if (!database.isBootstrapped) {
    const text =
      'Prophet has no shards although the cluster was bootstrapped: see docs/operate/recovery.md';
    return [{ reason: 'ProphetStateLost', text }];
  }
  const { shards, shardsWithoutLeader: leaderless } = database;
  const text = `${leaderless} of ${counted(shards, 'shard')} without a leader`;
  return leaderless > 0 && !database.isAwaitingReports
    ? [{ reason: 'ShardsUnavailable', text }]
    : [];
}

function podProblems(world: World, pod: Pod, component: Component): readonly Problem[] {
  const { name } = pod.metadata;
  const problems = isReady(pod) ? [] : [describeUnready(world, pod, component)];
  if (!isClaimTerminating(world, name)) return problems;
  const { operation } = world.cluster.status ?? {};
  if (operation?.type === 'MoveVolume' && pod.metadata.deletionTimestamp) return problems;
  const text = `the PVC of pod ${name} is being deleted: its volume will be lost when the pod stops`;
  return [...problems, { reason: 'VolumeTerminating', text }];
}

function describeUnready(world: World, pod: Pod, component: Component): Problem {
  const { name } = pod.metadata;
  const failure = failureOf(world, pod) ?? recentCrashOf(world, pod);
  if (failure === undefined) {
    // The kubelet's message names the container or the readiness gate.
    const cause = isOverdue(world, pod) ? conditionOf(pod, 'Ready')?.message : undefined;
    return { reason: 'PodNotReady', text: `pod ${name} is not ready${cause ? `: ${cause}` : ''}` };
  }
  if (component === 'prophet' && failure.exitCode === NODE_EXIT_CODES.forgottenMember) {
    const remedy = isMajorityLost(world)
      ? 'Prophet has lost its majority, so run deploy/recover.sh'
      : 'it must be replaced as a Prophet member';
    return { reason: 'ProphetMemberLost', text: `pod ${name} lost its volume: ${remedy}` };
  }
  return { reason: failure.kind, text: `pod ${name}: ${failure.text}` };
}

function isMajorityLost(world: World): boolean {
  const lost = podsOf(world, 'prophet').filter((pod) => {
    const failure = failureOf(world, pod) ?? recentCrashOf(world, pod);
    return failure?.exitCode === NODE_EXIT_CODES.forgottenMember;
  });
  return databaseOf(world) === undefined && 2 * lost.length >= memberCountOf(world);
}

/**
 * The StatefulSet may be missing or scaled down manually, so the desired count applies too. A
 * StatefulSet reports a pod that quota or admission rejects only as an event.
 */
function missingPods(world: World, component: Component): readonly Problem[] {
  const set = setName(world.cluster, component);
  const length = Math.max(
    component === 'prophet' ? memberCountOf(world) : world.spec.data.replicas,
    setOf(world, component)?.spec?.replicas ?? 0,
  );
  const existing = new Set(world.pods.map(({ metadata }) => metadata.name));
  const missing = Array.from({ length }, (_, ordinal) =>
    podName(world.cluster, { component, ordinal }),
  ).filter((pod) => !existing.has(pod));
  if (missing.length === 0) return [];
  const names = missing.slice(0, NAMED_PODS_MAX).join(', ');
  const command = `kubectl describe statefulset -n ${world.cluster.metadata.namespace ?? 'default'} ${set}`;
  const text = `${counted(missing.length, 'pod')} missing (${names}): if this persists, see ${command}`;
  return [{ reason: 'PodNotCreated', text }];
}

function databaseProblems(world: World, database: DatabaseView): readonly Problem[] {
  const problems: Problem[] = [];
  const stores = database.stores.filter(({ state }) => state !== 'Removed');
  const down = stores.filter(({ state }) => state === 'Down');
  if (down.length > 0 && down.length * 2 >= stores.length) {
    const text = `${down.length} of ${stores.length} stores are down`;
    problems.push({ reason: 'MajorityLost', text });
  }
  if (database.isRepairPaused) {
    const text = 'Prophet has paused re-replication, because too many stores are down';
    problems.push({ reason: 'RepairPaused', text });
  }
  for (const { id, name, state, corruptReplicas } of stores) {
    const store = `store ${id} (${name})`;
    if (state === 'Down') problems.push({ reason: 'StoreDown', text: `${store} is down` });
    if (state === 'Disconnected') {
      problems.push({ reason: 'StoreDisconnected', text: `${store} is unreachable` });
    }
    if (corruptReplicas > 0) {
      const text = `${store} has ${counted(corruptReplicas, 'corrupt replica')}`;
      problems.push({ reason: 'ReplicaDamaged', text });
    }
  }
  for (const { name, state, isUp } of database.members) {
    if (isUp !== false || state === 'Leaving') continue;
    problems.push({ reason: 'ProphetMemberDown', text: `Prophet member ${name} is unreachable` });
  }
  const { shardsUnderReplicated: count } = database;
  if (count > 0) {
    const text = `${counted(count, 'shard')} with fewer than ${world.spec.replication} live replicas`;
    problems.push({ reason: 'UnderReplicated', text });
  }
  return problems;
}
