// Runs the watches and the work queue of keyspaces. They are separate from those of clusters, so
// that no trouble here delays the repair of a cluster.

import { KEYSPACE_USAGE } from '../../lib/api/admin/activity.ts';
import { listOf } from '../../lib/kernel/json-shape.ts';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import type { ClusterCondition } from '../cluster/custom-resource.ts';
import { LABELS } from '../cluster/names.ts';
import { clusterKeyOf } from '../cluster/spec-fields.ts';
import type { DatabaseClient } from '../database/database-client.ts';
import type { NodeEndpoint } from '../database/database-view.ts';
import { KINDS, type ObjectKey } from '../kube/kube-client.ts';
import { formatKey, keyOf, parseKey } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';
import { conditionOf } from '../model/world.ts';
import { OptionalWatches, type OptionalWatchesOptions } from '../observe/optional-watches.ts';
import { WorkQueue } from '../runtime/work-queue.ts';
import { needsReconcile } from './backed-up.ts';
import { type ClusterChange, concernsKeyspaces } from './cluster-changes.ts';
import { type KeyspaceControllerOptions, reconcileKeyspace } from './keyspace-controller.ts';
import { hasOnlyNewDetails } from './keyspace-status.ts';
import { KeyspaceSurveys } from './keyspace-surveys.ts';
import { KeyspaceSweeper } from './keyspace-sweeper.ts';
import { ALL_KEYSPACES, type MatrixKVKeyspace } from './resource.ts';
import { ResourceLocks } from './resource-locks.ts';
import { storedNameOf } from './stored-name.ts';

export type KeyspaceOperatorOptions = Omit<
  KeyspaceControllerOptions,
  'kube' | 'admissions' | 'surveys'
> &
  OptionalWatchesOptions;

const STATS = { path: '/v1/stats', shape: { keyspaces: listOf(KEYSPACE_USAGE) } };

export class KeyspaceOperator {
  readonly #database: DatabaseClient;
  readonly #backedUpOf: KeyspaceOperatorOptions['backedUpOf'];
  readonly #queue: WorkQueue;
  readonly #surveys: KeyspaceSurveys;
  readonly #sweeper: KeyspaceSweeper;
  readonly #watches: OptionalWatches;

  constructor(options: KeyspaceOperatorOptions) {
    this.#database = options.database;
    this.#backedUpOf = options.backedUpOf;
    const { api: kube, namespaces } = options;
    const isWatched = ({ namespace = '' }: ObjectKey): boolean =>
      namespaces.length === 0 || namespaces.includes(namespace);
    const readCluster: typeof options.readCluster = async (key) =>
      isWatched(key) ? await options.readCluster(key) : undefined;
    this.#surveys = new KeyspaceSurveys(options);
    const common = { ...options, kube, readCluster, surveys: this.#surveys, admissions: new Map() };
    const locks = new ResourceLocks();
    this.#sweeper = new KeyspaceSweeper({
      ...common,
      locks,
      resourcesOf: (cluster) => this.#watches.resourcesOf(KINDS.keyspace, cluster),
    });
    this.#queue = new WorkQueue({
      ...options,
      // This queue exports no metrics, because the queue metrics describe only clusters.
      observer: { log: options.observer.log, metrics: NOOP_OBSERVER.metrics },
      work: async (key) => {
        const delayMs = await locks.run(parseKey(key), () =>
          reconcileKeyspace(parseKey(key), common),
        );
        if (delayMs !== undefined) this.#queue.addAfter(key, delayMs);
      },
    });
    this.#watches = new OptionalWatches(options, {
      warning: 'Keyspaces need a newer CRD or more permissions; clusters are not affected',
    });
  }

  /** Only the leader may call this. It reconciles every resource that exists or appears. */
  start(): void {
    this.#watches.watch({ kind: KINDS.keyspace }, (resource, change, previous) => {
      this.#sweeper.resourceChanged(resource);
      if (change === 'gone' || !hasOnlyNewDetails(resource, previous)) this.#add(keyOf(resource));
    });
    // A keyspace that is restored opens released, and rejects its logins until the next reconcile.
    this.#watches.watch({ kind: KINDS.restore }, (restore, _change, previous) => {
      const [before, after] = [previous, restore].map(completionOf);
      if (previous && before !== after) this.#addAll(clusterKeyOf(restore));
    });
    this.#watches.watch({ kind: KINDS.service, labelSelector: ALL_KEYSPACES }, ({ metadata }) => {
      const name = metadata.labels?.[LABELS.instance];
      if (name) this.#add({ namespace: metadata.namespace, name });
    });
  }

  clusterChanged(change: ClusterChange): void {
    if (change.previous === undefined) {
      this.#sweeper.forget(keyOf(change.cluster));
      this.#surveys.forget(keyOf(change.cluster));
    }
    if (concernsKeyspaces(change)) this.#addAll(keyOf(change.cluster));
  }

  /** Requeues the cluster's keyspaces, or the named one, if their status has become outdated. */
  backupsChanged(cluster: ObjectKey, keyspace?: string): void {
    for (const resource of this.#watches.resourcesOf(KINDS.keyspace, cluster)) {
      if (keyspace !== undefined && keyspace !== storedNameOf(resource)) continue;
      if (needsReconcile(resource, this.#backedUpOf(resource))) this.#add(keyOf(resource));
    }
  }

  /** Runs the cluster-wide keyspace checks through a node that has just responded. */
  checkCluster(cluster: ObjectKey, node: NodeEndpoint): void {
    void this.#check(cluster, node);
    this.backupsChanged(cluster);
  }

  async close(): Promise<void> {
    await Promise.all([this.#queue.close(), this.#sweeper.close(), this.#watches.close()]);
  }

  /** Sweeps the cluster, and requeues the resources whose status is outdated. Never rejects. */
  async #check(key: ObjectKey, node: NodeEndpoint): Promise<void> {
    // The cluster's next reconcile tries again, and reports a node that does not respond.
    const stats = await this.#database.get(node, STATS).catch(() => undefined);
    if (stats === undefined) return;
    const keyspaces = stats.keyspaces.map(({ name }) => name);
    void this.#sweeper.sweep({ key, node, keyspaces });
    const resources = (): readonly MatrixKVKeyspace[] =>
      this.#watches.resourcesOf(KINDS.keyspace, key);
    if (resources().length === 0) return;
    if (!(await this.#surveys.refresh(key, { node, usage: stats.keyspaces }))) return;
    for (const resource of resources()) {
      if (this.#surveys.contradicts(resource)) this.#add(keyOf(resource));
    }
  }

  #addAll(cluster: ObjectKey): void {
    for (const one of this.#watches.resourcesOf(KINDS.keyspace, cluster)) this.#add(keyOf(one));
  }

  #add(key: ObjectKey): void {
    this.#queue.add(formatKey(key));
  }
}

function completionOf(
  restore:
    | (KubeObject & { readonly status?: { readonly conditions?: readonly ClusterCondition[] } })
    | undefined,
): string | undefined {
  return restore && conditionOf(restore, 'Complete')?.status;
}
