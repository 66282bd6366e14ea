// Runs the watches and the work queue of backups and restores. They are separate from those of
// clusters, so that no trouble here delays the repair of a cluster.

import { must } from '../../kernel/assert.ts';
import { NOOP_OBSERVER } from '../../kernel/observer.ts';
import { KINDS, type ObjectKey } from '../kube/kube-client.ts';
import { formatKey, parseKey } from '../kube/object-key.ts';
import { WorkQueue } from '../runtime/work-queue.ts';
import type { StatusGauges } from '../status/status-gauges.ts';
import { backupGaugesOf } from './backup-gauges.ts';
import { RESOURCE_KINDS } from './names.ts';
import { clusterNameOf } from './resources.ts';
import { reconcileTransfer, type TransferControllerOptions } from './transfer-controller.ts';
import { TransferWatches, type TransferWatchesOptions } from './transfer-watches.ts';

export interface TransferOperatorOptions
  extends Omit<TransferControllerOptions, 'kube'>,
    Omit<TransferWatchesOptions, 'onChange'> {
  readonly gauges: Pick<StatusGauges, 'replace'>;
}

export class TransferOperator {
  readonly #options: TransferOperatorOptions;
  readonly #queue: WorkQueue;
  readonly #watches: TransferWatches;

  constructor(options: TransferOperatorOptions) {
    this.#options = options;
    this.#queue = new WorkQueue({
      ...options,
      // The metrics of the queue describe clusters.
      observer: { log: options.observer.log, metrics: NOOP_OBSERVER.metrics },
      work: (item) => this.#reconcile(item),
    });
    this.#watches = new TransferWatches({
      ...options,
      onChange: ({ kind }, key) => this.#queue.add(`${kind} ${formatKey(key)}`),
    });
  }

  /** Only the leader may call this. It reconciles every resource that exists or appears. */
  start(): void {
    this.#watches.start();
  }

  /** The pods follow the cluster's image and TLS mode, and a restore waits for the cluster. */
  clusterChanged({ namespace, name }: ObjectKey): void {
    const resources = this.#watches.resources(namespace);
    this.#watches.touch(resources.filter((resource) => clusterNameOf(resource) === name));
  }

  async close(): Promise<void> {
    await Promise.all([this.#queue.close(), this.#watches.close()]);
  }

  async #reconcile(item: string): Promise<void> {
    const { api, gauges } = this.#options;
    const [kindName, keyText = ''] = item.split(' ');
    const found = [...RESOURCE_KINDS.values()].find(({ kind }) => kind === kindName);
    const [kind, key] = [must(found, `Unknown kind in ${item}`), parseKey(keyText)];
    const plan = await reconcileTransfer({ kind, key }, { ...this.#options, kube: api });
    if (kind === KINDS.backup) gauges.replace(item, plan ? backupGaugesOf(key, plan.status) : []);
    if (plan?.requeueAfterMs !== undefined) this.#queue.addAfter(item, plan.requeueAfterMs);
  }
}
