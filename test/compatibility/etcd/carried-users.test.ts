// Users and roles travel between real etcds and keyspaces, with their passwords.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { callJson } from '../../harness/http-calls.ts';
import { MKV, mkv } from '../../harness/local-cluster.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { base64, post, RELEASES, type Server, save, startEtcd } from './real-etcd.ts';

const [node, directory] = await Promise.all([MkvNode.start(), makeDirectory()]);
after(() => Promise.all([node.close(), removeDirectory(directory)]));
const { url } = node;
const COPY = ['--endpoint', url, '--timeout=60s', 'keyspace', 'copy'];
const PAIR = { key: base64('a'), value: base64('v') };

async function copy(...args: string[]): Promise<string> {
  const { code, output } = await mkv(...COPY, ...args);
  assert.equal(code, 0, output);
  return output;
}

async function flagsOf(user: string): Promise<string[]> {
  await writeFile(join(directory, user), user);
  return ['--etcd-user', user, '--etcd-password-file', join(directory, user)];
}

/** Each password is the name of its user. */
async function addUsers(server: Server): Promise<void> {
  await post(server, 'kv/put', PAIR);
  const all = { permType: 'READ', key: base64('\0'), range_end: base64('\0') };
  for (const [name, perm] of Object.entries({ root: all, reader: all, app: { key: PAIR.key } })) {
    await post(server, 'auth/role/add', { name });
    await post(server, 'auth/role/grant', { name, perm });
    await post(server, 'auth/user/add', { name, password: name });
    await post(server, 'auth/user/grant', { user: name, role: name });
  }
}

async function logIn(server: Server, name: string, password = name) {
  const { token } = await post(server, 'auth/authenticate', { name, password });
  const { keyspace } = server;
  const headers = { authorization: token, ...(keyspace && { 'matrixkv-keyspace': keyspace }) };
  return (path: string, body: object) =>
    callJson(`${server.url}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), headers });
}

async function assertProtected(server: Server, password = 'app'): Promise<void> {
  await assert.rejects(post(server, 'kv/range', { key: PAIR.key }), /user name is empty/);
  await assert.rejects(logIn(server, 'app', 'wrong'), /authentication failed/);
  const app = await logIn(server, 'app', password);
  assert.partialDeepStrictEqual(await app('kv/range', { key: PAIR.key }), { kvs: [PAIR] });
  await assert.rejects(app('kv/put', PAIR), /permission denied/);
  await assert.rejects(app('kv/range', { key: base64('b') }), /permission denied/);
}

await node.ok(['keyspace', 'create', 'default']);
await addUsers({ url });

for (const [version, install] of Object.entries(RELEASES))
  test(`users travel through etcd ${version}, in a snapshot and in copies`, async (t) => {
    const release = await install();
    const name = `users-${version.replace('.', '')}`;
    const restored = await startEtcd(t, release, [await save({ url }, `${name}.db`)]);
    await post(restored, 'auth/enable');
    await assertProtected(restored);

    const output = await copy(name, '--from', restored.url, ...(await flagsOf('root')));
    assert.match(output, /3 users and 3 roles. Authentication is enabled/);
    await assertProtected({ url, keyspace: name });
    await restored.stop();
    await copy(`${name}-file`, '--from', restored.db);
    await assertProtected({ url, keyspace: `${name}-file` });

    const target = await startEtcd(t, release);
    const back = await copy(name, '--to', target.url);
    if (version === '3.4') assert.match(back, /leaves out users and roles, because etcd 3.4/);
    else await assertProtected(target);
  });

test('a move carries a password that changes while it follows', async (t) => {
  const release = await RELEASES['3.7']();
  const [source, target] = await Promise.all([startEtcd(t, release), startEtcd(t, release)]);
  await addUsers(source);
  await post(source, 'auth/enable');
  const move = async (from: Server, password: string, args: string[]): Promise<void> => {
    const program = startProgram([MKV, ...COPY, ...args, '--follow']);
    t.after(() => program.signal('SIGKILL'));
    await untilOutput(program, /Ready/);
    await (await logIn(from, 'root'))('auth/user/changepw', { name: 'app', password });
    program.type('stopped\n');
    assert.equal((await program.ended).code, 0, program.output());
  };
  const root = await flagsOf('root');
  await move(source, 'second', ['moved', '--from', source.url, ...root]);
  await assertProtected({ url, keyspace: 'moved' }, 'second');
  await copy('twin', '--from', url, '--from-keyspace=moved', ...root);
  await assertProtected({ url, keyspace: 'twin' }, 'second');
  await copy('default', '--to', target.url, '--follow', '--quiet-for=1s');
  await post(target, 'auth/enable');
  await assertProtected(target);

  const output = await copy('plain', '--from', source.url, ...(await flagsOf('reader')));
  assert.match(output, /leaves out users and roles, because only a user with the role root/);
});
