// Clients reach three real nodes only through a TCP load balancer. The node certificate lacks the
// addresses that the nodes advertise, so a client cannot use them.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { test } from 'node:test';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { TestAuthority, writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import {
  countEtcdKeys,
  OUTSIDE_PREFIX,
  useLibrary,
  useNativeClients,
} from '../../harness/outside-clients.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';

const ETCD_NAME = 'tenant-etcd.example.com';
const WAIT_MS = 90_000;

test('every client works through a load balancer, also after it drops the connections', async () => {
  await using undo = new AsyncDisposableStack();
  const directory = undo.adopt(await makeDirectory(), removeDirectory);
  const authority = await TestAuthority.create();
  const hosts = ['localhost', ETCD_NAME];
  const files = await authority.issue('matrixkv://process-test/node', { hosts });
  const nodeTls = join(directory, 'node');
  await writeTlsDirectory(nodeTls, files);
  const nodes = await PlainNodes.prepare({ nodes: 3, flags: ['--tls-dir', nodeTls, '--auth'] });
  undo.defer(() => nodes.close());
  await Promise.all([0, 1, 2].map((index) => nodes.start(index)));

  const sockets: Socket[] = [];
  const balancer = createServer((socket) => {
    const { port } = new URL(nodes.url(sockets.push(socket) % nodes.count));
    pipeline(socket, connect(Number(port), '127.0.0.1'), socket, () => {});
  });
  const dropAll = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  await once(undo.use(balancer).listen(0, '127.0.0.1'), 'listening');
  undo.defer(dropAll);
  const entrance = { host: 'localhost', port: Object(balancer.address()).port, ca: files.ca };

  const mkv = async (...command: readonly string[]): Promise<string> => {
    const flags = ['--endpoint', `https://localhost:${entrance.port}`, '--tls-dir', nodeTls];
    const { code, out, notes } = await runMkv([...flags, ...command], { environment: {} });
    assert.equal(code, 0, out + notes);
    return out;
  };
  for (const command of [['status'], ['keyspace', 'create', 'tenant']]) {
    await until({ what: `mkv ${command[0]} succeeds`, withinMs: WAIT_MS }, async () => {
      await mkv(...command);
      return '';
    });
  }
  await mkv('user', 'add', 'alice', '--admin', '--read', OUTSIDE_PREFIX, '--write', OUTSIDE_PREFIX);
  const token = (await mkv('token', 'create', 'alice', '--ttl', '1h')).trim();

  await using kv = await useNativeClients(entrance, token);
  await useLibrary(kv);
  dropAll();
  await useLibrary(kv);
  const pair = { cert: files.cert, key: files.key };
  assert.equal(await countEtcdKeys(entrance, { name: ETCD_NAME, ...pair }), 0);
  await assert.rejects(countEtcdKeys(entrance, { name: 'localhost', ...pair }), /default/);
  await assert.rejects(countEtcdKeys(entrance, { name: 'other-etcd', ...pair }), /altnames/);
});
