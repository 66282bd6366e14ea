// An informer cache for one kind: it lists the objects once and then watches for changes. A watch
// can stall, disconnect or fall too far behind, and each of these failures looks like an idle
// cluster. So the cache restarts the watch whenever it ends or stays idle beyond the server's own
// timeout. It resumes from the last version seen, or relists if that version is too old. It also
// relists periodically, which repairs anything that a watch missed.
//
// - The cache holds the last version received of each object. An object that replaces another one
//   with the same name is reported as `gone` followed by `set`.
// - Listeners run after the cache was updated. An exception in a listener is logged and ignored.

import { sleep } from '../../lib/kernel/clock.ts';
import { unlessAborted } from '../../lib/kernel/promised.ts';
import { nextBackoffMs } from '../../lib/retry/backoff.ts';
import { type ApiServer, WATCH_SECONDS, type WatchEvent } from './api-server.ts';
import {
  type Kind,
  KubeError,
  type ListOptions,
  type ObjectKey,
  type Where,
} from './kube-client.ts';
import { formatKey, keyOf } from './object-key.ts';
import type { KubeObject } from './objects.ts';
import type { ProcessPorts } from './process-ports.ts';

export interface ObjectCacheOptions extends ProcessPorts, ListOptions {
  readonly api: ApiServer;
  readonly kind: Kind;
}

/** `previous` is the version that an update replaces. A new or deleted object has none. */
export type Listener = (object: KubeObject, change: 'set' | 'gone', previous?: KubeObject) => void;

/** A healthy server ends the watch well before this timeout. */
export const IDLE_TIMEOUT_MS = (WATCH_SECONDS + 30) * 1_000;
export const RELIST_MS = 600_000;
/** A watch that ends sooner counts as failed and increases the backoff. */
const STEADY_MS = 10_000;
const BACKOFF_FIRST_MS = 500;
const BACKOFF_MS_MAX = 30_000;

export class ObjectCache {
  readonly #options: ObjectCacheOptions;
  readonly #where: Where;
  readonly #objects = new Map<string, KubeObject>();
  readonly #listeners: Listener[] = [];
  readonly #closing = new AbortController();
  #running: Promise<void> | undefined;
  readonly #synced = Promise.withResolvers<void>();
  #lastActivityAt: number;
  /** Undefined before the first list, and when a relist is required. */
  #version: string | undefined;
  #listedAt: number | undefined;
  #isForbidden = false;

  constructor(options: ObjectCacheOptions) {
    this.#options = options;
    this.#where = { namespace: options.namespace, labelSelector: options.labelSelector };
    this.#lastActivityAt = options.clock.now();
  }

  /** Resolves after the first list, or earlier if access is forbidden or the cache is closed. */
  start(): Promise<void> {
    this.#lastActivityAt = this.#options.clock.now();
    this.#running ??= this.#run();
    return this.#synced.promise;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#running;
    this.#synced.resolve();
  }

  get kind(): Kind {
    return this.#options.kind;
  }

  /** The first list has completed. Until then, an object that is not cached may still exist. */
  get isSynced(): boolean {
    return this.#listedAt !== undefined && !this.#isForbidden;
  }

  /**
   * The API server denies access to these objects (403), for example because their namespace was
   * deleted. Other caches may still work, so this is no reason to restart the operator.
   */
  get isForbidden(): boolean {
    return this.#isForbidden;
  }

  /** The monotonic time, in milliseconds, of the last list, event, bookmark or new watch. */
  get lastActivityAt(): number {
    return this.#lastActivityAt;
  }

  get(key: ObjectKey): KubeObject | undefined {
    return this.#objects.get(formatKey(key));
  }

  list(namespace?: string): readonly KubeObject[] {
    const all = [...this.#objects.values()];
    if (namespace === undefined) return all;
    return all.filter(({ metadata }) => metadata.namespace === namespace);
  }

  /** The listener should only enqueue work. */
  onChange(listener: Listener): void {
    this.#listeners.push(listener);
  }

  async #run(): Promise<void> {
    const { clock, random, observer, kind } = this.#options;
    const { signal } = this.#closing;
    let round = 0;
    while (!signal.aborted) {
      const beganAt = clock.now();
      const failure = await this.#listAndWatch();
      const wasSteady = clock.now() - beganAt >= STEADY_MS;
      round = wasSteady ? 0 : round + 1;
      if (signal.aborted || (wasSteady && failure === undefined)) continue;
      observer.metrics.count('matrixkv_operator_watch_restarts_total', 1, { kind: kind.kind });
      const backoff = { firstMs: BACKOFF_FIRST_MS, maxMs: BACKOFF_MS_MAX, round };
      const pauseMs = Math.max(nextBackoffMs(random, backoff), failure?.retryAfterMs ?? 0);
      observer.log.warn(
        { kind: kind.kind, pauseMs, error: failure?.message },
        'Restarting a watch that ended early',
      );
      await sleep(clock, pauseMs, signal);
    }
  }

