// Runs the watches and the work queue of keyspaces. They are separate from those of clusters, so
// that no trouble here delays the repair of a cluster.

import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import { LABELS } from '../cluster/names.ts';
import { KINDS, type ObjectKey } from '../kube/kube-client.ts';
import { formatKey, keyOf, parseKey } from '../kube/object-key.ts';
import { OptionalWatches, type OptionalWatchesOptions } from '../observe/optional-watches.ts';
import { WorkQueue } from '../runtime/work-queue.ts';
import { type ClusterChange, concernsKeyspaces } from './cluster-changes.ts';
import { type KeyspaceControllerOptions, reconcileKeyspace } from './keyspace-controller.ts';
import { ALL_KEYSPACES } from './resource.ts';

export type KeyspaceOperatorOptions = Omit<KeyspaceControllerOptions, 'kube'> &
  OptionalWatchesOptions;

export class KeyspaceOperator {
  readonly #queue: WorkQueue;
  readonly #watches: OptionalWatches;

  constructor(options: KeyspaceOperatorOptions) {
    this.#queue = new WorkQueue({
      ...options,
      // The metrics of the queue describe clusters.
      observer: { log: options.observer.log, metrics: NOOP_OBSERVER.metrics },
      work: async (key) => {
        const delayMs = await reconcileKeyspace(parseKey(key), { ...options, kube: options.api });
        if (delayMs !== undefined) this.#queue.addAfter(key, delayMs);
      },
    });
    this.#watches = new OptionalWatches(options, {
      warning: 'Keyspaces need a newer CRD or more permissions; clusters are not affected',
    });
  }

  /** Only the leader may call this. It reconciles every resource that exists or appears. */
  start(): void {
    this.#watches.watch({ kind: KINDS.keyspace }, (resource) => this.#add(keyOf(resource)));
    this.#watches.watch({ kind: KINDS.service, labelSelector: ALL_KEYSPACES }, ({ metadata }) => {
      const name = metadata.labels?.[LABELS.instance];
      if (name) this.#add({ namespace: metadata.namespace, name });
    });
  }

  clusterChanged(change: ClusterChange): void {
    if (!concernsKeyspaces(change)) return;
    for (const key of this.#watches.keysOf(KINDS.keyspace, keyOf(change.cluster))) this.#add(key);
  }

  async close(): Promise<void> {
    await Promise.all([this.#queue.close(), this.#watches.close()]);
  }

  #add(key: ObjectKey): void {
    this.#queue.add(formatKey(key));
  }
}
