// Everything that the operator watches: each kind, in all namespaces or in each of those it is to
// look at. A change of any object names the cluster that it belongs to, and that is all it says.

import type { Clock } from '../../kernel/clock.ts';
import type { Observer } from '../../kernel/observer.ts';
import type { Random } from '../../kernel/random.ts';
import { LABELS } from '../cluster/names.ts';
import type { ApiServer } from '../kube/api-server.ts';
import { KINDS, type Kind, KubeError, type ObjectKey } from '../kube/kube-client.ts';
import { ObjectCache } from '../kube/object-cache.ts';
import { keyOf } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';
import { ALL_CLUSTERS, type ObjectSource, OWNED_KINDS, pruneNode } from './cluster-objects.ts';

export interface WatchesOptions {
  readonly api: ApiServer;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  /** Empty for all. */
  readonly namespaces: readonly string[];
  readonly mayReadNodes: boolean;
  /** Something about this cluster has changed. */
  readonly onChange: (key: ObjectKey) => void;
}

export class Watches implements ObjectSource {
  readonly caches: readonly ObjectCache<KubeObject>[];
  readonly #byPlace = new Map<string, ObjectCache<KubeObject>>();
  readonly #hasNamespaces: boolean;

  constructor(options: WatchesOptions) {
    const { api, clock, random, observer, namespaces, mayReadNodes, onChange } = options;
    this.#hasNamespaces = namespaces.length > 0;
    const base = { api, clock, random, observer };
    const places = this.#hasNamespaces ? namespaces : [undefined];
    for (const namespace of places) {
      const clusters = new ObjectCache({ ...base, kind: KINDS.cluster, namespace });
      clusters.onChange((cluster) => onChange(keyOf(cluster)));
      this.#keep(clusters, namespace);
      for (const kind of [KINDS.pod, KINDS.volumeClaim, ...OWNED_KINDS]) {
        const cache = new ObjectCache({ ...base, kind, namespace, labelSelector: ALL_CLUSTERS });
        cache.onChange(({ metadata }) => {
          const name = metadata.labels?.[LABELS.instance];
          if (name !== undefined) onChange({ namespace: metadata.namespace, name });
        });
        this.#keep(cache, namespace);
      }
    }
    // Machines change all the time, with every sign of life: clusters are looked at again soon
    // enough.
    if (mayReadNodes) {
      this.#keep(new ObjectCache({ ...base, kind: KINDS.node, prune: pruneNode }), undefined);
    }
    this.caches = [...this.#byPlace.values()];
  }

  /** Resolves when everything was listed once. */
  async start(): Promise<void> {
    await Promise.all(this.caches.map((cache) => cache.start()));
  }

  async close(): Promise<void> {
    await Promise.all(this.caches.map((cache) => cache.close()));
  }

  /** All that there are now. */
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

  #keep(cache: ObjectCache<KubeObject>, namespace: string | undefined): void {
    this.#byPlace.set(`${cache.kind.plural}/${namespace ?? ''}`, cache);
  }

  /** What was never listed is not empty: whoever took it for that would make everything anew. */
  #cacheOf(kind: Kind, namespace: string | undefined): ObjectCache<KubeObject> {
    const place = kind.isNamespaced && this.#hasNamespaces ? (namespace ?? '') : '';
    const cache = this.#byPlace.get(`${kind.plural}/${place}`);
    if (cache?.isSynced === true) return cache;
    const where = place === '' ? '' : ` in namespace ${place}`;
    throw new KubeError(`The ${kind.plural}${where} were not listed yet`, { status: 0 });
  }
}
