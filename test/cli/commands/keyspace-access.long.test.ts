// The writes, watches and authentication of a keyspace through `mkv`, and its selection by a user.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { writeAuthority } from '../../../src/cli/certs/issuing.ts';
import { authSettingsOf } from '../../../src/cli/keyspace/auth-options.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

let node: MkvNode;
before(async () => {
  node = await MkvNode.start();
});
after(() => node.close());

const words = (line: string) => line.split(' ');
const ok = (line: string) => node.ok(words(line));
const json = async (line: string) => JSON.parse(await ok(`${line} -o json`));

async function fails(line: string, exitCode: number, reason: RegExp): Promise<void> {
  const { code, notes } = await node.mkv(words(line));
  assert.match(notes, reason);
  assert.equal(code, exitCode, notes);
}

async function post(path: string, body: object, token = '') {
  const request = { method: 'POST', body: JSON.stringify(body), headers: { authorization: token } };
  return JSON.parse(await (await fetch(`${node.url}/v3/${path}`, request)).text());
}

const logIn = (password: string) =>
  post('auth/authenticate', { name: 'matrixkv-keyspace', password });

test('the printed user selects the keyspace, and grants nothing', async () => {
  const { notes } = await node.mkv(words('keyspace create shop'));
  assert.ok(notes.includes(`etcdctl --endpoints ${node.url} --user matrixkv-keyspace:shop get`));
  assert.ok((await ok('keyspace show shop')).includes(notes));
  const put = { key: btoa('a'), value: btoa('1') };
  const { token } = await logIn('shop');
  await post('kv/put', put, token);
  assert.equal(await ok('get a --keyspace shop'), '1');
  assert.equal((await logIn('shop:root:pw')).token, token);
  await post('auth/user/add', { name: 'root', password: 'p:w' }, token);
  await post('auth/user/grant', { user: 'root', role: 'root' }, token);
  await ok('keyspace set shop --etcd-auth on');
  assert.match((await post('kv/put', put, token)).message, /user name is empty/);
  await fails('get a --keyspace shop', 8, /requires one of its etcd users/);
  assert.match(await ok('keyspace show shop'), /on, with 1 user.*shop:USER:PASSWORD/s);
  for (const password of ['shop', 'shop:root:wrong', 'Not a name'])
    assert.match((await logIn(password)).message, /authentication failed/);
  await post('kv/put', put, (await logIn('shop:root:p:w')).token);
  await ok('keyspace set shop --etcd-auth off');
  assert.equal((await json('get a --keyspace shop')).version, 2);
});

test('set and delete have conditions, lifetimes and prefixes', async () => {
  await ok('keyspace create w');
  await fails('set a 1 --if-present --ttl 1h --keyspace w', 1, /the key is absent/);
  assert.equal((await json('keyspace show w')).leases, 0);
  await fails('set a 1 --keep-ttl --keyspace w', 1, /needs an existing key/);
  await fails('set a 1 --ttl 1500ms --keyspace w', 2, /whole seconds/);
  await fails('set a 1 --lease 1f --keyspace w', 1, /no such lease/);
  await fails('set a 1 --lease 1f', 2, /mkv lease grant/);
  assert.equal(await ok('set a 1 --if-absent --ttl 1h --keyspace w'), 'OK, version 1 (new key)\n');
  assert.equal(await ok('set a 2 --if-version 1 --keep-ttl --keyspace w'), 'OK, version 2\n');
  const { leaseId } = await json('get a --keyspace w');
  await ok(`set b1 1 --lease ${leaseId} --keyspace w`);
  assert.equal((await json('get b1 --keyspace w')).leaseId, leaseId);
  await fails('delete a --if-version 1 --keyspace w', 1, /the version is 2/);
  assert.equal(await ok('delete --all --dry-run --keyspace w'), 'Would delete 2 keys\n');
  assert.equal(await ok('delete --prefix b --keyspace w'), 'OK, deleted 1 key\n');
  assert.equal(await ok('delete a --keyspace w'), 'OK, deleted\n');
  assert.equal(await ok('delete a --keyspace w'), 'OK, it was not there\n');
});

test('a watch lists, follows, and continues after its token until that is compacted', async (context) => {
  await ok('keyspace create v');
  await ok('set a1 1 --keyspace v');
  const watch = node.spawn(words('watch --prefix a --initial --keyspace v'));
  context.after(() => watch.signal('SIGKILL'));
  await untilOutput(watch, /initial 1 "a1" "1"/);
  for (const line of ['set b 1', 'set a1 2', 'delete a1']) await ok(`${line} --keyspace v`);
  await untilOutput(watch, /\nput 2 "a1" "2"\ndelete 0 "a1"\n/);
  watch.signal('SIGINT');
  await untilOutput(watch, /--token=5\n/);
  await fails('watch a1 --token 4 --keyspace v -- false', 5, /delete of "a1"/);
  await fails('watch a1 --token 6 --keyspace v', 2, /not a revision/);
  await fails('watch a1 --show-expiry --keyspace v', 2, /cannot be used with/);
  await post('kv/compaction', { revision: 5 }, (await logIn('v')).token);
  await fails('watch a1 --token 1 --keyspace v', 9, /compacted/);
});

test('a delete removes the permissions, and the discard of a failed copy does not', async () => {
  const from = { source: 's', revision: 1 };
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify({ name: 'app', from });
  await ok('role grant team --keyspace app');
  await fetch(`${node.url}/v1/keyspaces`, { method: 'POST', headers, body });
  assert.match(await ok('keyspace discard app'), /discarded the unfinished keyspace/);
  await fails('keyspace create app', 0, /Role team already.*`mkv role revoke team --keyspace app`/);
  assert.match(await ok('role list'), /app/);
  await ok('keyspace delete app --yes');
  assert.doesNotMatch(await ok('role list'), /app/);
  await fails('keyspace create app', 0, /^Connect with/);
});

test('a client authority is read as people save it, and removed', async (context) => {
  const directory = await makeDirectory();
  context.after(() => removeDirectory(directory));
  await writeAuthority(directory, 1);
  const read = (name: string) => readFile(join(directory, name), 'utf8');
  const text = `\ufeff${await read('ca.key')}${await read('ca.crt')}`.replaceAll('\n', '\r\n');
  const file = join(directory, 'saved.pem');
  await writeFile(file, text);
  assert.deepEqual(await authSettingsOf({ clientCa: file }), {
    authEnabled: true,
    clientAuthorities: await read('ca.crt'),
  });
  await fails(`keyspace create c --client-ca ${directory}/ca.key`, 2, /no PEM certificate/);
  await fails(`keyspace create c --client-ca ${file} --etcd-auth off`, 2, /omit --etcd-auth off/);
  await fails(`keyspace create c --client-ca ${file}`, 0, /with --auth/);
  assert.equal((await json('keyspace show c')).auth.clientAuthorities.length, 1);
  assert.match(await ok('keyspace list'), /^c .* on$/m);
  await fails('keyspace show c', 0, /^$/);
  await ok('keyspace set c --etcd-auth off');
  for (const line of ['keyspace show c', 'keyspace list'])
    await fails(line, 0, /add an etcd user.*`mkv keyspace set c --etcd-auth on`/);
  await ok('keyspace set c --etcd-auth on');
  assert.match(await ok('keyspace set c --no-client-ca'), /on, with .* 0 client CAs/);
});
