// Scales in the data pods. Prophet first drains the store of the pod with the highest ordinal, and
// the pod is deleted once that store is removed. Raising the replica count before then cancels the
// drain.

import { LABELS, ordinalOf, podName, setName } from '../cluster/names.ts';
import { misplacedPods } from '../model/misplaced-data.ts';
import { databaseOf, isReady, setOf, storeOn, type World } from '../model/world.ts';
import type { Move } from './policy.ts';

/** The current target number of data pods, which lags behind the spec during a scale-in. */
export function dataReplicasNow(world: World): number {
  const { replicas: wanted } = world.spec.data;
  const current = currentReplicas(world);
  if (current <= wanted) return wanted;
  return isDrained(world, podNamed(world, current - 1)) ? current - 1 : current;
}

export function scaleIn(world: World): Move | undefined {
  const { replicas: wanted } = world.spec.data;
  const current = currentReplicas(world);
  if (current <= wanted) return cancelDrain(world) ?? drainOrphan(world, current);
  const pod = podNamed(world, current - 1);
  const store = storeOn(world, pod);
  const operation = { type: 'ScaleIn', pod, step: 'Draining' } as const;
  const move = { operation, actions: [], waitsFor: '' };
  if (databaseOf(world) === undefined) return { ...move, waitsFor: 'Prophet does not respond' };
  if (store === undefined || isDrained(world, pod)) return move;
  if (store.state === 'Draining') return { ...move, waitsFor: store.blockedBy };
  return { ...move, actions: [{ type: 'drain', storeId: store.id, pod }] };
}

/**
 * The pod that the operator is draining. It is recorded so that the operator never cancels a drain
 * that an administrator started.
 */
export function leavingPod(world: World, move: Move | undefined): string | undefined {
  const drain = move?.actions.find((action) => action.type === 'drain');
  if (drain !== undefined && move?.operation.type === 'MoveVolume') return drain.pod;
  const current = currentReplicas(world);
  if (current > world.spec.data.replicas) return podNamed(world, current - 1);
  const before = world.cluster.status?.leavingPod;
  const isStill = before !== undefined && storeOn(world, before)?.state === 'Draining';
  return isStill || databaseOf(world) === undefined ? before : undefined;
}

function cancelDrain(world: World): Move | undefined {
  const pod = world.cluster.status?.leavingPod;
  const store = pod === undefined ? undefined : storeOn(world, pod);
  if (pod === undefined || store?.state !== 'Draining') return undefined;
  const isMoving = misplacedPods(world, 'data').some((one) => one.pod.metadata.name === pod);
  if (ordinalOf(pod) >= world.spec.data.replicas || (isMoving && world.spec.failover.isAutomatic))
    return undefined;
  return {
    operation: { type: 'ScaleIn', pod, step: 'TakingBack' },
    waitsFor: '',
    actions: [{ type: 'cancel-drain', storeId: store.id, pod }],
  };
}

/**
 * Drains the store of a pod that was scaled in while it was joining. That store would stay down
 * permanently and block every upgrade.
 */
function drainOrphan(world: World, current: number): Move | undefined {
  const prefix = `${setName(world.cluster, 'data')}-`;
  const orphan = databaseOf(world)?.stores.find(
    ({ name, state }) =>
      state === 'Down' &&
      name.startsWith(prefix) &&
      ordinalOf(name) >= current &&
      !world.pods.some(({ metadata }) => metadata.name === name),
  );
  if (orphan === undefined || current === 0) return undefined;
  const { id: storeId, name: pod } = orphan;
  return {
    operation: { type: 'ScaleIn', pod, step: 'Draining' },
    waitsFor: '',
    actions: [{ type: 'drain', storeId, pod }],
  };
}

/**
 * A cluster that is suspended, or recreated over retained PVCs, has one store per PVC. If the
 * replica count was lowered in the meantime, the surplus stores must still be drained.
 */
function currentReplicas(world: World): number {
  const replicas = setOf(world, 'data')?.spec?.replicas ?? 0;
  if (replicas > 0) return replicas;
  const ordinals = world.claims
    .filter(({ metadata }) => metadata.labels?.[LABELS.component] === 'data')
    .map(({ metadata }) => ordinalOf(metadata.name));
  return Math.max(-1, ...ordinals) + 1;
}

/** Whether the store is removed, or the pod never had one and so can be deleted at once. */
function isDrained(world: World, name: string): boolean {
  // A Prophet that has lost its state also lists no stores.
  if (databaseOf(world)?.isBootstrapped !== true) return false;
  const store = storeOn(world, name);
  if (store !== undefined) return store.state === 'Removed';
  const pod = world.pods.find(({ metadata }) => metadata.name === name);
  return pod === undefined || !isReady(pod);
}

function podNamed({ cluster }: World, ordinal: number): string {
  return podName(cluster, { component: 'data', ordinal });
}
