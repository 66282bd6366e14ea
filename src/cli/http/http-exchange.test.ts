import assert from 'node:assert/strict';
import { createServer, type Server } from 'node:http';
import { test } from 'node:test';
import { findFreeAddress } from '../../node/core/transport/testing/free-address.ts';
import { waitUntilReady } from '../local/readiness.ts';
import { runMkv } from '../testing/run-mkv.ts';

/** Some of the ports that browsers, and `fetch` with them, refuse. */
const REFUSED_PORTS = [10_080, 6697, 6669, 6668, 6667, 6666, 6665, 6566, 5061, 5060, 4190, 4045];

/** At the first of these ports that is free. */
async function listen(server: Server): Promise<number> {
  for (const port of REFUSED_PORTS) {
    const isListening = await new Promise<boolean>((resolve) => {
      server.once('error', () => resolve(false));
      server.listen({ host: '127.0.0.1', port }, () => resolve(true));
    });
    if (isListening) return port;
  }
  throw new Error('None of the ports is free');
}

test('mkv reaches a node on a port that browsers block', async (context) => {
  const server = createServer((_request, response) => {
    response.end(JSON.stringify({ bootstrapped: true, stores: [] }));
  });
  const port = await listen(server);
  context.after(() => server.close());
  const node = { name: 'node0', httpPort: port, peerPort: 1, isProphet: true };
  assert.ok(await waitUntilReady([node], { signal: AbortSignal.timeout(60_000) }));
  const environment = { MKV_ENDPOINT: `127.0.0.1:${port}` };
  const { code, out } = await runMkv(['stores', '-o', 'json'], { environment });
  assert.deepEqual({ code, out }, { code: 0, out: '[]\n' });
});

test('mkv reports that nothing listens on a port that browsers block', async () => {
  const environment = { MKV_ENDPOINT: await findFreeAddress() };
  const { code, notes } = await runMkv(['stores'], { environment });
  assert.equal(code, 3);
  assert.match(notes, /No node is reachable at http:\/\/127.0.0.1:\d+ \(connection refused\)/);
});
