import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server, setGlobalProxyFromEnv } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { pipeline } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { TestAuthority } from '../../lib/tls/testing/test-authority.ts';
import { findFreeAddress } from '../../node/core/transport/testing/free-address.ts';
import { waitUntilReady } from '../local/readiness.ts';
import { runMkv } from '../testing/run-mkv.ts';
import { exchange } from './http-exchange.ts';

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

const GET = { method: 'GET', signal: AbortSignal.timeout(100_000) };

async function start(context: TestContext, server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('requests without credentials share a connection', async (context) => {
  const server = createServer(({ socket }, response) => response.end(`${socket.remotePort}`));
  const url = `http://${await start(context, server)}`;
  assert.deepEqual(await exchange(url, GET), await exchange(url, GET));
});

test('a redirect never turns a write into a read, and a loop ends', async (context) => {
  const methods: unknown[] = [];
  const server = createServer(({ method }, response) => {
    methods.push(method);
    response.writeHead(302, { location: '/' }).end();
  });
  const url = `http://${await start(context, server)}`;
  assert.equal((await exchange(url, { ...GET, method: 'POST' })).status, 302);
  assert.deepEqual(methods, ['POST']);
  assert.equal((await exchange(url, GET)).status, 302);
  assert.equal(methods.length, 1 + 21);
});

test('an untrusted server gets no request, and the error names its authority', async (context) => {
  const tls = await (await TestAuthority.create()).issue('matrixkv://demo/node');
  const other = await (await TestAuthority.create()).issue('matrixkv://demo/node');
  const url = `https://${await start(
    context,
    createTlsServer(tls, () => assert.fail()),
  )}`;
  for (const security of [{}, { ca: async () => other.ca, token: async () => 'secret' }]) {
    await assert.rejects(exchange(url, { ...GET, ...security }), {
      name: 'NotConnectedError',
      message: /signed by .* not a trusted authority/,
    });
  }
});

test("only requests without credentials use Node's proxy settings", async (context) => {
  const tls = await (await TestAuthority.create()).issue('matrixkv://demo/node');
  const address = await start(
    context,
    createTlsServer(tls, (_request, response) => response.end()),
  );
  const seen: unknown[] = [];
  const proxy = createServer(({ url }, response) => response.end(`${seen.push(url)}`));
  proxy.on('connect', ({ url }, socket) => {
    seen.push(url);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    const upstream = connect(Number(address.split(':')[1]), '127.0.0.1');
    pipeline(socket, upstream, socket, () => {});
  });
  const proxyUrl = `http://${await start(context, proxy)}`;
  context.after(setGlobalProxyFromEnv({ HTTP_PROXY: proxyUrl, HTTPS_PROXY: proxyUrl }));
  await exchange(`https://${address}/a`, { ...GET, ca: async () => tls.ca });
  await exchange(`http://${address}/b`, GET);
  await assert.rejects(exchange(`https://${address}/c`, GET), { name: 'NotConnectedError' });
  const trusted = getCACertificates();
  context.after(() => setDefaultCACertificates(trusted));
  setDefaultCACertificates([tls.ca]);
  assert.equal((await exchange(`https://${address}/d`, GET)).status, 200);
  assert.deepEqual(seen, [`http://${address}/b`, address, address]);
});

test('an abort ends a request whose tunnel never completes its TLS handshake', async (context) => {
  const abort = new AbortController();
  const proxy = createServer();
  proxy.on('connect', (_request, socket) => {
    context.after(() => socket.destroy());
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    socket.once('data', () => abort.abort(new Error('too late')));
  });
  const address = await start(context, proxy);
  context.after(setGlobalProxyFromEnv({ HTTPS_PROXY: `http://${address}` }));
  await assert.rejects(
    exchange(`https://${address}`, { ...GET, signal: abort.signal }),
    /too late/,
  );
});
