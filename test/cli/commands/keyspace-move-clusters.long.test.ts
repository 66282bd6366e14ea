// `mkv keyspace move` between two real clusters, of which each has its own authority.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { EtcdClient } from '../../../src/cli/keyspace/copy/etcd-client.ts';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { TestAuthority, writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import { Auth } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { trustOnly } from '../../../src/lib/wire/tcp/server-trust.ts';
import { MKV } from '../../harness/local-cluster.ts';
import { MkvNode } from '../../harness/mkv-node.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';

const directory = await makeDirectory();
after(() => removeDirectory(directory));

async function startCluster(id: string) {
  const authority = await TestAuthority.create(id);
  const [nodeTls, adminTls] = [join(directory, `${id}-node`), join(directory, `${id}-admin`)];
  await writeTlsDirectory(nodeTls, await authority.issue(`matrixkv://${id}/node`));
  await writeTlsDirectory(adminTls, await authority.issue(`matrixkv://${id}/admin`));
  const flags = ['--cluster-id', id, '--tls-dir', nodeTls, '--auth'];
  const nodes = await PlainNodes.prepare({ nodes: 1, flags });
  after(() => nodes.close());
  await nodes.start(0);
  const url = nodes.url(0).replace('http:', 'https:');
  const place = ['-e', url, '--tls-dir', adminTls, '--timeout=60s'];
  const mkv = (...args: string[]) => runMkv([...place, ...args], { environment: {} });
  const ok = async (...args: string[]): Promise<string> => {
    const { code, out, notes } = await mkv(...args);
    assert.equal(code, 0, notes);
    return out;
  };
  await until({ what: `${id} is ready`, withinMs: 60_000 }, () => ok('status').then(() => ''));
  const show = async () => JSON.parse(await ok('keyspace', 'show', 'shop', '-o', 'json'));
  return { url, place, adminTls, ca: authority.cert, mkv, ok, show };
}

test('a keyspace moves with its settings and logins, into the backup of the target', async (t) => {
  const [old, next, own] = await Promise.all([
    startCluster('old'),
    startCluster('next'),
    TestAuthority.create('shop-etcd'),
  ]);
  const [caFile, location] = [join(directory, 'ca.crt'), join(directory, 'backups')];
  await writeFile(caFile, own.cert);
  const settings = ['--quota=64MiB', '--retention=5m', '--max-txn-ops=256', '--client-ca', caFile];
  await old.ok('keyspace', 'create', 'shop', ...settings);
  const follower = startProgram([MKV, ...next.place, 'backup', 'follow', location]);
  t.after(() => follower.signal('SIGKILL'));
  const { cert, key } = await own.issue('', { commonName: 'root', uris: [], hosts: [] });
  const dial = ({ url, ca }: typeof old, user?: { name: string; password: string }) => {
    const secureContext = trustOnly(ca, user ? undefined : { cert, key });
    const target = { address: new URL(url).host, secureContext, user, keyspace: 'shop' };
    const client = new EtcdClient(target, 60_000);
    t.after(() => client[Symbol.dispose]());
    return client;
  };
  const [before, login] = [dial(old), { name: 'app', password: 'secret' }];
  await before.auth(Auth.methods.userAdd, login);
  await before.auth(Auth.methods.userGrantRole, { user: 'app', role: 'root' });
  await before.grant([{ id: 7n, ttlSeconds: 3600 }]);

  const open = await MkvNode.start();
  t.after(() => open.close());
  assert.match(
    (await old.mkv('keyspace', 'move', 'shop', '--to', open.url)).notes,
    /without --auth/,
  );

  const numbers = { createRevision: 0, modRevision: 0, version: 0 };
  let written = 0;
  const writing = (async () => {
    for (; ; written += 1)
      await before.put([{ key: utf8(`${written}`), value: EMPTY, lease: 7n, ...numbers }]);
  })();
  const stopped = assert.rejects(writing, /is read-only/);
  const move = ['keyspace', 'move', 'shop', '--to', next.url, '--to-tls-dir', next.adminTls];
  assert.match(await old.ok(...move), /^OK, moved keyspace shop/);
  await stopped;
  await old.ok(...move);

  const [source, target] = [await old.show(), await next.show()];
  for (const field of ['quotaBytes', 'retentionMs', 'maxTxnOps', 'auth', 'leases'])
    assert.deepEqual(target[field], source[field], field);
  assert.deepEqual([source.readOnly, target.readOnly], [true, false]);
  assert.ok(target.compactedRevision > source.revision);
  for (const client of [dial(next), dial(next, login)])
    assert.equal((await client.summary()).keys, written);
  await until({ what: 'the backup has the keyspace', withinMs: 60_000, pollMs: 1000 }, async () => {
    await next.ok('restore', location, '--keyspace=shop', '--as=restored');
    return '';
  });
  const restored = JSON.parse(await next.ok('keyspace', 'show', 'restored', '-o', 'json'));
  assert.equal(restored.keys, written);
});
