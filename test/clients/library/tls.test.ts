// The client's verification of certificates, against a node behind a TLS-terminating proxy.
// tls.long.test.ts covers nodes that terminate TLS themselves.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect as connectTcp } from 'node:net';
import { pipeline } from 'node:stream';
import { after, type TestContext, test } from 'node:test';
import { createServer } from 'node:tls';
import { type ClientOptions, connect } from '../../../src/client/connect.ts';
import type { KeyPair } from '../../../src/lib/tls/issue.ts';
import { DAY_MS, TestAuthority } from '../../../src/lib/tls/testing/test-authority.ts';
import { startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { findFreePorts } from '../../harness/free-ports.ts';

const URI = 'matrixkv://demo/node';
const authority = await TestAuthority.create();
const stranger = await TestAuthority.create('stranger');
const valid = await authority.issue(URI);
const tls = { ca: authority.cert };
const node = await startMemoryNode();
after(() => node.close());

/** With `grpc`, the proxy passes only HTTP/2, and presents that certificate to such clients. */
async function startProxy(context: TestContext, pair: KeyPair, grpc?: KeyPair): Promise<number> {
  const server = createServer({ ...pair, ALPNProtocols: ['h2'] }, (socket) => {
    if (grpc === undefined || socket.alpnProtocol === 'h2') {
      pipeline(socket, connectTcp(node.port, '127.0.0.1'), socket, () => {});
      return;
    }
    server.setSecureContext(grpc);
    socket.destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close());
  return (server.address() as AddressInfo).port;
}

async function assertWorks(options: ClientOptions): Promise<void> {
  await using kv = await connect(options);
  await kv.put('a', options.endpoints.join());
  assert.equal((await kv.get('a'))?.text, options.endpoints.join());
}

function assertFails(port: number, { text, ...rest }: { text: RegExp } & Partial<ClientOptions>) {
  const options = { endpoints: [`https://127.0.0.1:${port}`], tls, waitForReady: false, ...rest };
  return assert.rejects(connect(options), { code: 'UNAVAILABLE', text });
}

test('both protocols work over TLS, by name and by IP address', async (context) => {
  for (const grpc of [undefined, valid]) {
    const port = await startProxy(context, valid, grpc);
    await assertWorks({ endpoints: [`127.0.0.1:${port}`], tls });
    await assertWorks({
      endpoints: [`https://localhost:${port}`],
      tls: { ca: Buffer.from(tls.ca) },
    });
  }
});

test('a ca function is called for each connection', async (context) => {
  const port = await startProxy(context, valid);
  const answers = [stranger.cert, 'half a file', authority.cert];
  const ca = async (): Promise<string> => answers.shift() ?? authority.cert;
  await assertWorks({ endpoints: [`127.0.0.1:${port}`], tls: { ca } });
  assert.deepEqual(answers, []);
  await assertFails(port, {
    tls: { ca: () => assert.fail('gone') },
    text: /function failed: gone/,
  });
});

test('connect() names the cause and the remedy of a TLS failure', async (context) => {
  const expired = await authority.issue(URI, { notAfter: Date.now() - DAY_MS / 2 });
  const misnamed = await authority.issue(URI, { hosts: ['other.test'] });
  const longName = await TestAuthority.create('x'.repeat(5000));
  const cases: [KeyPair, RegExp][] = [
    [expired, /expired at .*: renew/],
    [misnamed, /only other.test: connect by one of its names/],
    [await stranger.issue(URI), /CN=stranger.*not a trusted authority.*tls.ca/],
    [await longName.issue(URI), /"CN=x{253}\.\.\.", which is not a trusted authority.*tls.ca/],
  ];
  for (const [pair, text] of cases) await assertFails(await startProxy(context, pair), { text });
  await assertFails(await startProxy(context, valid), { tls: undefined, text: /not a trusted/ });
  await assertFails(node.port, { text: /does not accept TLS/ });
});

test('the gRPC fallback verifies the authority and the IP address itself', async (context) => {
  const misnamed = await authority.issue(URI, { hosts: ['ip-address.invalid', '10.0.0.1'] });
  await assertFails(await startProxy(context, valid, misnamed), { text: /does not match/ });
  const foreign = await stranger.issue(URI);
  await assertFails(await startProxy(context, valid, foreign), { text: /self-signed certificate/ });
});

test('NODE_TLS_REJECT_UNAUTHORIZED=0 does not switch off verification', async (context) => {
  process.env['NODE_TLS_REJECT_UNAUTHORIZED'] = '0';
  context.after(() => delete process.env['NODE_TLS_REJECT_UNAUTHORIZED']);
  const foreign = await stranger.issue(URI);
  await assertFails(await startProxy(context, foreign), { text: /not a trusted authority/ });
  for (const host of ['127.0.0.1', 'localhost']) {
    const port = await startProxy(context, valid, foreign);
    await assertFails(port, { endpoints: [`${host}:${port}`], text: /self-signed|SELF_SIGNED/ });
  }
});

test('a node that is down does not hide the TLS failure of another', async () => {
  const endpoints = [`127.0.0.1:${node.port}`, `127.0.0.1:${await findFreePorts(1)}`];
  await assert.rejects(connect({ endpoints, tls, timeoutMs: 1_500 }), {
    code: 'TIMEOUT',
    text: /^(?=.*does not accept TLS)(?=.*connection refused)/,
  });
});

test("connect() ignores an application's own fields that do not request TLS", async () => {
  const own = { ts: 1, tps: 50, cls: {}, ca: 'California', secure: true, ssl: 'disable' };
  for (const fields of [own, { tls: null }, { tls: '' }] as object[]) {
    await assertWorks({ endpoints: [`127.0.0.1:${node.port}`], ...fields });
  }
});

test('connect() rejects options that would not encrypt as intended', async () => {
  const address = `127.0.0.1:${node.port}`;
  const cases: [object, RegExp][] = [
    [{ endpoints: [`http://${address}`], tls }, /is plain text/],
    [{ endpoints: [`https://${address}`, `http://${address}`] }, /is plain text/],
    [{ endpoints: [`https://${address}`], tls: false }, /requires TLS/],
    [{ ssl: true }, /did you mean "tls"/],
    [{ tsl: tls }, /did you mean "tls"/],
    [tls, /did you mean "tls"/],
    [{ tls: { caFile: 'ca.crt' } }, /"caFile" of tls is unknown/],
    [{ tls: { ca: 'ca.crt' } }, /not its path/],
    [{ tls: { ca: '' } }, /not a list of PEM/],
    [{ tls: 'true' }, /must be true or an object/],
    [{ token: 'secret' }, /never sent in plain text/],
    [{ token: () => 'secret', tls: false }, /never sent in plain text/],
    [{ tls, token: '\n' }, /token is empty/],
    [{ tls, token: 'Bearer secret' }, /^(?!.*secret).*one word/],
    [{ tls, token: '/var/run/matrixkv/token' }, /not its path/],
    [{ tls, token: 'app.token' }, /not its path/],
    [{ tls: { cert: valid.cert } }, /needs both/],
    [{ tls: { cert: 'tls.crt', key: 'tls.key' } }, /not its path/],
    [{ tls: { cert: authority.cert, key: valid.key } }, /tls.key does not match/],
  ];
  for (const [options, text] of cases) {
    const connecting = connect({ endpoints: [address], ...options });
    await assert.rejects(connecting, { code: 'INVALID_ARGUMENT', text });
  }
});
