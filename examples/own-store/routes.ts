// The HTTP API, which every node serves: GET, PUT and DELETE of /keys/KEY, and GET /status.

import type { IncomingMessage, RequestListener } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { AssertionError } from '../../src/lib/kernel/assert.ts';
import { EMPTY, utf8 } from '../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../src/lib/kernel/errors.ts';
import type { WriteSession } from '../../src/lib/kernel/write-session.ts';
import type { Operation } from '../../src/node/core/routing/shard-operation.ts';
import type { CoreNode } from '../../src/node/wiring/core-node.ts';
import type { Write } from './machine.ts';
import { DELETE, GET, PUT } from './operations.ts';

type Reply = [status: number, body: Uint8Array | object];

const KEY_PATH = /^\/keys\/([\w.-]{1,256})$/;
const VALUE_BYTES_MAX = 65_536;
const TIMEOUT_MS = 10_000;

export function routesOf({ router, cluster }: CoreNode): RequestListener {
  /** Each write takes a session for itself. `router.admit` bounds their number. */
  const idleSessions: WriteSession[] = [];

  async function serve(request: IncomingMessage): Promise<Reply> {
    const { method, url = '', headers } = request;
    const call = { deadline: cluster.clock.now() + TIMEOUT_MS };
    if (method === 'GET' && url === '/status') return [200, await status(call.deadline)];
    const key = utf8(KEY_PATH.exec(url)?.[1] ?? '');
    if (key.length === 0) return [400, { error: `The path must match ${KEY_PATH.source}` }];
    if (method === 'GET') {
      const { value } = await router.attempts(GET, { key }, call).run();
      return value === undefined ? [404, { error: 'No such key' }] : [200, value];
    }
    if (method !== 'PUT' && method !== 'DELETE') return [405, { error: 'Use GET, PUT or DELETE' }];
    if (method === 'PUT' && !(Number(headers['content-length']) <= VALUE_BYTES_MAX))
      return [400, { error: `A value needs a Content-Length of at most ${VALUE_BYTES_MAX}` }];
    const change = method === 'PUT' ? { key, value: await buffer(request) } : { key };
    const operation: Operation<Write, number> = method === 'PUT' ? PUT : DELETE;
    const writer = idleSessions.pop() ?? router.openSession();
    // All attempts carry the same session and sequence number, so the machine applies only one.
    const revision = await writer
      .write((session) => router.attempts(operation, { ...change, session }, call))
      .finally(() => idleSessions.push(writer));
    return [200, { revision }];
  }

  /** Asks Prophet, the placement service, which nodes hold the shard. */
  async function status(deadline: number): Promise<object> {
    const all = { start: EMPTY, end: EMPTY, limit: 0 };
    const { routes } = await cluster.prophet.routes(all, deadline);
    const nameOf = ({ storeId = 0 } = {}) => cluster.addressBook.store(storeId)?.name;
    const voters = routes[0]?.shard.replicas.filter(({ role }) => role === 'voter') ?? [];
    return { leader: nameOf(routes[0]?.leader), voters: voters.map(nameOf).sort() };
  }

  return async (request, response) => {
    const [code, body] = await router.admit(() => serve(request)).catch(failure);
    response.writeHead(code).end(body instanceof Uint8Array ? body : `${JSON.stringify(body)}\n`);
  };
}

/** The outcome of a write is `not-applied`, or `unknown` if it may be applied, even later. */
function failure(error: unknown): Reply {
  if (error instanceof AssertionError) throw error; // A bug in the core ends the process.
  const { text, outcome } = MatrixError.from(error);
  return [503, { error: text, outcome }];
}
