// Users and roles travel between real etcds and keyspaces, with their passwords.

import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { copyToEtcd } from '../../../src/cli/keyspace/copy/copy-to-etcd.ts';
import { type EtcdChannel, EtcdClient } from '../../../src/cli/keyspace/copy/etcd-client.ts';
import { moveToEtcd } from '../../../src/cli/keyspace/copy/move/moves.ts';
import { httpKeyspaceService } from '../../../src/cli/keyspace/http-keyspaces.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { UnaryChannel } from '../../../src/lib/wire/grpc/unary-channel.ts';
import { callJson } from '../../harness/http-calls.ts';
import { MKV, mkv } from '../../harness/local-cluster.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { startProgram } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import {
  base64,
  post,
  RELEASES,
  type Release,
  revisionOf,
  type Server,
  save,
  startEtcd,
} from './real-etcd.ts';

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

async function fails(args: readonly string[], reason: RegExp): Promise<void> {
  const { code, output } = await mkv(...COPY, ...args);
  assert.match(output, reason);
  assert.notEqual(code, 0);
}

const into = (etcd: Server) => ['--to', etcd.url, '--allow-lower-revision'];

async function withJwt(release: Release): Promise<Release> {
  const file = join(directory, 'jwt.key');
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  await writeFile(file, privateKey.export({ type: 'pkcs1', format: 'pem' }));
  return { ...release, flags: [`--auth-token=jwt,priv-key=${file},sign-method=RS256`] };
}

async function startMove(t: TestContext, ...args: string[]) {
  const move = startProgram([MKV, ...COPY, ...args, '--follow']);
  t.after(() => move.signal('SIGKILL'));
  await untilOutput(move, /Ready/);
  return move;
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
    await copy(`${name}-file`, '--from', restored.db, '--skip-hash-check');
    await assertProtected({ url, keyspace: `${name}-file` });

    const target = await startEtcd(t, release);
    if (version === '3.4') {
      await fails([name, ...into(target)], /because etcd 3.4.*--skip-users/);
      return assert.equal(await revisionOf(target), 1);
    }
    // The login fails only while authentication is enabled.
    await copy(name, ...into(target), ...(await flagsOf('nobody')));
    await assertProtected(target);
    const { users } = Object(await (await logIn(target, 'root'))('auth/user/list', {}));
    assert.deepEqual(users, ['app', 'reader', 'root']);
  });

test('a move carries a password that changes while it follows', async (t) => {
  const release = await RELEASES['3.7']();
  const [source, target] = await Promise.all([startEtcd(t, release), startEtcd(t, release)]);
  await addUsers(source);
  await post(source, 'auth/enable');
  const move = async (from: Server, password: string, args: string[]): Promise<void> => {
    const program = await startMove(t, ...args);
    await (await logIn(from, 'root'))('auth/user/changepw', { name: 'app', password });
    program.type('stopped\n');
    assert.equal((await program.ended).code, 0, program.output());
  };
  const root = await flagsOf('root');
  await move(source, 'second', ['moved', '--from', source.url, ...root]);
  await assertProtected({ url, keyspace: 'moved' }, 'second');
  await copy('twin', '--from', url, '--from-keyspace=moved', ...root);
  await assertProtected({ url, keyspace: 'twin' }, 'second');
  await copy('default', ...into(target), '--follow', '--quiet-for=1s');
  await post(target, 'auth/enable');
  await assertProtected(target);

  const plain = ['plain', '--from', source.url, ...(await flagsOf('reader'))];
  await fails(plain, /Only an --etcd-user with the role root.*--skip-users/);
  await copy(...plain, '--skip-users');
});

test('a copy needs no temporary directory, and leaves out a permission that grants nothing', async (t) => {
  const [source, target] = await Promise.all([
    startEtcd(t, await RELEASES['3.4']()),
    startEtcd(t, await RELEASES['3.7']()),
  ]);
  await addUsers(source);
  const perm = { key: base64('*'), range_end: base64('*') };
  await post(source, 'auth/role/grant', { name: 'app', perm });
  await post(source, 'auth/enable');
  const args = ['keyspace', 'copy', 'star', '--from', source.url, ...(await flagsOf('root'))];
  const copying = node.spawn(args, { TMPDIR: join(directory, 'missing') });
  assert.equal((await copying.ended).code, 0, copying.output());

  await post(target, 'auth/role/add', { name: 'own' });
  for (const mode of [[], ['--follow']])
    await fails(['star', ...into(target), ...mode], /the etcd has some already.*--skip-users/);
  assert.equal(await revisionOf(target), 1);
  await post(target, 'auth/role/delete', { role: 'own' });
  await copy('star', ...into(target));
  await assertProtected(target);
});

