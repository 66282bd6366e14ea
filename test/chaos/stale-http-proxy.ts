// An HTTP/1 proxy for one node that occasionally returns a stale read: the first value that it saw
// for the key. It forwards everything else unchanged. The node need not be running yet.

import { createServer, type IncomingHttpHeaders, request, type ServerResponse } from 'node:http';

interface Seen {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

interface StaleHttpProxy {
  readonly url: string;
  close(): Promise<void>;
}

/** Every n-th read of a key that has changed returns the stale value. */
const LIE_EVERY = 5;

export async function startStaleHttpProxy(node: string): Promise<StaleHttpProxy> {
  const first = new Map<string, Seen>();
  let changed = 0;
  const choose = (path: string, now: Seen): Seen => {
    const old = first.get(path);
    if (old === undefined) first.set(path, now);
    if (old === undefined || old.headers.etag === now.headers.etag) return now;
    changed += 1;
    if (changed % LIE_EVERY !== 0) return now;
    return old;
  };
  const server = createServer((incoming, response) => {
    const { method = 'GET', url = '/', headers } = incoming;
    const isKeyRead = method === 'GET' && url.startsWith('/v1/kv/');
    const outgoing = request(`${node}${url}`, { method, headers }, (answer) => {
      const parts: Buffer[] = [];
      answer.on('data', (part: Buffer) => parts.push(part));
      answer.on('end', () => {
        const now = {
          status: answer.statusCode ?? 0,
          headers: answer.headers,
          body: Buffer.concat(parts),
        };
        reply(response, isKeyRead && now.status === 200 ? choose(url, now) : now);
      });
    });
    outgoing.on('error', () => response.destroy());
    incoming.pipe(outgoing);
  });
  await new Promise<void>((resolve) => server.listen({ host: '127.0.0.1', port: 0 }, resolve));
  const address = server.address();
  if (typeof address !== 'object' || address === null) throw new Error('The proxy has no port');
  return {
    url: `http://127.0.0.1:${address.port}`,
    close: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

function reply(response: ServerResponse, { status, headers, body }: Seen): void {
  const { connection: _connection, 'transfer-encoding': _encoding, ...kept } = headers;
  response.writeHead(status, kept).end(body);
}
