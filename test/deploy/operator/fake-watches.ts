// The watches of the fake API server, with fault injection.

import type { ServerResponse } from 'node:http';
import type { Kind } from '../../../src/operator/kube/kube-client.ts';
import { selects } from './label-selector.ts';
import { ApiError, type ObjectStore, type StoredChange } from './object-store.ts';

interface Watched {
  readonly kind: Kind;
  readonly namespace: string | undefined;
  readonly query: URLSearchParams;
}

interface Watch extends Watched {
  readonly response: ServerResponse;
  isSilent: boolean;
  /** The watch sends nothing more, whether or not its connection is open. */
  forget(): void;
}

export class FakeWatches {
  readonly #objects: ObjectStore;
  readonly #open = new Set<Watch>();

  constructor(objects: ObjectStore) {
    this.#objects = objects;
  }

  /** The number of open watches, of one kind or of all kinds. */
  count(kind?: Kind): number {
    return this.#of(kind).length;
  }

  /** Ends the watches normally, like the server's timeout. */
  end(kind?: Kind): void {
    for (const watch of this.#of(kind)) finish(watch);
  }

  /** Breaks the connections in the middle of a line. */
  cut(kind?: Kind): void {
    for (const { response, forget } of this.#of(kind)) {
      forget();
      response.write('{"type":"MODIFIED","object":{"metad', () => response.destroy());
    }
  }

  /** Keeps the watches open but delivers no more events. */
  silence(kind?: Kind): void {
    for (const watch of this.#of(kind)) watch.isSilent = true;
  }

  /** Resumes the watches without the events that they missed. */
  speak(kind?: Kind): void {
    for (const watch of this.#of(kind)) watch.isSilent = false;
  }

  /** Fails the watches because their version is too old. */
  expire(kind?: Kind): void {
    for (const watch of this.#of(kind)) {
      send(watch, 'ERROR', statusOf(new ApiError(410, 'Expired', 'too old resource version')));
      finish(watch);
    }
  }

  sendBookmarks(kind?: Kind): void {
    for (const watch of this.#of(kind)) {
      if (watch.query.get('allowWatchBookmarks') !== 'true') continue;
      const metadata = { resourceVersion: `${this.#objects.version}`, creationTimestamp: null };
      const { kind: name, apiVersion } = watch.kind;
      send(watch, 'BOOKMARK', { kind: name, apiVersion, metadata });
    }
  }

  open(watched: Watched, response: ServerResponse): void {
    let unwatch = (): void => {};
    const forget = (): void => {
      unwatch();
      this.#open.delete(watch);
    };
    const watch: Watch = { ...watched, response, isSilent: false, forget };
    response.writeHead(200, { 'content-type': 'application/json' });
    response.flushHeaders();
    response.on('close', forget);
    this.#open.add(watch);
    try {
      const version = Number(watched.query.get('resourceVersion'));
      unwatch = this.#objects.watch(version, (change) => notify(watch, change));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      send(watch, 'ERROR', statusOf(error));
      finish(watch);
    }
  }

  #of(kind: Kind | undefined): readonly Watch[] {
    return [...this.#open].filter((watch) => kind === undefined || watch.kind.kind === kind.kind);
  }
}

function finish({ response, forget }: Watch): void {
  forget();
  response.end();
}

function notify(watch: Watch, { kind, before, after, isGone }: StoredChange): void {
  if (kind.plural !== watch.kind.plural) return;
  if (watch.namespace !== undefined && after.metadata.namespace !== watch.namespace) return;
  const selector = watch.query.get('labelSelector') ?? '';
  const wasSeen = before !== undefined && selects(selector, before);
  const isSeen = !isGone && selects(selector, after);
  if (isSeen) send(watch, wasSeen ? 'MODIFIED' : 'ADDED', after);
  else if (wasSeen) send(watch, 'DELETED', after);
}

function send(watch: Watch, type: string, object: unknown): void {
  if (!watch.isSilent) watch.response.write(`${JSON.stringify({ type, object })}\n`);
}

export function statusOf({ status, reason, message }: ApiError): unknown {
  return { kind: 'Status', apiVersion: 'v1', status: 'Failure', message, reason, code: status };
}
