// Writes and checks a keyspace with users, over HTTP.

import assert from 'node:assert/strict';
import { encodeKeyspaceContent } from '../../../src/lib/api/keyspace/keyspace-codec.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { KeyspaceAuth } from '../../../src/lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { etcdOf, PROTECTED, send } from './keyspace-content.ts';

/** Leaves an amended keyspace that was opened with a role, and then got its users. */
export async function writeProtected(url: string): Promise<void> {
  const name = PROTECTED;
  const from = { source: 'moved', revision: 40 };
  await send(`${url}/v1/keyspaces`, { body: JSON.stringify({ name, retentionMs: 0, from }) });
  const admin = (path: string, body: Uint8Array) =>
    send(`${url}/v1/keyspaces/${name}/${path}source=moved`, { body: Buffer.from(body) });
  const versions = { createRevision: 7, modRevision: 9, version: 2, lease: 0n };
  const keys = [{ key: utf8('a'), value: utf8('amended'), ...versions }];
  await admin('amend?sequence=1&revision=50&', encodeKeyspaceContent({ leases: [], keys }));
  await admin('open?', KeyspaceAuth.encode({ revision: 1, roles: [{ name: 'app' }] }));
  const etcd = etcdOf(url, name);
  await etcd('auth/role/grant', { name: 'app', perm: { permType: 'READWRITE', key: btoa('a') } });
  for (const user of ['root', 'app']) {
    await etcd('auth/user/add', { name: user, password: `${user}-password` });
    await etcd('auth/user/grant', { user, role: user });
  }
  await etcd('auth/enable');
  await (await logIn(url, name))('kv/put', { key: btoa('a'), value: btoa('by app') });
}

export async function assertProtected(url: string, name = PROTECTED): Promise<void> {
  await assert.rejects(etcdOf(url, name)('kv/range', { key: btoa('a') }), /user name is empty/);
  const app = await logIn(url, name);
  assert.equal(atob((await app('kv/range', { key: btoa('a') })).kvs[0].value), 'by app');
  await assert.rejects(app('kv/range', { key: btoa('b') }), /permission denied/);
}

async function logIn(url: string, name: string): Promise<ReturnType<typeof etcdOf>> {
  const user = { name: 'app', password: 'app-password' };
  return etcdOf(url, name, (await etcdOf(url, name)('auth/authenticate', user)).token);
}
