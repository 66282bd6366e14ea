// `mkv user`, `mkv role` and `mkv token` against a node with `--auth`, when they are interrupted or
// take away the access of their caller.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { tokenId } from '../../../src/lib/auth/policy.ts';
import type { PolicyChange } from '../../../src/lib/auth/policy-service.ts';
import { hashToken } from '../../../src/lib/auth/token-secret.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { onPrefix, startAuthNode } from './auth-node.ts';

const ADMIN = { type: 'admin' } as const;
const WARNING = /^Warning: .* last administrator/;

async function start() {
  const node = await startAuthNode();
  const { policy } = node;
  const token = await node.addUser('alice', ADMIN);
  const environment = { MKV_ENDPOINT: `https://${node.clientAddress}`, MKV_TOKEN: token };
  const trusted = join(node.directory, 'trusted');
  await mkdir(trusted);
  await copyFile(join(node.directory, 'ca.crt'), join(trusted, 'ca.crt'));
  const mkv = (line: string, output = {}) =>
    runMkv(['--tls-dir', trusted, ...line.split(' ')], { environment, output });
  const change = policy.change.bind(policy);
  /** Calls `hook` with the number of earlier changes before each further one. */
  const beforeChange = (hook: (count: number) => unknown): void => {
    let count = 0;
    policy.change = async (wanted: PolicyChange) => {
      await hook(count++);
      return change(wanted);
    };
  };
  const state = () => ({
    users: policy.policy.users.map(({ name, roles }) => `${name}:${roles}`),
    roles: policy.policy.roles.map(({ name, permissions }) => `${name}:${permissions.length}`),
  });
  return { ...node, token, mkv, beforeChange, state };
}

function failAt(step: number): (count: number) => void {
  return (count) => {
    if (count === step) throw new MatrixError('PRECONDITION_FAILED', 'Interrupted');
  };
}

test('an administrator deletes their own user together with its role', async () => {
  const { mkv, state, addUser } = await start();
  await addUser('bob', ADMIN);
  const out = 'OK, deleted user alice with its tokens and its own role\n';
  assert.deepEqual(await mkv('user delete alice'), { code: 0, out, notes: '' });
  assert.deepEqual(state(), { users: ['bob:bob'], roles: ['bob:1'] });
});

test('one command adds a user and prints only a token that signs in', async () => {
  const { mkv, directory } = await start();
  const file = join(directory, 'bob.token');
  await writeFile(file, (await mkv('user add bob --monitor --token-ttl 8h')).out);
  assert.match((await mkv(`--token-file ${file} whoami`)).out, /bob/);
});

test('an administrator revokes their own permission together with a role', async () => {
  for (const role of ['readers', 'alice']) {
    const { mkv, state } = await start();
    await mkv('role grant readers --read a/');
    await mkv('user grant alice --role readers');
    assert.equal((await mkv(`user revoke alice --admin --role ${role}`)).code, 0);
    const users = [role === 'alice' ? 'alice:readers' : 'alice:alice'];
    assert.deepEqual(state(), { users, roles: ['alice:0', 'readers:1'] });
  }
});

test('--keyspace grants and revokes keyspaces by name, and whoami shows them', async () => {
  const { mkv } = await start();
  const { out } = await mkv('role grant etcd --keyspace a --keyspace b');
  assert.equal(out, 'OK, created role etcd with keyspace a, keyspace b\n');
  await mkv('role revoke etcd --keyspace a');
  await mkv('user grant alice --role etcd --keyspace c');
  assert.match((await mkv('whoami')).out, /admin, keyspace c, keyspace b\n/);
  assert.match((await mkv('user revoke alice --keyspace b')).notes, /was not granted keyspace b/);
  assert.equal((await mkv('user revoke alice --keyspace c')).notes, '');
  const listed = JSON.parse((await mkv('role list --output json')).out);
  assert.deepEqual(listed, [
    { name: 'alice', permissions: [ADMIN] },
    { name: 'etcd', permissions: [{ type: 'keyspace', name: 'b' }] },
  ]);
  const invalid = await mkv('role grant etcd --keyspace *');
  assert.equal(invalid.code, 2);
  assert.match(invalid.notes, /A keyspace name must have/);
});

test('a repeated command finishes what an interrupted one began', async () => {
  const { mkv, state, beforeChange } = await start();
  for (const step of [0, 1]) {
    for (const [command, users, roles] of [
      ['user add bob --read a/', ['alice:alice', 'bob:bob'], ['alice:1', 'bob:1']],
      ['user delete bob', ['alice:alice'], ['alice:1']],
    ] as const) {
      beforeChange(failAt(step));
      // `mkv` itself repeats a request that was applied in part.
      if ((await mkv(command)).code !== 0) assert.equal((await mkv(command)).code, 0, command);
      assert.deepEqual(state(), { users, roles });
    }
  }
});

test('an interrupted revocation says what remains to be revoked', async () => {
  const { mkv, beforeChange } = await start();
  await mkv('role grant readers --read a/');
  await mkv('user add bob --write a/ --role readers');
  beforeChange(failAt(1));
  const { notes } = await mkv('user revoke bob --write a/ --role readers');
  assert.match(notes, /Interrupted.*`mkv user revoke bob --role readers`/);
  assert.equal((await mkv('user revoke bob --role readers')).code, 0);
});

test('every way to remove the last administrator warns first, and then proceeds', async () => {
  for (const command of [
    'user delete alice',
    'user revoke alice --admin',
    'user revoke alice --role alice',
    'role revoke alice --admin',
    'role delete alice',
    'token revoke ID',
  ]) {
    const { mkv, token, policy, addUser } = await start();
    await addUser('reader', onPrefix('read', ''));
    const { revision } = policy.policy;
    const notes: [string, number][] = [];
    const note = (line: string) => notes.push([line, policy.policy.revision]);
    const line = command.replace('ID', tokenId({ hash: hashToken(token) }));
    assert.equal((await mkv(line, { note })).code, 0, command);
    assert.match(notes[0]?.[0] ?? '', WARNING, command);
    assert.equal(notes[0]?.[1], revision);
    assert.equal((await mkv('user list')).code, 8);
  }
});

test('another administrator prevents the warning only if it can sign in', async () => {
  for (const [setUp, isWarned] of [
    ['user add bob --admin', true],
    ['user add --service-account kv/admin --admin', false],
    ['token create alice', false],
  ] as const) {
    const { mkv, token } = await start();
    await mkv(setUp);
    const { notes } = await mkv(`token revoke ${tokenId({ hash: hashToken(token) })}`);
    assert.equal(WARNING.test(notes), isWarned, setUp);
  }
});

test('token create leaves no file that would block a retry', async () => {
  const { mkv, directory, beforeChange } = await start();
  const file = join(directory, 'new.token');
  const wasThere: boolean[] = [];
  beforeChange(() => wasThere.push(existsSync(file)));
  assert.equal((await mkv(`token create alice --file ${file}`)).code, 0);
  assert.equal((await mkv(`token create alice --file ${file}`)).code, 2);
  assert.deepEqual(wasThere, [false]);
  assert.match(await readFile(file, 'utf8'), /^mkv_/);
});

test('token create revokes a token that it cannot save', async () => {
  const { mkv, directory, policy, beforeChange } = await start();
  const file = join(directory, 'taken.token');
  beforeChange(() => writeFile(file, 'other'));
  const { code, notes } = await mkv(`token create alice --file ${file}`);
  assert.notEqual(code, 0);
  assert.match(notes, /was revoked/);
  assert.equal(policy.policy.tokens.length, 1);
  assert.equal(await readFile(file, 'utf8'), 'other');
});
