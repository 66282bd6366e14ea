// Runs the watches and the work queue of backups and restores. They are separate from those of
// clusters, so that no trouble here delays the repair of a cluster.

import { must } from '../../lib/kernel/assert.ts';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import { LABELS } from '../cluster/names.ts';
import { clusterKeyOf } from '../cluster/spec-fields.ts';
import type { Admissions } from '../execute/object-writer.ts';
import type { BackedUp } from '../keyspace/backed-up.ts';
import { firstOwnerOf, type MatrixKVKeyspace } from '../keyspace/resource.ts';
import { KINDS, type Kind, type ObjectKey } from '../kube/kube-client.ts';
import { formatKey, keyOf, parseKey } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';
import { UNAVAILABLE_WATCHES } from '../metrics.ts';
import { OptionalWatches, type OptionalWatchesOptions } from '../observe/optional-watches.ts';
import { WorkQueue } from '../runtime/work-queue.ts';
import type { StatusGauges } from '../status/status-gauges.ts';
import { type BackupControllerOptions, reconcileResource } from './backup-controller.ts';
import { backupGaugesOf } from './backup-gauges.ts';
import { ALL_WORKLOADS, POOL, RESOURCE_KINDS, VERIFICATION } from './names.ts';
import { isStarting, reconcilePools } from './pool/pool-controller.ts';
import { PoolMembers } from './pool/pool-members.ts';
import { keyspaceCoverageOf } from './reports/keyspace-coverage.ts';
import { Reports } from './reports/reports.ts';
import { isPooled, keyspaceNameOf, locationOf } from './resources.ts';

export interface BackupOperatorOptions
  extends Omit<
      BackupControllerOptions,
      'kube' | 'admissions' | 'reports' | 'cached' | 'poolProcessOf'
    >,
    OptionalWatchesOptions {
  readonly gauges: Pick<StatusGauges, 'replace'>;
  /** What covers the cluster's keyspaces, or only the named one, may have changed. */
  readonly onChange: (cluster: ObjectKey, keyspace: string | undefined) => void;
}

/** No watch reports what a pool has saved. */
const POOL_POLL_MS = 30_000;
const POOL_START_POLL_MS = 10_000;

export class BackupOperator {
  readonly #options: BackupOperatorOptions;
  readonly #admissions = new Map<string, Admissions>();
  readonly #members = new PoolMembers();
  readonly #reports: Reports;
  readonly #queue: WorkQueue;
  readonly #watches: OptionalWatches;

