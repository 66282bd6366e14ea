// Computes the plan for a cluster from a `World`. The function is pure: it uses no clock,
// randomness or I/O.
//
// plan.long.test.ts checks these invariants on random worlds: a plan has at most one disruptive
// action; no volume that fits the resource is deleted while its store is up; a cluster in its
// desired state gets an empty plan.

import type { ClusterStatus } from '../cluster/custom-resource.ts';
import type { KubeObject } from '../kube/objects.ts';
import {
  type Action,
  isDisruptive,
  type RetentionAction,
  type TlsAction,
} from '../model/actions.ts';
import { mustUnprotect } from '../model/tls-mode.ts';
import { needsOfflineUpgrade } from '../model/version-floor.ts';
import { clusterIdOf, conditionOf, databaseOf, hasConflicts, type World } from '../model/world.ts';
import { annotateClaims } from '../policies/annotate-claims.ts';
import { deleteClaims } from '../policies/delete-claims.ts';
import { fitClaims } from '../policies/fit-claims.ts';
import { moveVolumes, withTemporarySpec } from '../policies/move-volumes.ts';
import { firstActive, type Move, type Policy } from '../policies/policy.ts';
import { recreateClaims } from '../policies/recreate-claims.ts';
import { recreateStuckPods } from '../policies/recreate-stuck-pods.ts';
import { replaceMembers } from '../policies/replace-members.ts';
import { replaceStores } from '../policies/replace-stores.ts';
import { retainClaims } from '../policies/retain-claims.ts';
import { rollOutData, rollOutProphet } from '../policies/rollout.ts';
import { scaleIn } from '../policies/scale-in.ts';
import { scaleMembers } from '../policies/scale-members.ts';
import { recordEvictions, unblockDrain } from '../policies/unblock-drain.ts';
import { statusOf } from '../status/status.ts';
import { objectChanges } from './object-changes.ts';
import { tlsActions } from './tls-changes.ts';

export interface Plan {
  readonly retention: readonly RetentionAction[];
  /** The objects that are missing or outdated, in the order to apply them. */
  readonly apply: readonly KubeObject[];
  readonly tls: readonly TlsAction[];
  readonly actions: readonly Action[];
  readonly status: ClusterStatus;
  readonly requeueAfterMs: number;
}

/**
 * In priority order: repair, then scaling, then upgrades, because each relies on the one before.
 * Prophet comes first, because data pods get a new template only after Prophet's pods.
 */
const POLICIES: readonly Policy[] = [
  replaceMembers,
  scaleMembers,
  rollOutProphet,
  replaceStores,
  scaleIn,
  moveVolumes,
  rollOutData,
];

/** Prophet has no watch API, so the operator polls it, more often while the cluster is changing. */
const REQUEUE_BUSY_MS = 2_000;
const REQUEUE_IDLE_MS = 15_000;

export function plan(observed: World): Plan {
  const world = withVersionPause(withTemporarySpec(observed));
  const { isPaused, isSuspended } = world.spec;
  const clusterId = clusterIdOf(world);
  const isFrozen = isPaused || hasConflicts(world);
  const isRunning = !isFrozen && !isSuspended;
  const { apply, isApplied } = isPaused ? { apply: [], isApplied: true } : objectChanges(world);
  const { actions: retained, volumesDeletedWithCluster } = retainClaims(world, { isFrozen });
  const records = isFrozen ? [] : [...annotateClaims(world), ...recordEvictions(world)];
  const retention = [...retained, ...records];
  const move = isRunning ? firstMove(world) : undefined;
  const actions = [
    ...(isFrozen ? [] : fitClaims(world, clusterId)),
    ...(isRunning
      ? [...deleteClaims(world), ...recreateClaims(world), ...recreateStuckPods(world)]
      : []),
    ...(isRunning && mustUnprotect(world) ? [{ type: 'unprotect' } as const] : []),
    ...(move?.actions ?? []),
    ...(isRunning ? unblockDrain(world) : []),
  ];
  const tls = tlsActions(world);
  const planned = { clusterId, move, isApplied, hasTlsActions: tls.length > 0 };
  const status = { ...statusOf(world, planned), volumesDeletedWithCluster };
  const steps = retention.length + apply.length + tls.length + actions.length;
  const isIdle = steps === 0 && conditionOf({ status }, 'Ready')?.status === 'True';
  return {
    retention,
    apply,
    tls: isFrozen ? [] : tls,
    actions: [
      ...actions.filter((action) => !isDisruptive(action)),
      ...actions.filter(isDisruptive).slice(0, 1),
    ],
    status,
    requeueAfterMs: isIdle ? REQUEUE_IDLE_MS : REQUEUE_BUSY_MS,
  };
}

function withVersionPause(world: World): World {
  return needsOfflineUpgrade(world) ? { ...world, spec: { ...world.spec, isPaused: true } } : world;
}

function firstMove(world: World): Move | undefined {
  // Before the bootstrap there is nothing to repair or move, but a template may need correcting.
  const isNew = databaseOf(world)?.isBootstrapped === false;
  const policies = isNew ? [rollOutProphet, rollOutData] : POLICIES;
  return firstActive(policies.flatMap((policy) => policy(world) ?? []));
}
