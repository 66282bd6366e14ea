// Asks the nodes of one cluster, over HTTP and at their pods' addresses: any node answers for all,
// so the first one that does will do. A Service could not tell which one was asked, and its name
// may not be known yet.

import { isObject, type JsonObject, objectsIn } from '../../kernel/json-reader.ts';
import { formatHostPort } from '../../kernel/quantity.ts';
import { USER_PORT } from '../cluster/names.ts';
import {
  type DatabaseView,
  errorTextIn,
  readDatabase,
  readSafety,
  type Safety,
} from './database-view.ts';

/** One HTTP request with a time limit of its own; `fetch` behind it, or a test's. */
export type Fetch = (
  url: string,
  request: { readonly method: string; readonly body?: string; readonly timeoutMs: number },
) => Promise<{ readonly status: number; readonly text: string }>;

interface Call {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: JsonObject;
}

/** The id makes a repeated request harmless: it cannot affect a successor of the same name. */
interface MemberKey {
  readonly name: string;
  readonly id: number;
}

/** Why nothing is known: no node answers, or those that do find no leader of Prophet. */
export type Silence = 'unreachable' | 'leaderless';

/** Longer than an election, shorter than the patience of whoever waits for a status. */
const TIMEOUT_MS = 3_000;

/** Of many nodes so many are asked: with each that is silent a time limit passes. */
const ASKED_MAX = 4;

/** A node answers, but cannot tell: it finds no leader of Prophet. */
class NodeError extends Error {
  override readonly name = 'NodeError';
}

/** A node understood the order and refuses it; its own sentence says why. */
class RefusedError extends Error {
  override readonly name = 'RefusedError';
}

export class DatabaseClient {
  readonly #fetch: Fetch;

  constructor(fetch: Fetch) {
    this.#fetch = fetch;
  }

  /** Another cluster may respond at a pod IP that was reused, so the cluster id must match. */
  async view(addresses: readonly string[], clusterId: string): Promise<DatabaseView | Silence> {
    let silence: Silence = 'unreachable';
    for (const address of addresses.slice(0, ASKED_MAX)) {
      try {
        const [cluster, { stores }] = await Promise.all([
          this.#ask(address, { method: 'GET', path: '/v1/cluster' }),
          this.#ask(address, { method: 'GET', path: '/v1/stores' }).then((answer) => ({
            stores: objectsIn(answer, 'stores'),
          })),
        ]);
        const view = { ...readDatabase(cluster, stores), source: address };
        if (view.clusterId === clusterId) return view;
      } catch (error) {
        // This node is starting, ending or cut off: the next one may know.
        if (error instanceof NodeError) silence = 'leaderless';
      }
    }
    return silence;
  }

  async safety(address: string, storeId: number): Promise<Safety> {
    const path = `/v1/stores/${storeId}/safety`;
    return readSafety(await this.#ask(address, { method: 'GET', path }));
  }

  async drain(address: string, storeId: number): Promise<void> {
    await this.#ask(address, { method: 'POST', path: `/v1/stores/${storeId}/drain` });
  }

  async cancelDrain(address: string, storeId: number): Promise<void> {
    await this.#ask(address, { method: 'DELETE', path: `/v1/stores/${storeId}/drain` });
  }

  /** `force` asserts that the members' configuration has `--join`. */
  async addMember(
    address: string,
    body: { readonly name: string; readonly address: string; readonly force: boolean },
  ): Promise<void> {
    await this.#ask(address, { method: 'POST', path: '/v1/prophet/members', body });
  }

  async removeMember(
    address: string,
    { name, id, force }: MemberKey & { readonly force: boolean },
  ): Promise<void> {
    const path = `/v1/prophet/members/${name}`;
    await this.#ask(address, {
      method: 'DELETE',
      path,
      query: { id: String(id), force: String(force) },
    });
  }

  async replaceMember(address: string, { name, id }: MemberKey): Promise<void> {
    const path = `/v1/prophet/members/${name}/replace`;
    await this.#ask(address, { method: 'POST', path, query: { id: String(id) } });
  }

  async #ask(address: string, call: Call): Promise<JsonObject> {
    const { method, path } = call;
    const query = new URLSearchParams({ ...call.query, timeout: String(TIMEOUT_MS) });
    const url = `http://${formatHostPort({ host: address, port: USER_PORT })}${path}?${query}`;
    const content = call.body === undefined ? {} : { body: JSON.stringify(call.body) };
    const { status, text } = await this.#fetch(url, { method, ...content, timeoutMs: TIMEOUT_MS });
    const body: unknown = text === '' ? {} : JSON.parse(text);
    if (status >= 400 && status < 500 && status !== 408 && status !== 429) {
      throw new RefusedError(errorTextIn(body) || `The node answers ${status}`);
    }
    if (status >= 300 || !isObject(body))
      throw new NodeError(errorTextIn(body) || `${address} answers ${status}`);
    return body;
  }
}
