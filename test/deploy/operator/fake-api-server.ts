// A fake API server over real HTTP, for the operator's tests. It serves the objects of
// `object-store.ts` with the paths, responses and watches of the real server, and injects faults on
// demand. Its assumptions are listed there and here, and were checked against kube-apiserver
// 1.34.4:
//
// - List items do not state their kind, but watched objects do.
// - A watch whose version is too old is accepted, and reports 410 in its stream.
// - With a selector, an object that no longer matches is reported as deleted.
// - A bookmark contains only a version.

import { writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text as readAll } from 'node:stream/consumers';
import type { Credentials } from '../../../src/operator/kube/credentials.ts';
import { KINDS, type Kind, type ObjectKey } from '../../../src/operator/kube/kube-client.ts';
import type { KubeObject } from '../../../src/operator/kube/objects.ts';
import { FakeWatches, statusOf } from './fake-watches.ts';
import { selects } from './label-selector.ts';
import { ApiError, ObjectStore } from './object-store.ts';

export interface Fault {
  /** Matches the requests that the fault affects, such as `GET /api/v1/pods?watch=true`. */
  readonly on: RegExp;
  /** The number of requests to affect. Defaults to one. */
  readonly times?: number;
  /** `silence` accepts the request and never responds. `cut` closes the connection. */
  readonly outcome?:
    | 'silence'
    | 'cut'
    | { readonly status: number; readonly reason?: string; readonly retryAfterSeconds?: number };
  /** Runs just before the request is handled, to simulate a concurrent writer. */
  readonly before?: () => void;
}

interface Target {
  readonly kind: Kind;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly subresource: string | undefined;
}

export class FakeApiServer {
  readonly objects = new ObjectStore();
  readonly watches: FakeWatches;
  /** Method and path of every request so far. */
  readonly requests: string[] = [];
  /** By path. Like a real server, this one has no optional CRDs unless a test lists them here. */
  readonly documents = new Map<string, object>([
    ['/.well-known/openid-configuration', { issuer: 'https://issuer.test' }],
    ['/openid/v1/jwks', { keys: [{ kty: 'EC', kid: 'first' }] }],
  ]);
  /** The only token that it accepts. */
  token = 'sesame';
  /** The total number of connections opened. */
  connections = 0;
  readonly #server: Server;
  readonly #faults: (Fault & { times: number })[] = [];
  /** The remaining items of each list, by continue token. */
  readonly #pages = new Map<
    string,
    { readonly rest: readonly KubeObject[]; readonly version: number }
  >();

