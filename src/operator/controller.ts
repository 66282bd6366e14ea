// Reconciles one cluster: observes it, plans, writes the status and executes the plan. The
// controller is level-triggered: a watch event only requests a reconcile, and the next reconcile
// finds any unfinished work. The work queue runs at most one reconcile per cluster at a time.

import { messageOf } from '../lib/kernel/error-text.ts';
import { type ClusterStatus, readSpec } from './cluster/custom-resource.ts';
import type { NodeEndpoint } from './database/database-view.ts';
import { Executor, type ExecutorOptions } from './execute/executor.ts';
import { ObjectWriter } from './execute/object-writer.ts';
import { writeStatus } from './execute/status-writer.ts';
import { KINDS, type ObjectKey } from './kube/kube-client.ts';
import { formatKey, keyOf } from './kube/object-key.ts';
import { describeOffVolume } from './model/misplaced-data.ts';
import { specInEffect } from './model/unstated-tls.ts';
import { type ClusterObjects, clusterIdOf, trustedDatabaseOf, type World } from './model/world.ts';
import { checkReservedOptions } from './objects/reserved-options.ts';
import { liveSource, type ObjectSource, readObjects } from './observe/cluster-objects.ts';
import { withConflicts } from './observe/conflicts.ts';
import { readVolumes } from './observe/persistent-volumes.ts';
import { RestoreObserver } from './observe/restore-observer.ts';
import { readStorageClasses } from './observe/storage-classes.ts';
import { TlsForbiddenError } from './observe/tls-objects.ts';
import { TlsObserver, type TlsObserverOptions } from './observe/tls-observer.ts';
import { type Plan, plan } from './plan/plan.ts';
import { checkTemplates, checkTemplateTypes } from './plan/template-checks.ts';
import { retainClaims } from './policies/retain-claims.ts';
import { invalidSpecStatus } from './status/conditions.ts';

export interface ControllerOptions
  extends Omit<ExecutorOptions, 'readLive' | 'writer'>,
    TlsObserverOptions {
  readonly caches: ObjectSource;
  readonly imageRepository: string;
  readonly mayReadNodes: boolean;
  readonly platformAssignsUserIds: boolean;
}

export interface ReconcileResult {
  /** Undefined if the cluster was deleted. */
  readonly status: ClusterStatus | undefined;
  /** Undefined if the cluster needs no reconcile until its resource changes. */
  readonly requeueAfterMs: number | undefined;
  /** A node of the cluster that has just responded. */
  readonly node?: NodeEndpoint | undefined;
}

const RETRY_MS = 2_000;
/** No watch reports that the operator was granted a permission. */
const FORBIDDEN_RETRY_MS = 15_000;

export class Controller {
  readonly #options: ControllerOptions;
  readonly #writer: ObjectWriter;
  readonly #executor: Executor;
  readonly #tls: TlsObserver;
  readonly #restore: RestoreObserver;
  /**
   * The errors of each cluster's last reconcile, for its status. They need not survive a restart,
   * because the operator retries the actions.
   */
  readonly #obstacles = new Map<string, string>();

