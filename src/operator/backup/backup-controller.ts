// Reconciles one MatrixKVBackup or MatrixKVRestore.

import type { Admissions } from '../execute/object-writer.ts';
import { applyStatus, deleteObject, hasStatus, writeObject } from '../execute/object-writer.ts';
import { KINDS, type Kind, type KubeClient, type ObjectKey } from '../kube/kube-client.ts';
import { keyOf } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';
import { kindOf } from '../kube/resource-paths.ts';
import type { EventRecorder } from '../runtime/event-recorder.ts';
import type { Finding } from '../status/finding.ts';
import { eventsOf } from './backup-events.ts';
import type { BackupPlan, BackupWorld, ObjectPatch } from './backup-world.ts';
import { isWorkloadOf } from './names.ts';
import { observeResource, type Sources } from './observe-resource.ts';
import { planBackup } from './plan-backup.ts';
import { planContinuous } from './plan-continuous.ts';
import { planRestore } from './plan-restore.ts';
import { rejectionOf } from './rejection.ts';
import { isContinuous, isPooled, type Resource } from './resources.ts';
import { tieOf } from './saved-tenant.ts';
import { withVerification } from './verification/plan-verification.ts';

export interface BackupControllerOptions extends Sources {
  readonly admissions: Admissions;
  /** Whether the shared pod of a backup runs. Undefined until its pool has seen the spec. */
  readonly poolProcessOf: (backup: Resource) => Finding | undefined;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly platformAssignsUserIds: boolean;
}

/** Returns undefined if the resource was deleted. Garbage collection then removes its objects. */
export async function reconcileResource(
  { kind, key }: { readonly kind: Kind; readonly key: ObjectKey },
  options: BackupControllerOptions,
): Promise<BackupPlan | undefined> {
  const { kube, admissions, clock, imageRepository, platformAssignsUserIds } = options;
  // They tell when the moment of a restore was set.
  const withManagedFields = kind === KINDS.restore;
  const resource: Resource | undefined = await kube.get(kind, key, { withManagedFields });
  if (resource === undefined || resource.metadata.deletionTimestamp !== undefined) return undefined;
  const poolProcess = options.poolProcessOf(resource);
  // The pool requeues the resource.
  if (isPooled(resource) && poolProcess === undefined) {
    return { status: resource.status ?? {}, requeueAfterMs: undefined };
  }
  const plan = kind === KINDS.backup ? planAnyBackup : planRestore;
  let world: BackupWorld = {
    resource,
    cluster: undefined,
    workload: undefined,
    jobs: [],
    pods: [],
    accountPullSecrets: [],
    poolProcess,
    obstacle: '',
    imageRepository,
    platformAssignsUserIds,
    now: clock.wallNow(),
  };
  let planned: BackupPlan;
  try {
    world = { ...world, ...(await observeResource(resource, options)) };
    const annotations = tieOf(resource, world.keyspaceResource);
    if (annotations !== undefined) {
      const tied = await applyPatch(kube, { object: resource, metadata: { annotations } });
      world = { ...world, resource: tied };
    }
    planned = plan(world);
    const conflictOf = (live: KubeObject): string =>
      isWorkloadOf(live, resource) ? '' : `${live.kind} ${live.metadata.name} is foreign`;
    if (planned.suspension !== undefined) await applyPatch(kube, planned.suspension);
    if (planned.write !== undefined)
      await writeObject(planned.write, { kube, conflictOf, admissions });
    for (const patch of planned.patches ?? []) await applyPatch(kube, patch);
    for (const object of planned.deletions ?? []) await deleteObject(kube, object);
    const job = planned.verification;
    const obstacle = job && (await kube.create(job).then(() => undefined, rejectionOf));
    if (obstacle && world.verification) {
      planned = plan({ ...world, verification: { ...world.verification, obstacle } });
    }
  } catch (error) {
    planned = plan({ ...world, obstacle: rejectionOf(error) });
  }
  await writeStatus(world.resource, { ...options, status: planned.status });
  return planned;
}

function planAnyBackup(world: BackupWorld): BackupPlan {
  const plan = isContinuous(world.resource) ? planContinuous : planBackup;
  return withVerification(plan(world), world);
}

function applyPatch(kube: KubeClient, { object, ...patch }: ObjectPatch): Promise<KubeObject> {
  const metadata = { ...patch.metadata, resourceVersion: object.metadata.resourceVersion };
  return kube.patch(kindOf(object), keyOf(object), { ...patch, metadata });
}

async function writeStatus(
  resource: Resource,
  { status, kube, events }: BackupControllerOptions & Pick<BackupPlan, 'status'>,
): Promise<void> {
  if (hasStatus(resource, status)) return;
  await applyStatus(kube, resource, status);
  for (const event of eventsOf(resource, status)) events.record(event);
}