  private constructor() {
    this.watches = new FakeWatches(this.objects);
    this.#server = createServer((request, response) => {
      this.#handle(request, response).catch((error: unknown) => sendError(response, error));
    });
    this.#server.on('connection', () => {
      this.connections += 1;
    });
  }

  static async start(): Promise<FakeApiServer> {
    const fake = new FakeApiServer();
    await new Promise<void>((resolve) => fake.#server.listen(0, '127.0.0.1', resolve));
    return fake;
  }

  /** Returns the path of a file with which a real operator process reaches this server. */
  async writeKubeconfig(directory: string): Promise<string> {
    const path = join(directory, 'kubeconfig');
    const kubeconfig = {
      clusters: [{ name: 'test', cluster: { server: this.url, 'insecure-skip-tls-verify': true } }],
      users: [{ name: 'test', user: { token: this.token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'current-context': 'test',
    };
    await writeFile(path, JSON.stringify(kubeconfig));
    return path;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get credentials(): Credentials {
    return {
      server: this.url,
      forRequest: async () => ({ headers: { authorization: `Bearer ${this.token}` } }),
    };
  }

  fault(fault: Fault): void {
    this.#faults.push({ times: 1, ...fault });
  }

  /** Expires all continue tokens and all old versions for watches. */
  forgetChanges(): void {
    this.objects.forgetChanges();
    this.#pages.clear();
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const line = `${request.method} ${request.url}`;
    this.requests.push(line);
    const body = await readAll(request);
    if (this.#injectFault(line, response)) return;
    if (request.headers.authorization !== `Bearer ${this.token}`) {
      throw new ApiError(401, 'Unauthorized', 'Unauthorized');
    }
    const url = new URL(request.url ?? '', this.url);
    const document = this.documents.get(url.pathname);
    if (document !== undefined) {
      response.end(JSON.stringify(document));
      return;
    }
    const target = targetOf(url.pathname);
    if (url.searchParams.get('watch') === 'true') {
      this.watches.open({ ...target, query: url.searchParams }, response);
      return;
    }
    const result = this.#respond(request, { target, query: url.searchParams, body });
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify(result));
  }

  /** Returns true if the fault replaced the response. */
  #injectFault(line: string, response: ServerResponse): boolean {
    const fault = this.#faults.find(({ on, times }) => times > 0 && on.test(line));
    if (fault === undefined) return false;
    fault.times -= 1;
    fault.before?.();
    const { outcome } = fault;
    if (outcome === undefined) return false;
    if (outcome === 'cut') response.destroy();
    if (typeof outcome === 'string') return true;
    if (outcome.retryAfterSeconds !== undefined) {
      response.setHeader('retry-after', outcome.retryAfterSeconds);
    }
    sendError(response, new ApiError(outcome.status, outcome.reason ?? '', 'as the test wants it'));
    return true;
  }

  #respond(
    request: IncomingMessage,
    call: { readonly target: Target; readonly query: URLSearchParams; readonly body: string },
  ): unknown {
    const { target, query, body } = call;
    const { kind, namespace, name = '' } = target;
    const key: ObjectKey = { namespace, name };
    switch (request.method) {
      case 'GET':
        return name === '' ? this.#list(target, query) : this.#get(kind, key);
      case 'POST':
        return this.objects.create(kind, JSON.parse(body));
      case 'PUT':
        return this.objects.replace(kind, JSON.parse(body));
      case 'PATCH':
        return request.headers['content-type'] === 'application/merge-patch+json'
          ? this.objects.patch(kind, key, JSON.parse(body))
          : this.#apply(request, call);
      case 'DELETE':
        return this.objects.askToDelete(kind, key, JSON.parse(body || '{}').preconditions?.uid);
      default:
        throw new ApiError(405, 'MethodNotAllowed', `${request.method} is not supported`);
    }
  }

  #get(kind: Kind, key: ObjectKey): KubeObject {
    const object = this.objects.get(kind, key);
    if (object !== undefined) return object;
    throw new ApiError(404, 'NotFound', `${kind.plural} "${key.name}" not found`);
  }

  #apply(
    { headers }: IncomingMessage,
    call: { readonly target: Target; readonly query: URLSearchParams; readonly body: string },
  ): KubeObject {
    const { target, query, body } = call;
    const manager = query.get('fieldManager');
    if (headers['content-type'] !== 'application/apply-patch+yaml' || manager === null) {
      throw new ApiError(
        415,
        'UnsupportedMediaType',
        'this server takes only applied objects and merge patches',
      );
    }
    const isStatus = target.subresource === 'status';
    return this.objects.apply(target.kind, JSON.parse(body), { manager, isStatus });
  }

  #list({ kind, namespace }: Target, query: URLSearchParams): unknown {
    const token = query.get('continue');
    const page = token === null ? undefined : this.#pages.get(token);
    if (token !== null && page === undefined) {
      throw new ApiError(410, 'Expired', 'The provided continue parameter is too old');
    }
    const selector = query.get('labelSelector') ?? '';
    const { rest, version } = page ?? {
      rest: this.objects.list(kind, namespace).filter((object) => selects(selector, object)),
      version: this.objects.version,
    };
    const limit = Number(query.get('limit')) || rest.length;
    const metadata: Record<string, string> = { resourceVersion: `${version}` };
    if (rest.length > limit) {
      metadata['continue'] = `${version}-${rest.length - limit}`;
      this.#pages.set(metadata['continue'], { rest: rest.slice(limit), version });
    }
    const items = rest.slice(0, limit).map(({ kind: _, apiVersion: __, ...item }) => item);
    return { kind: `${kind.kind}List`, apiVersion: kind.apiVersion, metadata, items };
  }
}

function sendError(response: ServerResponse, error: unknown): void {
  const failure =
    error instanceof ApiError ? error : new ApiError(500, 'InternalError', String(error));
  response.writeHead(failure.status, { 'content-type': 'application/json' });
  response.end(JSON.stringify(statusOf(failure)));
}

function targetOf(path: string): Target {
  const match =
    /^\/apis?\/((?:[^/]+\/)?v\w+)(?:\/namespaces\/([^/]+))?\/([^/]+)(?:\/([^/]+))?(?:\/([^/]+))?$/.exec(
      path,
    );
  const [, apiVersion, namespace, plural, name, subresource] = match ?? [];
  const kind = Object.values(KINDS).find(
    (known) => known.apiVersion === apiVersion && known.plural === plural,
  );
  if (kind !== undefined) return { kind, namespace, name, subresource };
  throw new ApiError(404, 'NotFound', 'the server could not find the requested resource');
}
