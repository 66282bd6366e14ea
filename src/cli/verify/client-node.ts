// A node under test, reached through a client that connects to this node only. The client library
// may retry a write, but its session deduplicates the attempts, so each call is one operation from
// invocation to final result. Broken sessions would show up in the history.

import { type Client, connect } from '../../client/connect.ts';
import { keyAfter, prefixEnd, utf8 } from '../../lib/kernel/bytes.ts';
import type {
  CheckedCall,
  CheckedNode,
  CheckedPage,
  CheckedScan,
} from '../../lib/verify/checked-node.ts';
import type { Result } from '../../lib/verify/history.ts';
import type { Security } from '../http/endpoints.ts';
import { toClientOptions } from '../key-client.ts';

/** The node's name in the output. */
export function nameOf(endpoint: string): string {
  return endpoint.replace(/^https?:\/\//, '');
}

export class ClientNode implements CheckedNode {
  readonly name: string;
  readonly #kv: Client;

  private constructor(name: string, kv: Client) {
    this.name = name;
    this.#kv = kv;
  }

  /** Throws if the node does not respond. */
  static async open(
    endpoint: string,
    { timeoutMs, ...security }: Security & { readonly timeoutMs: number },
  ): Promise<ClientNode> {
    const alone = { discover: false, waitForReady: false } as const;
    const options = toClientOptions({ endpoints: [endpoint], ...security });
    const kv = await connect({ ...options, timeoutMs, ...alone });
    return new ClientNode(nameOf(endpoint), kv);
  }

  async perform({ key, action, timeoutMs }: CheckedCall): Promise<Result> {
    if (action.type === 'get') {
      const item = await this.#kv.get(key, { timeoutMs });
      if (item === undefined) return { type: 'absent' };
      return { type: 'found', value: item.text, version: item.version };
    }
    const { precondition: onlyIf } = action;
    const options = { timeoutMs, ...(onlyIf && { onlyIf }) };
    const { applied, existed, version } =
      action.type === 'put'
        ? await this.#kv.put(key, action.value, options)
        : await this.#kv.delete(key, options);
    return { type: 'written', applied, existed, version };
  }

  /**
   * The last key of a page marks the start of the next. One extra item shows whether a next page
   * exists.
   */
  async scan({ prefix, isReverse, limit, next, timeoutMs }: CheckedScan): Promise<CheckedPage> {
    const start = next === undefined || isReverse ? utf8(prefix) : keyAfter(utf8(next));
    const end = next === undefined || !isReverse ? prefixEnd(utf8(prefix)) : utf8(next);
    const asked = { start, end, limit: limit + 1, reverse: isReverse, timeoutMs };
    const items = [];
    for await (const { name, text, version } of this.#kv.scan(asked))
      items.push({ key: name, value: text, version });
    const page = items.slice(0, limit);
    return { items: page, next: items.length > limit ? page.at(-1)?.key : undefined };
  }

  close(): Promise<void> {
    return this.#kv.close();
  }
}
