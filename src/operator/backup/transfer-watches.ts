// Watches backups, restores and their objects, only to learn when to reconcile. The CRDs and the
// permissions may be missing after an upgrade, so these watches affect no health check, and each
// starts when its kind becomes available.

import { type Clock, sleep } from '../../kernel/clock.ts';
import type { Observer } from '../../kernel/observer.ts';
import type { Random } from '../../kernel/random.ts';
import { LABELS } from '../cluster/names.ts';
import type { ApiServer } from '../kube/api-server.ts';
import { KINDS, type Kind, KubeError, type ObjectKey, type Where } from '../kube/kube-client.ts';
import { ObjectCache } from '../kube/object-cache.ts';
import { keyOf } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';
import { kindOf } from '../kube/resource-paths.ts';
import { UNAVAILABLE_WATCHES } from '../metrics.ts';
import { ALL_TRANSFERS, RESOURCE_KINDS } from './names.ts';
import type { Resource } from './resources.ts';

export interface TransferWatchesOptions {
  readonly api: ApiServer;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  /** Empty for all namespaces. */
  readonly namespaces: readonly string[];
  readonly onChange: (kind: Kind, key: ObjectKey) => void;
}

const RETRY_MS = 10_000;

export class TransferWatches {
  readonly #options: TransferWatchesOptions;
  readonly #caches: ObjectCache<Resource>[] = [];
  readonly #closing = new AbortController();
  readonly #starts: Promise<void>[] = [];
  readonly #unavailable = new Set<ObjectCache<Resource>>();

  constructor(options: TransferWatchesOptions) {
    this.#options = options;
  }

  start(): void {
    const { namespaces, onChange } = this.#options;
    for (const namespace of namespaces.length > 0 ? namespaces : [undefined]) {
      for (const kind of RESOURCE_KINDS.values()) {
        this.#watch({ kind, namespace }, (resource) => onChange(kind, keyOf(resource)));
      }
      for (const kind of [KINDS.cronJob, KINDS.job, KINDS.pod]) {
        this.#watch({ kind, namespace, labelSelector: ALL_TRANSFERS }, ({ metadata }) => {
          const { [LABELS.instance]: name, [LABELS.component]: component } = metadata.labels ?? {};
          const owner = RESOURCE_KINDS.get(component ?? '');
          if (owner && name) onChange(owner, { namespace: metadata.namespace, name });
        });
      }
    }
  }

  /** The backups and restores that are known so far. */
  resources(namespace?: string): readonly Resource[] {
    const kinds = [...RESOURCE_KINDS.values()];
    const caches = this.#caches.filter(({ kind }) => kinds.includes(kind));
    return caches.flatMap((cache) => cache.list(namespace));
  }

  /** Reports these resources as changed. */
  touch(resources: readonly Resource[]): void {
    for (const resource of resources) this.#options.onChange(kindOf(resource), keyOf(resource));
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all([...this.#caches.map((cache) => cache.close()), ...this.#starts]);
  }

  #watch(scope: Where & { readonly kind: Kind }, listener: (object: KubeObject) => void): void {
    const cache = new ObjectCache<Resource>({ ...this.#options, ...scope });
    cache.onChange(listener);
    this.#caches.push(cache);
    this.#starts.push(this.#startWhenAvailable(cache, scope));
  }

  async #startWhenAvailable(cache: ObjectCache<Resource>, where: Where): Promise<void> {
    const { api, clock, observer } = this.#options;
    const { signal } = this.#closing;
    const fields = { kind: cache.kind.kind, namespace: where.namespace };
    while (!signal.aborted) {
      const error = await api.list(cache.kind, where).then(
        () => undefined,
        (failure: unknown) => failure,
      );
      // The cache retries all other errors itself.
      if (!(error instanceof KubeError && [403, 404].includes(error.status))) break;
      if (!this.#unavailable.has(cache)) {
        observer.log.warn(
          { ...fields, error: error.message },
          'Backups and restores need a newer CRD or more permissions; clusters are not affected',
        );
      }
      observer.metrics.gauge(UNAVAILABLE_WATCHES, this.#unavailable.add(cache).size);
      await sleep(clock, RETRY_MS, signal);
    }
    if (signal.aborted) return;
    if (this.#unavailable.delete(cache)) observer.log.info(fields, 'The kind is now available');
    observer.metrics.gauge(UNAVAILABLE_WATCHES, this.#unavailable.size);
    await cache.start();
  }
}
