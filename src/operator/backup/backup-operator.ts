// Runs the watches and the work queue of backups and restores. They are separate from those of
// clusters, so that no trouble here delays the repair of a cluster.

import { must } from '../../lib/kernel/assert.ts';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import { LABELS } from '../cluster/names.ts';
import { Admissions } from '../execute/admissions.ts';
import { KINDS, type Kind, type ObjectKey } from '../kube/kube-client.ts';
import { formatKey, keyOf, parseKey } from '../kube/object-key.ts';
import { UNAVAILABLE_WATCHES } from '../metrics.ts';
import { OptionalWatches, type OptionalWatchesOptions } from '../observe/optional-watches.ts';
import { WorkQueue } from '../runtime/work-queue.ts';
import type { StatusGauges } from '../status/status-gauges.ts';
import { type BackupControllerOptions, reconcileResource } from './backup-controller.ts';
import { backupGaugesOf } from './backup-gauges.ts';
import { ALL_WORKLOADS, RESOURCE_KINDS } from './names.ts';

export interface BackupOperatorOptions
  extends Omit<BackupControllerOptions, 'kube' | 'admissions'>,
    OptionalWatchesOptions {
  readonly gauges: Pick<StatusGauges, 'replace'>;
}

export class BackupOperator {
  readonly #options: BackupOperatorOptions;
  readonly #admissions = new Admissions();
  readonly #queue: WorkQueue;
  readonly #watches: OptionalWatches;

  constructor(options: BackupOperatorOptions) {
    this.#options = options;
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
    for (const kind of RESOURCE_KINDS.values()) {
      this.#watches.watch({ kind }, (resource) => this.#add(kind, keyOf(resource)));
    }
    for (const kind of [KINDS.cronJob, KINDS.job, KINDS.pod]) {
      this.#watches.watch({ kind, labelSelector: ALL_WORKLOADS }, ({ metadata }) => {
        const { [LABELS.instance]: name, [LABELS.component]: component } = metadata.labels ?? {};
        const owner = RESOURCE_KINDS.get(component ?? '');
        if (owner && name) this.#add(owner, { namespace: metadata.namespace, name });
      });
    }
  }

  /** Requeues the cluster's resources, which depend on its image, TLS mode and availability. */
  clusterChanged(cluster: ObjectKey): void {
    for (const kind of RESOURCE_KINDS.values()) {
      for (const key of this.#watches.keysOf(kind, cluster)) this.#add(kind, key);
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#queue.close(), this.#watches.close()]);
  }

  #add({ kind }: Kind, key: ObjectKey): void {
    this.#queue.add(`${kind} ${formatKey(key)}`);
  }

  async #reconcile(item: string): Promise<void> {
    const { api, gauges } = this.#options;
    const [kindName, keyText = ''] = item.split(' ');
    const found = [...RESOURCE_KINDS.values()].find(({ kind }) => kind === kindName);
    const [kind, key] = [must(found, `Unknown kind in ${item}`), parseKey(keyText)];
    const options = { ...this.#options, kube: api, admissions: this.#admissions.of(item) };
    const plan = await reconcileResource({ kind, key }, options);
    if (plan === undefined) this.#admissions.forget(item);
    if (kind === KINDS.backup) gauges.replace(item, plan ? backupGaugesOf(key, plan.status) : []);
    if (plan?.requeueAfterMs !== undefined) this.#queue.addAfter(item, plan.requeueAfterMs);
  }
}