  constructor(options: BackupOperatorOptions) {
    this.#options = options;
    this.#reports = new Reports(options.clock);
    this.#queue = new WorkQueue({
      ...options,
      // This queue exports no metrics, because the queue metrics describe only clusters.
      observer: { log: options.observer.log, metrics: NOOP_OBSERVER.metrics },
      work: (item) => this.#reconcile(item),
    });
    this.#watches = new OptionalWatches(options, {
      warning:
        'Backups and restores need a newer CRD or more permissions; clusters are not affected',
      onCount: (unavailable) => options.observer.metrics.gauge(UNAVAILABLE_WATCHES, unavailable),
    });
  }

  /** Only the leader may call this. It reconciles every resource that exists or appears. */
  start(): void {
    this.#watches.watch({ kind: KINDS.restore }, (one) => this.#add(KINDS.restore, keyOf(one)));
    this.#watches.watch({ kind: KINDS.backup }, (backup, change, previous) => {
      const hasNewSpec =
        change === 'gone' ||
        backup.metadata.uid !== previous?.metadata.uid ||
        backup.metadata.generation !== previous?.metadata.generation ||
        firstOwnerOf(backup) !== (previous && firstOwnerOf(previous));
      this.#add(KINDS.backup, keyOf(backup));
      if (hasNewSpec) this.#addNeighbors(backup);
      this.#options.onChange(clusterKeyOf(backup), keyspaceNameOf(backup));
    });
    for (const kind of [KINDS.cronJob, KINDS.job, KINDS.pod]) {
      this.#watches.watch({ kind, labelSelector: ALL_WORKLOADS }, (one) => this.#addOwnerOf(one));
    }
  }

  /** Undefined until the backups of the keyspace's cluster are known. */
  backedUpOf(keyspace: MatrixKVKeyspace): BackedUp | undefined {
    if (!this.#watches.isSynced(KINDS.backup)) return undefined;
    return keyspaceCoverageOf({
      keyspace,
      backups: this.#watches.resourcesOf(KINDS.backup, clusterKeyOf(keyspace)),
      reportOf: (backup) => this.#reports.get(backup),
      now: this.#options.clock.wallNow(),
    });
  }

  /** Requeues the cluster's resources, which depend on its image, TLS mode and availability. */
  clusterChanged(cluster: ObjectKey): void {
    for (const kind of RESOURCE_KINDS.values()) {
      for (const resource of this.#watches.resourcesOf(kind, cluster)) {
        // The pool stands for its members, of which there may be hundreds.
        if (isPooled(resource)) this.#add(KINDS.cluster, cluster);
        else this.#add(kind, keyOf(resource));
      }
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#queue.close(), this.#watches.close()]);
  }

  /** The item of a cluster stands for its pools. */
  #add({ kind }: Kind, key: ObjectKey): void {
    this.#queue.add(`${kind} ${formatKey(key)}`);
  }

  /** A backup's spec also concerns its pool, and the backups that use the same location. */
  #addNeighbors(backup: KubeObject): void {
    const cluster = clusterKeyOf(backup);
    if (isPooled(backup)) this.#add(KINDS.cluster, cluster);
    for (const other of this.#watches.resourcesOf(KINDS.backup, cluster)) {
      if (locationOf(other) === locationOf(backup)) this.#add(KINDS.backup, keyOf(other));
    }
  }

  #addOwnerOf({ metadata: { namespace, labels = {} } }: KubeObject): void {
    const { [LABELS.component]: component = '', [LABELS.follows]: cluster } = labels;
    const name = labels[LABELS.instance];
    const owner = component === VERIFICATION ? KINDS.backup : RESOURCE_KINDS.get(component);
    if (owner && name) this.#add(owner, { namespace, name });
    if (component === POOL && cluster) this.#add(KINDS.cluster, { namespace, name: cluster });
  }

  async #reconcile(item: string): Promise<void> {
    const [kindName, keyText = ''] = item.split(' ');
    const kinds = [...RESOURCE_KINDS.values(), KINDS.cluster];
    const found = kinds.find(({ kind }) => kind === kindName);
    const [kind, key] = [must(found, `Unknown kind in ${item}`), parseKey(keyText)];
    const options: BackupControllerOptions = {
      ...this.#options,
      kube: this.#options.api,
      admissions: this.#admissions.getOrInsert(item, new Map()),
      reports: this.#reports,
      cached: (one) => this.#watches.list(one),
      poolProcessOf: (backup) => this.#members.processOf(backup),
    };
    if (kind === KINDS.cluster) return await this.#reconcilePools({ item, key }, options);
    const plan = await reconcileResource({ kind, key }, options);
    if (plan === undefined) this.#admissions.delete(item);
    if (plan?.requeueAfterMs !== undefined) this.#queue.addAfter(item, plan.requeueAfterMs);
    if (kind !== KINDS.backup) return;
    this.#options.gauges.replace(item, plan ? backupGaugesOf(key, plan.status) : []);
    if (plan === undefined) {
      this.#reports.forget(key);
      this.#members.forget(key);
    }
  }

  async #reconcilePools(
    { item, key }: { readonly item: string; readonly key: ObjectKey },
    options: BackupControllerOptions,
  ): Promise<void> {
    const states = await reconcilePools(key, options);
    for (const state of states) {
      const report = this.#reports.record(state.backup, state.report);
      if (this.#members.update({ ...state, report })) this.#add(KINDS.backup, keyOf(state.backup));
    }
    if (states.length === 0) this.#admissions.delete(item);
    else this.#queue.addAfter(item, states.some(isStarting) ? POOL_START_POLL_MS : POOL_POLL_MS);
  }
}