  /** Runs until the watch ends. Returns the error that ended it, if any. */
  async #listAndWatch(): Promise<KubeError | undefined> {
    try {
      const version = this.#isListDue() ? await this.#listAll() : this.#version;
      await this.#watchFrom(version ?? '');
      return undefined;
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      if (error.status === 410) this.#version = undefined;
      if (error.status === 403) this.#markForbidden();
      return error;
    }
  }

  #markForbidden(): void {
    this.#isForbidden = true;
    this.#version = undefined;
    this.#recordActivity();
    this.#synced.resolve();
  }

  #isListDue(): boolean {
    const { clock } = this.#options;
    if (this.#version === undefined || this.#listedAt === undefined) return true;
    return clock.now() - this.#listedAt >= RELIST_MS;
  }

  async #listAll(): Promise<string> {
    const { api, kind, clock, prune } = this.#options;
    const closed = (): Error => new KubeError('The cache is closed', { status: 0 });
    const response = api.list(kind, { ...this.#where, prune });
    const { items, resourceVersion } = await unlessAborted(response, this.#closing.signal, closed);
    this.#recordActivity();
    const gone = new Map(this.#objects);
    for (const item of items) {
      gone.delete(formatKey(keyOf(item)));
      this.#set(item);
    }
    for (const object of gone.values()) this.#remove(object);
    this.#version = resourceVersion;
    this.#listedAt = clock.now();
    this.#isForbidden = false;
    this.#synced.resolve();
    return resourceVersion;
  }

  async #watchFrom(resourceVersion: string): Promise<void> {
    const { api, kind } = this.#options;
    const idle = new AbortController();
    const either = AbortSignal.any([this.#closing.signal, idle.signal]);
    const events = await api.watch(kind, { ...this.#where, resourceVersion }, either);
    this.#recordActivity();
    const stopIdleTimer = this.#startIdleTimer(idle);
    try {
      for await (const event of events) {
        this.#recordActivity();
        this.#handleEvent(event);
        if (this.#isListDue()) return;
      }
    } finally {
      stopIdleTimer();
    }
  }

  #startIdleTimer(idle: AbortController): () => void {
    const { clock } = this.#options;
    const check = (): void => {
      const leftMs = this.#lastActivityAt + IDLE_TIMEOUT_MS - clock.now();
      if (leftMs > 0) timer = clock.after(leftMs, check);
      else idle.abort(new Error(`the watch was idle for ${IDLE_TIMEOUT_MS} ms`));
    };
    let timer = clock.after(IDLE_TIMEOUT_MS, check);
    return () => timer.cancel();
  }

  #handleEvent(event: WatchEvent): void {
    if (event.type === 'BOOKMARK') {
      this.#version = event.resourceVersion;
      return;
    }
    if (event.type === 'DELETED') this.#remove(event.object);
    else this.#set(this.#options.prune?.(event.object) ?? event.object);
    this.#version = event.object.metadata.resourceVersion;
  }

  #set(object: KubeObject): void {
    const key = formatKey(keyOf(object));
    const known = this.#objects.get(key);
    if (known !== undefined && known.metadata.uid !== object.metadata.uid) this.#remove(known);
    else if (known?.metadata.resourceVersion === object.metadata.resourceVersion && known) return;
    const previous = this.#objects.get(key);
    this.#objects.set(key, object);
    this.#notify(object, 'set', previous);
  }

  #remove(object: KubeObject): void {
    const known = this.#objects.get(formatKey(keyOf(object)));
    if (known === undefined) return;
    this.#objects.delete(formatKey(keyOf(object)));
    this.#notify(known, 'gone');
  }

  #notify(object: KubeObject, change: 'set' | 'gone', previous?: KubeObject): void {
    for (const listener of this.#listeners) {
      try {
        listener(object, change, previous);
      } catch (error) {
        this.#options.observer.log.error(
          { err: error, change },
          'An informer cache listener failed',
        );
      }
    }
  }

  #recordActivity(): void {
    this.#lastActivityAt = this.#options.clock.now();
  }
}
