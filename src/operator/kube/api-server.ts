// Implements `KubeClient` for a real API server, with raw JSON over keep-alive connections. One
// timeout covers each call, including its retries. A 429 or 503 response with Retry-After is
// retried after that delay, unless the delay would exceed the timeout; then the call fails.

import type { IncomingMessage } from 'node:http';
import { type Clock, sleep } from '../../lib/kernel/clock.ts';
import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';
import type { Credentials } from './credentials.ts';
import { Connections, type Exchange, readLines, readText } from './http-exchange.ts';
import {
  type DeleteOptions,
  KINDS,
  type Kind,
  type KubeClient,
  KubeError,
  type ListOptions,
  type ObjectKey,
  type ReadOptions,
  type Where,
} from './kube-client.ts';
import { keyOf } from './object-key.ts';
import type { KubeObject } from './objects.ts';
import { collectionPathOf, kindOf, pathOf, queryOf } from './resource-paths.ts';
import {
  parseResponse,
  readObject,
  responseError,
  transportError,
  watchError,
} from './responses.ts';
import { startTimeout } from './timeout.ts';

export interface ApiServer extends KubeClient {
  /** Fails with 409 if the object has changed since its `resourceVersion`. */
  replace(kind: Kind, object: KubeObject): Promise<KubeObject>;

  /**
   * Resolves when the server has accepted a watch from the given version. The stream ends when the
   * server closes the watch. It fails if the connection breaks, or with 410 if the version is too
   * old. `signal` also stops it. The stream has no idle timeout, so the caller must detect a
   * stalled server.
   */
  watch(
    kind: Kind,
    where: Where & { readonly resourceVersion: string },
    signal: AbortSignal,
  ): Promise<AsyncIterable<WatchEvent>>;

  /** Aborts all calls and watches. */
  close(): void;
}

export type WatchEvent =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly object: KubeObject }
  /** All changes up to this version have been delivered. */
  | { readonly type: 'BOOKMARK'; readonly resourceVersion: string };

export interface ApiServerOptions {
  readonly clock: Clock;
  /** The timeout of one call, from its start to the end of the response. */
  readonly timeoutMs: number;
  readonly credentials: Credentials;
}

/** The field manager. Renaming it would orphan the fields that the old name owns. */
const MANAGER = 'matrixkv-operator';
const STRICT_WRITE = queryOf({ fieldManager: MANAGER, fieldValidation: 'Strict' });

const PAGE_ITEMS = 250;
/**
 * The server ends a watch after this time. That is the only sign of life on a quiet watch, because
 * the server sends no bookmark while the version of the watched kind stays the same.
 */
export const WATCH_SECONDS = 60;
const APPLY = 'application/apply-patch+yaml';
const MERGE_PATCH = 'application/merge-patch+json';

export function connectApiServer(options: ApiServerOptions): ApiServer {
  return new HttpApiServer(options);
}

class HttpApiServer implements ApiServer {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #credentials: Credentials;
  readonly #connections: Connections;

