// HTTP client for the nodes of one cluster. Any node can report on the entire cluster, so the first
// response is enough. The client uses pod IPs, because a Service hides which node responded and its
// DNS name may not resolve yet.

import { HEALTH, RESTORE, type Restore } from '../../lib/api/admin/activity.ts';
import { CLUSTER, SAFETY, type Safety, STORE } from '../../lib/api/admin/cluster.ts';
import { excerptOf, reasonOf } from '../../lib/kernel/error-text.ts';
import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';
import { checked, type JsonOf, listOf, type Shape } from '../../lib/kernel/json-shape.ts';
import { formatHostPort } from '../../lib/kernel/quantity.ts';
import { CLIENT_PORT } from '../cluster/names.ts';
import {
  type DatabaseView,
  errorTextIn,
  type NodeEndpoint,
  type NodeReport,
  type NodeTls,
  readDatabase,
  readReport,
} from './database-view.ts';

/** Sends one HTTP request with a timeout. Production uses `httpFetch`, and tests inject a fake. */
export type Fetch = (
  url: string,
  request: {
    readonly method: string;
    readonly body?: string;
    readonly timeoutMs: number;
    /** A longer response is an error. */
    readonly lengthMax?: number;
    readonly tls: NodeTls | undefined;
  },
) => Promise<{ readonly status: number; readonly text: string }>;

interface Call {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: JsonObject;
}

/** The ID makes a retry idempotent: it cannot affect a successor with the same name. */
interface MemberKey {
  readonly name: string;
  readonly id: number;
}

/** Why there is no view: no node responds, or the nodes that respond find no Prophet leader. */
export type NoView = 'unreachable' | 'leaderless';

export interface Contact {
  readonly database: DatabaseView | NoView;
  /** Why the first request failed, such as a rejected certificate. '' if there is a view. */
  readonly contactProblem: string;
}

/** Longer than an election, but short enough to keep the status current. */
const TIMEOUT_MS = 3_000;

/** Limits the nodes tried per view, because each unreachable node costs a timeout. */
const NODES_TRIED_MAX = 4;

/** The node responded but cannot serve the request, because it finds no Prophet leader. */
class NodeError extends Error {
  override readonly name = 'NodeError';
}

/** The node has no such keyspace, user or role. */
export class NotFoundError extends Error {
  override readonly name = 'NotFoundError';
}

export class DatabaseClient {
  readonly #fetch: Fetch;

  constructor(fetch: Fetch) {
    this.#fetch = fetch;
  }

  /** Another cluster may respond at a pod IP that was reused, so the cluster id must match. */
  async view(nodes: readonly NodeEndpoint[], clusterId: string): Promise<Contact> {
    let cause: NoView = 'unreachable';
    let contactProblem = '';
    for (const node of nodes.slice(0, NODES_TRIED_MAX)) {
      try {
        const [cluster, { stores }] = await Promise.all([
          this.get(node, { path: '/v1/cluster', shape: CLUSTER }),
          this.get(node, { path: '/v1/stores', shape: { stores: listOf(STORE) } }),
        ]);
        const view = { ...readDatabase(cluster, stores), source: node };
        if (view.clusterId === clusterId) return { database: view, contactProblem: '' };
        contactProblem ||= `a node belongs to cluster ${excerptOf(view.clusterId)}, not to ${clusterId}: if this persists, correct spec.clusterID`;
      } catch (error) {
        // This node is starting, stopping or partitioned, so try the next one.
        if (error instanceof NodeError) cause = 'leaderless';
        contactProblem ||= excerptOf(describeFailure(error));
      }
    }
    return { database: cause, contactProblem };
  }

  /** Undefined if the node does not respond, or does not accept the operator's certificate yet. */
  report(node: NodeEndpoint): Promise<NodeReport | undefined> {
    return this.get(node, { path: '/v1/health', shape: HEALTH }).then(readReport, () => undefined);
  }

  /** Undefined if the node does not respond, or cannot reach every shard. */
  restore(node: NodeEndpoint): Promise<Restore | undefined> {
    return this.get(node, { path: '/v1/restore', shape: RESTORE }).catch(() => undefined);
  }

  safety(node: NodeEndpoint, storeId: number): Promise<Safety> {
    return this.get(node, { path: `/v1/stores/${storeId}/safety`, shape: SAFETY });
  }

  async drain(node: NodeEndpoint, storeId: number): Promise<void> {
    await this.request(node, { method: 'POST', path: `/v1/stores/${storeId}/drain` });
  }

  async cancelDrain(node: NodeEndpoint, storeId: number): Promise<void> {
    await this.request(node, { method: 'DELETE', path: `/v1/stores/${storeId}/drain` });
  }

  async unprotect(node: NodeEndpoint): Promise<void> {
    await this.request(node, { method: 'DELETE', path: '/v1/auth/protection' });
  }

  /** `force` tells Prophet that all members are configured with `--join`. */
  async addMember(
    node: NodeEndpoint,
    body: { readonly name: string; readonly address: string; readonly force: boolean },
  ): Promise<void> {
    await this.request(node, { method: 'POST', path: '/v1/prophet/members', body });
  }

  async removeMember(
    node: NodeEndpoint,
    { name, id, force }: MemberKey & { readonly force: boolean },
  ): Promise<void> {
    const path = `/v1/prophet/members/${name}`;
    const query = { id: String(id), force: String(force) };
    await this.request(node, { method: 'DELETE', path, query });
  }

  async replaceMember(node: NodeEndpoint, { name, id }: MemberKey): Promise<void> {
    const path = `/v1/prophet/members/${name}/replace`;
    await this.request(node, { method: 'POST', path, query: { id: String(id) } });
  }

  async get<S extends Shape>(
    node: NodeEndpoint,
    { path, shape }: { readonly path: string; readonly shape: S },
  ): Promise<JsonOf<S>> {
    return checked(await this.request(node, { method: 'GET', path }), shape);
  }

  async request(node: NodeEndpoint, call: Call): Promise<JsonObject> {
    const { method, path } = call;
    const query = new URLSearchParams({ ...call.query, timeout: String(TIMEOUT_MS) });
    const { host, tls } = node;
    const scheme = tls === undefined ? 'http' : 'https';
    const url = `${scheme}://${formatHostPort({ host, port: CLIENT_PORT })}${path}?${query}`;
    const content = call.body === undefined ? {} : { body: JSON.stringify(call.body) };
    const { status, text } = await this.#fetch(url, {
      method,
      ...content,
      tls,
      timeoutMs: TIMEOUT_MS,
    });
    const body: unknown = parseBody({ status, text });
    if (status >= 400 && status < 500 && status !== 408 && status !== 429) {
      // The node rejected the request, so the message is its own.
      const message = errorTextIn(body) || `The node responded with HTTP ${status}`;
      throw status === 404 ? new NotFoundError(message) : new Error(message);
    }
    if (status >= 300 || !isObject(body))
      throw new NodeError(errorTextIn(body) || `${host} responded with HTTP ${status}`);
    return body;
  }
}

/** Omits the local port, which differs each time, because each status change causes a reconcile. */
export function describeFailure(error: unknown): string {
  return reasonOf(error).replace(/ - Local \(.*?\)/, '');
}

/** A body that is not JSON comes from something else than a node, such as a service mesh. */
function parseBody({ status, text }: Awaited<ReturnType<Fetch>>): unknown {
  try {
    return text === '' ? {} : JSON.parse(text);
  } catch {
    throw new Error(`HTTP ${status} without a JSON body: ${excerptOf(text)}`);
  }
}
