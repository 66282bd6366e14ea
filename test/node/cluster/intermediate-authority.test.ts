// Real handshakes with an intermediate authority as the only certificate in ca.crt.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Client, credentials } from '@grpc/grpc-js';
import { connect } from '../../../src/client/connect.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { CredentialStore } from '../../../src/lib/tls/credential-store.ts';
import {
  DAY_MS,
  TestAuthority,
  type TestCredentials,
  writeTlsDirectory,
} from '../../../src/lib/tls/testing/test-authority.ts';
import { trustOnly, verifyingConnector } from '../../../src/lib/wire/tcp/server-trust.ts';
import { startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { ManualClock } from '../../../src/node/server/testing/memory-services.ts';
import { NodeTls } from '../../../src/node/server/tls/node-tls.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const NODE = 'matrixkv://demo/node';
const ADMIN = 'matrixkv://demo/admin';
const HOST = '127.0.0.1';
const root = await TestAuthority.inHierarchy('root');
const team = await TestAuthority.inHierarchy('team', { parent: root });
const sibling = await TestAuthority.inHierarchy('sibling', { parent: root });
const expired = await TestAuthority.inHierarchy('expired', {
  parent: root,
  notAfter: Date.now() - DAY_MS,
});
const directories = await makeDirectory();
after(() => removeDirectory(directories));

async function openTls(files: TestCredentials): Promise<NodeTls> {
  const directory = await mkdtemp(join(directories, 'node-'));
  await writeTlsDirectory(directory, files);
  const clock = new ManualClock();
  clock.advance(Date.now());
  const options = { clusterId: 'demo', name: 'node0', directory, clock, log: NOOP_OBSERVER.log };
  const store = await CredentialStore.open(options);
  const ports = { store, observer: NOOP_OBSERVER, threadMs: () => 0 };
  const tls = new NodeTls({ ...options, ...ports, mode: 'require' });
  after(() => tls.close());
  return tls;
}

/** What the node makes of a certificate on its peer port: as a client's, and as a peer's. */
async function present(tls: NodeTls, { cert, key }: TestCredentials): Promise<readonly string[]> {
  const clock = new SystemClock();
  const { promise, resolve } = Promise.withResolvers<readonly string[]>();
  await using server = createServer((plain) =>
    tls.detectOnPeerPort(plain, {
      clock,
      idleTimeoutMs: 60_000,
      decide: (_protocol, socket) => {
        const client = must(tls.checkClient(socket), 'A certificate was presented');
        const asClient = client.type === 'proof' ? `trusted: ${client.isTrusted()}` : client.text;
        resolve([asClient, tls.peerRejection(socket)?.text ?? 'peer']);
        socket.destroy();
      },
    }),
  );
  await once(server.listen(0, HOST), 'listening');
  const { port } = server.address() as AddressInfo;
  const dial = verifyingConnector(trustOnly(team.cert, { cert, key }), clock);
  const socket = await dial({ host: HOST, port }, new AbortController().signal);
  socket.end('GET / HTTP/1.1\r\n\r\n');
  return await promise;
}

async function startNode(files: TestCredentials): Promise<number> {
  const node = await startMemoryNode({ tls: await openTls(files) });
  after(() => node.close());
  return node.port;
}

test('a node accepts the peers and clients of its intermediate authority', async () => {
  const tls = await openTls(await team.issueWithChain(NODE));
  const below = await TestAuthority.inHierarchy('below', { parent: team });
  const chains = [team.issue(NODE), team.issueWithChain(NODE), below.issueWithChain(NODE)];
  for (const files of await Promise.all(chains)) {
    assert.deepEqual(await present(tls, files), ['trusted: true', 'peer']);
  }
  assert.equal((await present(tls, await team.issue(ADMIN)))[0], 'trusted: true');
});

test('a client may send its intermediates in any order', async () => {
  const tls = await openTls(await team.issueWithChain(NODE));
  const upper = await TestAuthority.inHierarchy('upper', { parent: team });
  const lower = await TestAuthority.inHierarchy('lower', { parent: upper });
  const files = await lower.issue(ADMIN);
  for (const signers of [lower.cert + upper.cert, sibling.cert + upper.cert + lower.cert]) {
    const [asClient] = await present(tls, { ...files, cert: files.cert + signers });
    assert.equal(asClient, 'trusted: true');
  }
});

test('a node rejects the certificates of the root and of its other authorities', async () => {
  const tls = await openTls(await team.issueWithChain(NODE));
  const files = await sibling.issueWithChain(NODE);
  const complete = { ...files, cert: files.cert + root.cert };
  const padded = { ...files, cert: files.cert + team.cert + root.cert };
  for (const foreign of [files, complete, padded, await root.issueWithChain(NODE)]) {
    for (const text of await present(tls, foreign)) assert.match(text, /not a trusted authority/);
  }
});

test('an intermediate authority is not trusted after it has expired', async () => {
  const files = await expired.issueWithChain(NODE);
  await assert.rejects(openTls(files), /authority of the certificate has expired/);
  const tls = await openTls({ ...(await team.issue(NODE)), ca: team.cert + expired.cert });
  for (const text of await present(tls, files)) assert.match(text, /authority .* has expired/);
  assert.deepEqual(await present(tls, await team.issue(NODE)), ['trusted: true', 'peer']);
});

test('an intermediate authority is trusted only for its own purposes', async () => {
  for (const usage of ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2', '1.3.6.1.5.5.7.3.4']) {
    const limited = await TestAuthority.inHierarchy('limited', { parent: root, usages: [usage] });
    await assert.rejects(openTls(await limited.issue(NODE)), /would be rejected by other nodes/);
  }
});

test('a node dials only the nodes of its intermediate authority', async () => {
  const tls = await openTls(await team.issue(NODE));
  const dial = async (authority: TestAuthority): Promise<unknown> => {
    const port = await startNode(await authority.issueWithChain(NODE));
    return (await tls.connect({ host: HOST, port }, new AbortController().signal)).destroy();
  };
  await dial(team);
  await assert.rejects(dial(sibling), /"CN=sibling", which is not a trusted authority/);
});

test('the client library and grpc-js trust an intermediate authority, but not its sibling', async () => {
  const address = `localhost:${await startNode(await team.issueWithChain(NODE))}`;
  const endpoints = [address];
  for (const ca of [team.cert, root.cert, team.cert + root.cert]) {
    await using kv = await connect({ endpoints, tls: { ca } });
    await kv.put('a', 'b');
  }
  const foreign = connect({ endpoints, tls: { ca: sibling.cert }, waitForReady: false });
  await assert.rejects(foreign, /not a trusted authority/);

  const secure = credentials.createFromSecureContext(trustOnly(team.cert));
  const grpc = new Client(address, secure, { 'grpc.enable_http_proxy': 0 });
  after(() => grpc.close());
  assert.ifError(await new Promise((resolve) => grpc.waitForReady(Date.now() + 60_000, resolve)));
});
