// Informer caches of kinds whose CRD or permissions may be missing after an upgrade. They affect no
// health check, and each starts when its kind becomes available.

import { sleep } from '../../lib/kernel/clock.ts';
import { clusterKeyOf } from '../cluster/spec-fields.ts';
import type { ApiServer } from '../kube/api-server.ts';
import { type Kind, KubeError, type ObjectKey, type Where } from '../kube/kube-client.ts';
import { type Listener, ObjectCache } from '../kube/object-cache.ts';
import { formatKey } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { ProcessPorts } from '../kube/process-ports.ts';

export interface OptionalWatchesOptions extends ProcessPorts {
  readonly api: ApiServer;
  /** Empty for all namespaces. */
  readonly namespaces: readonly string[];
}

/** How watches that cannot start are reported. */
interface Reporting {
  readonly warning: string;
  readonly onCount?: (unavailable: number) => void;
}

const RETRY_MS = 10_000;

export class OptionalWatches {
  readonly #options: OptionalWatchesOptions;
  readonly #reporting: Reporting;
  readonly #caches: ObjectCache[] = [];
  readonly #closing = new AbortController();
  readonly #starts: Promise<void>[] = [];
  readonly #unavailable = new Set<ObjectCache>();

  constructor(options: OptionalWatchesOptions, reporting: Reporting) {
    this.#options = options;
    this.#reporting = reporting;
  }

  watch(scope: { readonly kind: Kind; readonly labelSelector?: string }, listener: Listener): void {
    const { namespaces } = this.#options;
    for (const namespace of namespaces.length > 0 ? namespaces : [undefined]) {
      const cache = new ObjectCache({ ...this.#options, ...scope, namespace });
      cache.onChange(listener);
      this.#caches.push(cache);
      this.#starts.push(this.#startWhenAvailable(cache, { ...scope, namespace }));
    }
  }

  /** The objects that are known so far. */
  list(kind: Kind): readonly KubeObject[] {
    return this.#caches.flatMap((cache) => (cache.kind === kind ? cache.list() : []));
  }

  /** Whether all objects of the kind are known. */
  isSynced(kind: Kind): boolean {
    const caches = this.#caches.filter((cache) => cache.kind === kind);
    return caches.length > 0 && caches.every((cache) => cache.isSynced);
  }

  /** The resources of the cluster that are known so far. */
  resourcesOf(kind: Kind, cluster: ObjectKey): readonly KubeObject[] {
    return this.list(kind).filter(
      (resource) => formatKey(clusterKeyOf(resource)) === formatKey(cluster),
    );
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all([...this.#caches.map((cache) => cache.close()), ...this.#starts]);
  }

  async #startWhenAvailable(cache: ObjectCache, where: Where): Promise<void> {
    const { api, clock, observer } = this.#options;
    const { warning, onCount } = this.#reporting;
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
        observer.log.warn({ ...fields, error: error.message }, warning);
      }
      this.#unavailable.add(cache);
      onCount?.(this.#unavailable.size);
      await sleep(clock, RETRY_MS, signal);
    }
    if (signal.aborted) return;
    if (this.#unavailable.delete(cache)) observer.log.info(fields, 'The kind is now available');
    onCount?.(this.#unavailable.size);
    await cache.start();
  }
}
