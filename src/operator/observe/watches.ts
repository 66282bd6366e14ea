// The operator's informer caches: one per kind, either cluster-wide or for each watched namespace.
// A change to an object is reported only as the key of the cluster that it belongs to.

import { LABELS } from '../cluster/names.ts';
import { KINDS, type Kind, KubeError, type ObjectKey } from '../kube/kube-client.ts';
import { type Listener, ObjectCache } from '../kube/object-cache.ts';
import { keyOf } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';
import { ALL_CLUSTERS, type ObjectSource, OWNED_KINDS, pruneNode } from './cluster-objects.ts';
import type { OptionalWatchesOptions } from './optional-watches.ts';

export interface WatchesOptions extends OptionalWatchesOptions {
  readonly mayReadNodes: boolean;
  /** Called when an object of this cluster changes. */
  readonly onChange: (key: ObjectKey) => void;
  /** Also called when the MatrixKVCluster itself changes. */
  readonly onClusterChange?: Listener;
}

export class Watches implements ObjectSource {
  readonly caches: readonly ObjectCache[];
  readonly #byScope = new Map<string, ObjectCache>();
  readonly #hasNamespaces: boolean;

  constructor(options: WatchesOptions) {
    const { api, clock, random, observer, namespaces, mayReadNodes, onChange } = options;
    this.#hasNamespaces = namespaces.length > 0;
    const base = { api, clock, random, observer };
    const scopes = this.#hasNamespaces ? namespaces : [undefined];
    for (const namespace of scopes) {
      const clusters = new ObjectCache({ ...base, kind: KINDS.cluster, namespace });
      clusters.onChange((cluster) => onChange(keyOf(cluster)));
      if (options.onClusterChange !== undefined) clusters.onChange(options.onClusterChange);
      this.#register(clusters, namespace);
      for (const kind of [KINDS.pod, KINDS.volumeClaim, ...OWNED_KINDS]) {
        const cache = new ObjectCache({ ...base, kind, namespace, labelSelector: ALL_CLUSTERS });
        cache.onChange(({ metadata }) => {
          const name = metadata.labels?.[LABELS.instance];
          if (name !== undefined) onChange({ namespace: metadata.namespace, name });
        });
        this.#register(cache, namespace);
      }
    }
    // Nodes change too often to trigger reconciles. The periodic reconcile is soon enough.
    if (mayReadNodes) {
      this.#register(new ObjectCache({ ...base, kind: KINDS.node, prune: pruneNode }), undefined);
    }
    this.caches = [...this.#byScope.values()];
  }

  /** Resolves when every cache has completed its first list, or was denied access or closed. */
  async start(): Promise<void> {
    await Promise.all(this.caches.map((cache) => cache.start()));
  }

  async close(): Promise<void> {
    await Promise.all(this.caches.map((cache) => cache.close()));
  }

  clusters(): readonly ObjectKey[] {
    const ofClusters = this.caches.filter(({ kind }) => kind === KINDS.cluster);
    return ofClusters.flatMap((cache) => cache.list().map(keyOf));
  }

  async get(kind: Kind, key: ObjectKey): Promise<KubeObject | undefined> {
    return this.#cacheOf(kind, key.namespace).get(key);
  }

  async list(kind: Kind, namespace: string | undefined): Promise<readonly KubeObject[]> {
    return this.#cacheOf(kind, namespace).list(namespace);
  }

  #register(cache: ObjectCache, namespace: string | undefined): void {
    this.#byScope.set(`${cache.kind.plural}/${namespace ?? ''}`, cache);
  }

  /** Throws if the cache has not synced, or the operator would try to recreate every object. */
  #cacheOf(kind: Kind, namespace: string | undefined): ObjectCache {
    const scope = kind.isNamespaced && this.#hasNamespaces ? (namespace ?? '') : '';
    const cache = this.#byScope.get(`${kind.plural}/${scope}`);
    if (cache?.isSynced === true) return cache;
    const where = scope === '' ? '' : ` in namespace ${scope}`;
    throw new KubeError(`The informer cache for ${kind.plural}${where} has not synced`, {
      status: 0,
    });
  }
}
