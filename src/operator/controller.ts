// Reconciles one cluster: observes it, plans, writes the status and executes the plan. The
// controller is level-triggered: a watch event only requests a reconcile, and the next reconcile
// finds any unfinished work. The work queue runs at most one reconcile per cluster at a time.

import type { Clock } from '../kernel/clock.ts';
import { type ClusterStatus, type MatrixKVCluster, readSpec } from './cluster/custom-resource.ts';
import { Executor, type ExecutorOptions } from './execute/executor.ts';
import { ObjectWriter } from './execute/object-writer.ts';
import type { ObjectKey } from './kube/kube-client.ts';
import { formatKey, keyOf } from './kube/object-key.ts';
import { clusterIdOf, type World } from './model/world.ts';
import { checkReservedOptions } from './objects/reserved-options.ts';
import {
  type ClusterObjects,
  liveSource,
  nodeAddresses,
  type ObjectSource,
  readObjects,
} from './observe/cluster-objects.ts';
import { withConflicts } from './observe/conflicts.ts';
import { readVolumes } from './observe/persistent-volumes.ts';
import { plan } from './plan/plan.ts';
import { retainClaims } from './policies/retain-claims.ts';
import { invalidSpecStatus } from './status/conditions.ts';
import { writeStatus } from './status/status-writer.ts';

export interface ControllerOptions extends Omit<ExecutorOptions, 'readLive' | 'writer'> {
  readonly clock: Clock;
  readonly caches: ObjectSource;
  readonly imageRepository: string;
  readonly mayReadNodes: boolean;
  readonly platformAssignsUserIds: boolean;
}

/** The result of a reconcile. */
export interface ReconcileResult {
  /** Undefined if the cluster was deleted. */
  readonly status: ClusterStatus | undefined;
  /** Undefined if the cluster needs no reconcile until its resource changes. */
  readonly requeueAfterMs: number | undefined;
}

const RETRY_MS = 2_000;

export class Controller {
  readonly #options: ControllerOptions;
  readonly #writer: ObjectWriter;
  readonly #executor: Executor;
  /**
   * The errors of each cluster's last reconcile, for its status. They need not survive a restart,
   * because the operator retries the actions.
   */
  readonly #obstacles = new Map<string, string>();

  constructor(options: ControllerOptions) {
    this.#options = options;
    this.#writer = new ObjectWriter(options.kube);
    this.#executor = new Executor({
      ...options,
      writer: this.#writer,
      readLive: async (cluster) => {
        const objects = await this.#read(liveSource(options.kube), keyOf(cluster));
        return objects && this.#observe(objects);
      },
    });
  }

  async reconcile(key: ObjectKey): Promise<ReconcileResult> {
    const id = formatKey(key);
    const cached = await this.#read(this.#options.caches, key);
    const objects =
      cached !== undefined && mayClearDeletionFlag(cached)
        ? await this.#read(liveSource(this.#options.kube), key)
        : cached;
    if (objects === undefined) {
      this.#obstacles.delete(id);
      this.#executor.forget(id);
      this.#writer.forget(id);
      return { status: undefined, requeueAfterMs: undefined };
    }
    const { cluster } = objects;
    const specError = describeInvalid(cluster);
    if (specError !== '') return this.#reconcileInvalid(objects, specError);
    const world = await this.#observe(objects);
    const planned = plan(world);
    // The status comes first: it must record the cluster id before a pod uses it, and
    // `volumesDeletedWithCluster` before a PVC gets an owner.
    await writeStatus(cluster, planned.status, this.#options);
    const obstacles = await this.#executor.execute(planned, world);
    this.#obstacles.set(id, summarize(obstacles));
    return { status: planned.status, requeueAfterMs: planned.requeueAfterMs };
  }

  async #reconcileInvalid(objects: ClusterObjects, specError: string): Promise<ReconcileResult> {
    const { cluster } = objects;
    const { actions, volumesDeletedWithCluster } = retainClaims(objects, { isFrozen: true });
    const invalid = invalidSpecStatus(cluster, specError, this.#options.clock.wallNow());
    const status = { ...invalid, volumesDeletedWithCluster };
    await writeStatus(cluster, status, this.#options);
    await this.#executor.retain(actions, cluster);
    return { status, requeueAfterMs: actions.length > 0 ? RETRY_MS : undefined };
  }

  #read(source: ObjectSource, key: ObjectKey): Promise<ClusterObjects | undefined> {
    const { mayReadNodes } = this.#options;
    return readObjects(source, key, { mayReadNodes });
  }

  async #observe(objects: ClusterObjects): Promise<World> {
    const { database, imageRepository, clock, kube, mayReadNodes } = this.#options;
    const id = formatKey(keyOf(objects.cluster));
    const spec = readSpec(objects.cluster);
    const world: World = {
      ...objects,
      spec,
      volumes: mayReadNodes ? await readVolumes(kube, objects) : undefined,
      database: await database.view(nodeAddresses(objects), clusterIdOf({ ...objects, spec })),
      imageRepository,
      platformAssignsUserIds: this.#options.platformAssignsUserIds,
      conflicts: [],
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

/** Returns why a spec that passed schema validation is invalid, or '' if it is valid. */
function describeInvalid(cluster: MatrixKVCluster): string {
  try {
    return checkReservedOptions(readSpec(cluster));
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

/** Shows only the first error, because the PVCs of a StatefulSet usually all fail the same way. */
function summarize([first, ...others]: readonly string[]): string {
  if (first === undefined) return '';
  return others.length === 0 ? first : `${first} (and ${others.length} more)`;
}