  constructor(options: ControllerOptions) {
    this.#options = options;
    this.#writer = new ObjectWriter(options);
    this.#tls = new TlsObserver(options);
    this.#restore = new RestoreObserver(options.database);
    this.#executor = new Executor({
      ...options,
      writer: this.#writer,
      readLive: async (cluster) => {
        const objects = await readObjects(liveSource(options.kube), keyOf(cluster), options);
        return objects && this.#observe(objects);
      },
    });
  }

  /** Reads the caches, but starts again from live objects if stale data could cause harm. */
  async reconcile(key: ObjectKey, { isLive = false } = {}): Promise<ReconcileResult> {
    const { kube, caches } = this.#options;
    const id = formatKey(key);
    const objects = await readObjects(isLive ? liveSource(kube) : caches, key, this.#options);
    if (objects === undefined) {
      this.#obstacles.delete(id);
      this.#executor.forget(id);
      this.#writer.forget(id);
      this.#restore.forget(id);
      return { status: undefined, requeueAfterMs: undefined };
    }
    if (!isLive && mayClearDeletionFlag(objects)) return this.reconcile(key, { isLive: true });
    const { cluster } = objects;
    const specError = describeInvalid(objects);
    if (specError !== '') return this.#reconcileInvalid(objects, specError);
    const world = await this.#observe(objects).catch(keepForbidden);
    if (world instanceof TlsForbiddenError) {
      const result = await this.#reconcileInvalid(objects, world.message);
      return { ...result, requeueAfterMs: result.requeueAfterMs ?? FORBIDDEN_RETRY_MS };
    }
    const templateError = checkTemplates(world);
    if (templateError !== '') return this.#reconcileInvalid(objects, templateError);
    const planned = plan(world);
    if (!isLive && mayChangeTlsMode(world, planned)) return this.reconcile(key, { isLive: true });
    // The status comes first: it must record the cluster id before a pod uses it, and
    // `volumesDeletedWithCluster` before a PVC gets an owner.
    await writeStatus(cluster, planned.status, this.#options);
    const obstacles = await this.#executor.execute(planned, world);
    this.#obstacles.set(id, summarize(obstacles));
    const { status, requeueAfterMs } = planned;
    return { status, requeueAfterMs, node: trustedDatabaseOf(world)?.source };
  }

  /** Observes a cluster for its keyspaces. Undefined if it does not exist or is being deleted. */
  async observe(key: ObjectKey): Promise<World | undefined> {
    const objects = await readObjects(this.#options.caches, key, this.#options);
    return objects && this.#observe(objects);
  }

  async #reconcileInvalid(objects: ClusterObjects, specError: string): Promise<ReconcileResult> {
    const { cluster } = objects;
    const { actions, volumesDeletedWithCluster } = retainClaims(objects, { isFrozen: true });
    const message = [specError, describeOffVolume(objects)].filter(Boolean).join('; ');
    const invalid = invalidSpecStatus(cluster, message, this.#options.clock.wallNow());
    const status = { ...invalid, volumesDeletedWithCluster };
    await writeStatus(cluster, status, this.#options);
    await this.#executor.retain(actions, cluster);
    return { status, requeueAfterMs: actions.length > 0 ? RETRY_MS : undefined };
  }

  async #observe(objects: ClusterObjects): Promise<World> {
    const { database, imageRepository, clock, kube, mayReadNodes } = this.#options;
    const id = formatKey(keyOf(objects.cluster));
    const spec = specInEffect(objects);
    const { endpoints, ...observed } = await this.#tls.observe({ ...objects, spec });
    const contact = await database.view([...endpoints.values()], clusterIdOf({ ...objects, spec }));
    const world: World = {
      ...objects,
      ...observed,
      spec,
      volumes: mayReadNodes ? await readVolumes(kube, objects) : undefined,
      storageClasses: mayReadNodes
        ? await readStorageClasses(kube, { ...objects, spec })
        : undefined,
      ...contact,
      restore: await this.#restore.observe(id, contact.database),
      imageRepository,
      platformAssignsUserIds: this.#options.platformAssignsUserIds,
      admissions: this.#writer.admissionsOf(id),
      obstacle: this.#obstacles.get(id) ?? '',
      now: clock.wallNow(),
    };
    return withConflicts(world, kube);
  }
}

/**
 * Clearing `volumesDeletedWithCluster` permits the deletion of the cluster. The caches cannot
 * justify that, because they may not show an owner reference that was just added.
 */
function mayClearDeletionFlag(objects: ClusterObjects): boolean {
  return (
    objects.cluster.status?.volumesDeletedWithCluster === true &&
    !retainClaims(objects, { isFrozen: true }).volumesDeletedWithCluster
  );
}

/** A mode change needs live objects: the caches may lack a new pod with an incompatible mode. */
function mayChangeTlsMode({ tls }: World, { apply }: Plan): boolean {
  return tls !== undefined && apply.some(({ kind }) => kind === KINDS.statefulSet.kind);
}

function keepForbidden(error: unknown): TlsForbiddenError {
  if (error instanceof TlsForbiddenError) return error;
  throw error;
}

/** Returns why a spec that passed schema validation is invalid, or '' if it is valid. */
function describeInvalid(objects: ClusterObjects): string {
  try {
    const spec = readSpec(objects.cluster);
    return checkReservedOptions(spec) || checkTemplateTypes(spec);
  } catch (error) {
    return messageOf(error);
  }
}

/** Shows only the first error, because the PVCs of a StatefulSet usually all fail the same way. */
function summarize([first, ...others]: readonly string[]): string {
  if (first === undefined) return '';
  return others.length === 0 ? first : `${first} (and ${others.length} more)`;
}
