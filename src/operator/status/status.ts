// Computes the status of a cluster from the observed state. Timestamps, and values that cannot be
// observed at the moment, carry over from the previous status. No field changes with time alone, so
// a stable cluster causes no writes.

import { formatTime } from '../../lib/kernel/clock.ts';
import type {
  ClusterStatus,
  Component,
  ComponentStatus,
  MemberStatus,
  Operation,
  StoreStatus,
} from '../cluster/custom-resource.ts';
import { CLIENT_PORT, PEER_PORT, peerServiceName, selectorOf } from '../cluster/names.ts';
import { memberStatusOf } from '../model/member-loss.ts';
import { activeTlsOf } from '../model/tls-mode.ts';
import { clusterVersionOf } from '../model/version-floor.ts';
import {
  databaseOf,
  isOutdated,
  isReady,
  newestRevision,
  podsOf,
  setOf,
  trustedDatabaseOf,
  type World,
} from '../model/world.ts';
import { nodeIn } from '../objects/data-location.ts';
import { tagOf } from '../objects/pod-template.ts';
import type { Move } from '../policies/policy.ts';
import { leavingPod } from '../policies/scale-in.ts';
import { conditionsOf } from './conditions.ts';
import { tlsStatusOf } from './tls-status.ts';

/** The number of removed stores that the status still lists. */
const REMOVED_LISTED_MAX = 10;

export interface Planned {
  readonly clusterId: string;
  readonly move: Move | undefined;
  /** All objects match the desired state. */
  readonly isApplied: boolean;
  readonly hasTlsActions: boolean;
}

export function statusOf(world: World, planned: Planned): ClusterStatus {
  const { cluster, spec } = world;
  const { name, namespace = 'default', generation = 0 } = cluster.metadata;
  const version = runningVersion(world);
  const clusterVersion = clusterVersionOf(world);
  const quotas = quotasOf(world);
  const operation = operationOf(world, planned.move);
  const leaving = leavingPod(world, planned.move);
  // `status.tls` makes the operator look for TLS objects, so it stays until they are deleted.
  const tls = planned.hasTlsActions ? world.tls : activeTlsOf(world);
  const selector = Object.entries(selectorOf(cluster, 'data')).map((pair) => pair.join('='));
  const status = {
    observedGeneration: generation,
    clusterID: planned.clusterId,
    ...(version === undefined ? {} : { version }),
    ...(clusterVersion === undefined ? {} : { clusterVersion }),
    selector: selector.join(','),
    endpoints: {
      client: `${name}.${namespace}.svc:${CLIENT_PORT}`,
      prophet: `${peerServiceName(cluster)}.${namespace}.svc:${PEER_PORT}`,
    },
    prophet: {
      ...componentStatus(world, 'prophet'),
      leader: databaseOf(world)?.leader ?? cluster.status?.prophet?.leader ?? '',
      members: memberStatuses(world),
    },
    data: componentStatus(world, 'data'),
    stores: storeStatuses(world),
    ...(quotas && { quotas }),
    ...(operation === undefined ? {} : { operation }),
    ...(leaving === undefined ? {} : { leavingPod: leaving }),
    ...(tls && { tls: tlsStatusOf({ ...world, tls }) }),
    conditions: conditionsOf(world, planned),
  };
  return spec.isPaused ? { ...cluster.status, ...status } : status;
}

/** The version that all pods run. It stays the old one until an upgrade reaches the last pod. */
function runningVersion(world: World): string | undefined {
  const { cluster, pods } = world;
  if (databaseOf(world)?.isBootstrapped !== true) return cluster.status?.version;
  const versions = new Set(
    pods.map((pod) => (isReady(pod) ? tagOf(nodeIn(pod.spec)?.image) : undefined)),
  );
  const [version] = versions;
  return versions.size === 1 && version !== undefined ? version : cluster.status?.version;
}

function quotasOf(world: World): ClusterStatus['quotas'] {
  const database = trustedDatabaseOf(world);
  const isKnown = database !== undefined && !database.isAwaitingReports;
  return isKnown ? database.quotas : world.cluster.status?.quotas;
}

function memberStatuses(world: World): readonly MemberStatus[] {
  const database = trustedDatabaseOf(world);
  if (database === undefined) return world.cluster.status?.prophet?.members ?? [];
  const now = formatTime(world.now);
  return database.members.map((member) => {
    const { id, name: pod, state, isUp } = member;
    const known = memberStatusOf(world, member);
    const since = known?.state === state ? known.since : now;
    const down = isUp === false ? { downSince: known?.downSince ?? now } : {};
    return { id: String(id), pod, state, since, ...down };
  });
}

function componentStatus(world: World, component: Component): ComponentStatus {
  const set = setOf(world, component);
  const pods = podsOf(world, component);
  const hasRevision = newestRevision(set) !== undefined;
  return {
    replicas: pods.length,
    readyReplicas: pods.filter(isReady).length,
    updatedReplicas: hasRevision ? pods.filter((pod) => !isOutdated(pod, set)).length : 0,
  };
}

/** Keeps the old entries without a bootstrapped Prophet, to preserve each store's downtime. */
function storeStatuses(world: World): readonly StoreStatus[] {
  const before = world.cluster.status?.stores ?? [];
  const database = databaseOf(world);
  if (database?.isBootstrapped !== true) return before;
  const present = database.stores.filter(({ state }) => state !== 'Removed');
  const removed = database.stores.filter(({ state }) => state === 'Removed');
  return [...present, ...removed.slice(-REMOVED_LISTED_MAX)]
    .sort((a, b) => a.id - b.id)
    .map(({ id, name: pod, state }) => {
      const known = before.find((line) => line.id === String(id));
      const since = known?.state === state ? known.since : formatTime(world.now);
      return { id: String(id), pod, state, since };
    });
}

function operationOf({ cluster, now }: World, move: Move | undefined): Operation | undefined {
  if (move === undefined) return undefined;
  const { operation: before } = cluster.status ?? {};
  const isSame = before?.type === move.operation.type && before.pod === move.operation.pod;
  return { ...move.operation, startedAt: isSame ? before.startedAt : formatTime(now) };
}