test('a copy names the users whose hashes a keyspace cannot check', async (t) => {
  const source = await startEtcd(t, await RELEASES['3.7']());
  await addUsers(source);
  const hashedPassword = base64('$2a$15$'.padEnd(60, '.'));
  await post(source, 'auth/user/changepw', { name: 'app', hashedPassword });
  for (const mode of [[], ['--follow']])
    await fails(['costly', '--from', source.url, ...mode], /because "app" could never log in/);
  await assert.rejects(callJson(`${url}/v1/keyspaces/costly`), /does not exist/);
});

for (const [kind, run] of Object.entries({ copy: copyToEtcd, move: moveToEtcd }))
  test(`a ${kind} that is interrupted at each write resumes, and never shows a key`, async (t) => {
    const release = await RELEASES['3.7']();
    const name = `resumed-${kind}`;
    await node.ok(['keyspace', 'create', name]);
    await addUsers({ url, keyspace: name });
    await post({ url, keyspace: name }, 'auth/enable');
    const target = await startEtcd(t, { ...release, flags: ['--bcrypt-cost=4'] });
    const [clock, service] = [new SystemClock(), httpKeyspaceService({ endpoints: [url] })];
    const at = (server: Server) => ({
      address: new URL(server.url).host,
      secureContext: undefined,
    });
    const source = { ...at({ url }), keyspace: name, user: { name: 'root', password: 'root' } };
    const job = {
      ...{ name, clock, random: new SeededRandom(1), allowLowerRevision: true },
      ...{ onProgress() {}, onStage() {}, onReady() {}, warn() {}, note() {} },
      keyspaces: { service, limit: () => ({ deadline: performance.now() + 60_000 }) },
      writers: { areStopped: false, quietMs: 0 },
      connect: async () => new EtcdClient(source, 60_000),
    };
    for (let allowed = 0, isDone = false; !isDone; allowed += 1) {
      const real = new UnaryChannel({ ...at(target), responseBytesMax: 2 ** 24 }, clock);
      let writes = 0;
      const channel: EtcdChannel = {
        call: async (method, call) => {
          const isWrite = /Add|Change|Grant|Delete|Enable|Put|Txn/.test(method.name);
          if (isWrite && writes++ >= allowed) throw new Error('Interrupted');
          return await real.call(method, call);
        },
        stream: (method, call) => real.stream(method, call),
        close: () => real.close(),
      };
      using etcd = new EtcdClient({ ...at(target), user: undefined }, 60_000, channel);
      isDone = await run({ ...job, etcd }).then(
        () => true,
        (error) => assert.match(`${error}`, /Interrupted/) ?? false,
      );
      const shown = await post(target, 'kv/range', { key: PAIR.key }).catch(() => ({}));
      assert.equal(shown.kvs, undefined, `after ${allowed} writes`);
    }
    await assertProtected(target);
    const { users } = Object(await (await logIn(target, 'root'))('auth/user/list', {}));
    assert.deepEqual(users, ['app', 'reader', 'root']);
  });

for (const [version, install] of Object.entries(RELEASES))
  test(`a move outlasts changes of the users in an etcd ${version} with JWT tokens`, async (t) => {
    const release = await withJwt(await install());
    const [source, target] = await Promise.all([startEtcd(t, release), startEtcd(t, release)]);
    const [name, root] = [`jwt-${version.replace('.', '')}`, await flagsOf('root')];
    const addRole = async (etcd: Server) =>
      (await logIn(etcd, 'root'))('auth/role/add', { name: 'late' });
    for (const etcd of [source, target]) await addUsers(etcd);
    await post(target, 'kv/deleterange', { key: PAIR.key });
    // Authentication begins during the move.
    const moveIn = await startMove(t, name, '--from', source.url, ...root, '--skip-users');
    await post(source, 'auth/enable');
    await (await logIn(source, 'root'))('kv/put', PAIR);
    await addRole(source);
    moveIn.type('stopped\n');
    assert.equal((await moveIn.ended).code, 0, moveIn.output());

    await post(target, 'auth/enable');
    const moveOut = await startMove(t, name, ...into(target), ...root, '--skip-users');
    await addRole(target);
    await node.ok(['keyspace', 'set', name, '--read-only']);
    assert.equal((await moveOut.ended).code, 0, moveOut.output());
    await assertProtected(target);
  });