  constructor({ clock, timeoutMs, credentials }: ApiServerOptions) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#credentials = credentials;
    this.#connections = new Connections(credentials);
  }

  async get(kind: Kind, key: ObjectKey, options?: ReadOptions): Promise<KubeObject | undefined> {
    try {
      return readObject(
        await this.#call({ method: 'GET', path: pathOf(kind, key) }),
        kind,
        options,
      );
    } catch (error) {
      if (error instanceof KubeError && error.reason === 'NotFound') return undefined;
      throw error;
    }
  }

  getDocument(path: string): Promise<JsonObject> {
    // The JWKS has its own media type, and a request for application/json gets 406.
    return this.#call({ method: 'GET', path, accept: 'application/json, */*' });
  }

  async ownToken(): Promise<string> {
    const { headers = {} } = await this.#credentials.forRequest();
    const [, value] = Object.entries(headers).find(([name]) => /^authorization$/i.test(name)) ?? [];
    return /^Bearer (.*)/s.exec(String(value))?.[1]?.trim() ?? '';
  }

  async list(kind: Kind, options: ListOptions): ReturnType<KubeClient['list']> {
    try {
      return await this.#listPages(kind, options, PAGE_ITEMS);
    } catch (error) {
      // The continue token has expired. An unpaginated list cannot expire.
      if (error instanceof KubeError && error.status === 410) {
        return this.#listPages(kind, options, 0);
      }
      throw error;
    }
  }

  async apply(
    object: KubeObject,
    { subresource }: { readonly subresource?: 'status' } = {},
  ): Promise<KubeObject> {
    const kind = kindOf(object);
    const below = subresource === undefined ? '' : `/${subresource}`;
    const query = queryOf({ fieldManager: MANAGER, force: 'true', fieldValidation: 'Strict' });
    const path = `${pathOf(kind, keyOf(object))}${below}${query}`;
    const response = await this.#call({ method: 'PATCH', path, contentType: APPLY, body: object });
    return readObject(response, kind);
  }

  async create(object: KubeObject, { isDryRun = false } = {}): Promise<KubeObject> {
    const kind = kindOf(object);
    const query = isDryRun ? `${STRICT_WRITE}&dryRun=All` : STRICT_WRITE;
    const path = collectionPathOf(kind, object.metadata.namespace) + query;
    return readObject(await this.#call({ method: 'POST', path, body: object }), kind);
  }

  async patch(kind: Kind, key: ObjectKey, body: JsonObject): Promise<KubeObject> {
    const path = pathOf(kind, key) + STRICT_WRITE;
    const response = await this.#call({ method: 'PATCH', path, contentType: MERGE_PATCH, body });
    return readObject(response, kind);
  }

  async replace(kind: Kind, object: KubeObject): Promise<KubeObject> {
    const path = pathOf(kind, keyOf(object)) + queryOf({ fieldManager: MANAGER });
    return readObject(await this.#call({ method: 'PUT', path, body: object }), kind);
  }

  async delete(kind: Kind, key: ObjectKey, options: DeleteOptions): Promise<boolean> {
    const { uid, orphansDependents } = options;
    // Unlike the other kinds, a Job orphans its pods by default.
    const propagationPolicy = orphansDependents ? 'Orphan' : kind === KINDS.job && 'Background';
    const cascade = propagationPolicy && { propagationPolicy };
    const body = { apiVersion: 'v1', kind: 'DeleteOptions', preconditions: { uid }, ...cascade };
    try {
      await this.#call({ method: 'DELETE', path: pathOf(kind, key), body });
      return true;
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      if (error.reason === 'NotFound') return false;
      // A 409 usually means that the uid differs, but it can have other causes.
      if (error.status !== 409 || (await this.get(kind, key))?.metadata.uid === uid) throw error;
      return false;
    }
  }

  async watch(
    kind: Kind,
    { resourceVersion, ...where }: Where & { readonly resourceVersion: string },
    signal: AbortSignal,
  ): Promise<AsyncIterable<WatchEvent>> {
    const query = queryOf({
      labelSelector: where.labelSelector,
      watch: 'true',
      allowWatchBookmarks: 'true',
      timeoutSeconds: `${WATCH_SECONDS}`,
      resourceVersion,
    });
    const path = collectionPathOf(kind, where.namespace) + query;
    const what = `Watching ${kind.plural}`;
    using limit = startTimeout(this.#clock, this.#timeoutMs);
    try {
      const either = AbortSignal.any([signal, limit.signal]);
      const response = await this.#connections.open({ method: 'GET', path }, either);
      if (response.statusCode === 200) return eventsIn(readLines(response), { kind, what });
      throw responseError(what, await readResponse(response));
    } catch (error) {
      throw transportError(what, error);
    }
  }

  close(): void {
    this.#connections.close();
  }

  async #listPages(
    kind: Kind,
    { namespace, labelSelector, prune = (object) => object }: ListOptions,
    limit: number,
  ): ReturnType<KubeClient['list']> {
    const items: KubeObject[] = [];
    let next = '';
    for (;;) {
      const query = queryOf({ labelSelector, limit: `${limit}`, continue: next });
      const path = collectionPathOf(kind, namespace) + query;
      const page = await this.#call({ method: 'GET', path });
      const found = Array.isArray(page['items']) ? page['items'] : [];
      for (const item of found) items.push(prune(readObject(item, kind)));
      const metadata = isObject(page['metadata']) ? page['metadata'] : {};
      next = String(metadata['continue'] ?? '');
      if (next === '') return { items, resourceVersion: versionOf(page) };
    }
  }

  /** Retries while the server is busy, until the call succeeds, fails permanently or times out. */
  async #call(exchange: Exchange): Promise<JsonObject> {
    const what = `${exchange.method} ${exchange.path.replace(/\?.*/, '')}`;
    const deadline = this.#clock.now() + this.#timeoutMs;
    using limit = startTimeout(this.#clock, this.#timeoutMs);
    try {
      for (;;) {
        const response = await readResponse(await this.#connections.open(exchange, limit.signal));
        if (response.status < 300) return parseResponse(response.text);
        const rejection = responseError(what, response);
        const isBusy = response.status === 429 || response.status === 503;
        const pauseMs = isBusy ? rejection.retryAfterMs : undefined;
        if (pauseMs === undefined || this.#clock.now() + pauseMs >= deadline) throw rejection;
        await sleep(this.#clock, pauseMs);
      }
    } catch (error) {
      throw transportError(what, error);
    }
  }
}

async function* eventsIn(
  lines: AsyncIterable<string>,
  { kind, what }: { readonly kind: Kind; readonly what: string },
): AsyncGenerator<WatchEvent> {
  try {
    for await (const line of lines) yield eventOf(parseResponse(line), { kind, what });
  } catch (error) {
    throw transportError(what, error);
  }
}

function eventOf(
  { type, object }: JsonObject,
  { kind, what }: { readonly kind: Kind; readonly what: string },
): WatchEvent {
  switch (type) {
    case 'ADDED':
    case 'MODIFIED':
    case 'DELETED':
      return { type, object: readObject(object, kind) };
    case 'BOOKMARK':
      return { type, resourceVersion: versionOf(object) };
    default:
      throw watchError(what, object);
  }
}

function versionOf(value: unknown): string {
  const metadata = isObject(value) && isObject(value['metadata']) ? value['metadata'] : {};
  const version = metadata['resourceVersion'];
  return typeof version === 'string' ? version : '';
}

async function readResponse(response: IncomingMessage) {
  const { statusCode: status = 0, headers } = response;
  return { status, retryAfter: headers['retry-after'], text: await readText(response) };
}
