import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { waitUntilReady } from './readiness.ts';

const NOT_READY = `readyz failed
[-] store: Prophet has not registered the store yet
[-] prophet: waiting for a majority of the Prophet members
`;

test('the readiness message is one short line for any number of nodes', async () => {
  const server = createServer((_request, response) => {
    response.writeHead(503).end(NOT_READY);
  });
  await new Promise<void>((resolve) => server.listen({ host: '127.0.0.1', port: 0 }, resolve));
  const address = server.address();
  assert.ok(typeof address === 'object' && address !== null);
  const tell = async (count: number): Promise<string> => {
    const told = Promise.withResolvers<string>();
    const stop = new AbortController();
    const nodes = Array.from({ length: count }, (_, index) => ({
      name: `node${index}`,
      httpPort: address.port,
      peerPort: 1,
      isProphet: true,
    }));
    const waiting = waitUntilReady(nodes, { signal: stop.signal, onProgress: told.resolve });
    const problem = await told.promise;
    stop.abort();
    assert.equal(await waiting, false);
    return problem;
  };
  try {
    const why = 'Prophet has not registered the store yet';
    assert.equal(await tell(1), `node0 (${why})`);
    assert.equal(await tell(3), `node0, node1, node2 (node0: ${why})`);
    assert.equal(await tell(9), `9 nodes (node0: ${why})`);
  } finally {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  }
});
