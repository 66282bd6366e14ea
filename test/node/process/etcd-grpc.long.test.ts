// The etcd API over gRPC, on one real node with --auth and two ports of --etcd-listen. The last
// test stops the node.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { connect as connectTls, createSecureContext } from 'node:tls';
import { Client, credentials, Metadata, type StatusObject, status } from '@grpc/grpc-js';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { TestAuthority, writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import { Lock } from '../../../src/lib/wire/gen/etcd/lock_pb.ts';
import { Auth, Cluster, KV, Lease, Watch } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { MessageCodec } from '../../../src/lib/wire/protobuf/message-codec.ts';
import type { Service } from '../../../src/lib/wire/protobuf/service.ts';
import { AuthCopies } from '../../../src/node/features/etcd/client/auth-copies.ts';
import { CallOpener } from '../../../src/node/features/etcd/server/open-call.ts';
import { openAccess } from '../../../src/node/server/testing/open-access.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { samplesIn, sumOf } from '../../harness/metric-samples.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';

interface Rpc<Init, Response> {
  readonly name: string;
  readonly request: MessageCodec<Init, unknown>;
  readonly response: MessageCodec<never, Response>;
}

type HeaderInit = Readonly<Record<string, string>>;

const MIB = 2 ** 20;
const SERVICES: readonly Service[] = [KV, Watch, Lease, Cluster, Auth, Lock];
const { put, range, rangeStream } = KV.methods;
const TOO_LARGE = { code: status.INVALID_ARGUMENT, details: 'etcdserver: request is too large' };
const DENIED = { code: status.PERMISSION_DENIED, details: 'etcdserver: permission denied' };
const { INVALID_ARGUMENT } = status;
const BAD_TOKEN = { code: status.UNAUTHENTICATED, details: 'etcdserver: invalid auth token' };

const directory = await makeDirectory();
const authority = await TestAuthority.create();
const admin = await authority.issue('matrixkv://process-test/admin');
const [nodeTls, adminTls] = [join(directory, 'node'), join(directory, 'admin')];
await writeTlsDirectory(nodeTls, await authority.issue('matrixkv://process-test/node'));
await writeTlsDirectory(adminTls, admin);
const openPort = await findFreePorts(2);
const boundPort = openPort + 1;
const nodes = await PlainNodes.prepare({ nodes: 1 });
const clientPort = Number(new URL(nodes.url(0)).port);
after(async () => {
  await nodes.close();
  await removeDirectory(directory);
});
const started = await nodes.start(
  0,
  ...['--tls-dir', nodeTls, '--auth', '--create-default-keyspace', '--value-bytes-max', '1KiB'],
  ...['--etcd-listen', `127.0.0.1:${openPort}`, '--etcd-listen', `127.0.0.1:${boundPort}=b`],
  ...['--log-level', 'debug'],
);
await eventually('the node is ready', async () => (await https('/readyz')).status === 200);
for (const name of ['a', 'b']) await https('/v1/keyspaces', { body: JSON.stringify({ name }) });
const alice = { token: await addUser('alice', 'a'), 'matrixkv-keyspace': 'a' };
const bob = { token: await addUser('bob', 'b') };
const asAdmin = dial({ isAdmin: true });
const asAlice = dial({ headers: alice });

function eventually(what: string, isTrue: () => boolean | Promise<boolean>): Promise<number> {
  return until({ what, withinMs: 120_000, pollMs: 20 }, async () =>
    (await isTrue()) ? '' : `the node logged ${nodes.output(0).slice(-1000)}`,
  );
}

async function https(path: string, { body = '', port = clientPort } = {}) {
  const method = body === '' ? 'GET' : 'POST';
  const sent = request({ ...admin, host: '127.0.0.1', port, path, method, agent: false });
  const [response] = await once(sent.end(body), 'response');
  return { status: response.statusCode, body: await text(response) };
}

async function metric(name: string, labels = {}): Promise<number> {
  return sumOf(samplesIn((await https('/metrics')).body), `matrixkv_${name}`, labels);
}

async function mkv(...args: readonly string[]): Promise<string> {
  const place = ['-e', `https://127.0.0.1:${clientPort}`, '--tls-dir', adminTls, '--timeout=60s'];
  const { code, out, notes } = await runMkv([...place, ...args], { environment: {} });
  assert.equal(code, 0, notes);
  return out;
}

async function addUser(name: string, keyspace: string): Promise<string> {
  await mkv('user', 'add', name, '--keyspace', keyspace);
  return (await mkv('token', 'create', name)).trim();
}

function pathOf(rpc: Rpc<never, unknown>): string {
  const service = SERVICES.find(({ methods }) => Object.values<object>(methods).includes(rpc));
  return `/${service?.typeName}/${rpc.name}`;
}

function dial({
  port = clientPort,
  isAdmin = false,
  files = {},
  headers = {} as HeaderInit,
  options = {},
}) {
  const context = createSecureContext({ ...(isAdmin ? admin : files), ca: authority.cert });
  const client = new Client(`127.0.0.1:${port}`, credentials.createFromSecureContext(context), {
    'grpc.ssl_target_name_override': 'localhost',
    'grpc.enable_http_proxy': 0,
    'grpc.use_local_subchannel_pool': 1,
    'grpc.max_receive_message_length': -1,
    ...options,
  });
  after(() => client.close());
  const open = <Init, Response>(rpc: Rpc<Init, Response>, path = pathOf(rpc)) => {
    const stream = client.makeBidiStreamRequest(
      path,
      (init: Init) => Buffer.from(rpc.request.encode(init)),
      (bytes) => rpc.response.decode(bytes),
      Metadata.fromHttp2Headers(headers),
    );
    const responses: Response[] = [];
    stream.on('data', (response) => responses.push(response)).on('error', () => {});
    const ended = new Promise<Pick<StatusObject, 'code' | 'details'>>((resolve) => {
      stream.on('error', ({ code, details }: StatusObject) => resolve({ code, details }));
      stream.on('status', ({ code, details }: StatusObject) => {
        if (code === status.OK) stream.on('end', () => resolve({ code, details }));
      });
    });
    return { stream, responses, ended };
  };
  const begin = <Init, Response>(rpc: Rpc<Init, Response>, init: NoInfer<Init>) => {
    const opened = open(rpc);
    opened.stream.end(init);
    return opened;
  };
  const call = async <Init, Response>(rpc: Rpc<Init, Response>, init: NoInfer<Init>) => {
    const { ended, responses } = begin(rpc, init);
    assert.deepEqual(await ended, { code: status.OK, details: '' });
    assert.ok(responses[0] !== undefined);
    return responses[0];
  };
  /** The client has half-closed it. */
  const watch = async (key: string) => {
    const opened = begin(Watch.methods.watch, createRequest(key));
    await eventually('the watch is created', () => opened.responses.length > 0);
    return opened;
  };
  const get = async (key: string) =>
    (await call(range, { key: utf8(key) })).kvs.map(({ value }) => Buffer.from(value).toString());
  return { open, begin, call, watch, get };
}

function createRequest(key: string) {
  return { requestUnion: { case: 'createRequest', value: { key: utf8(key) } } } as const;
}

function pair(key: string, value: string | Uint8Array) {
  return { key: utf8(key), value: typeof value === 'string' ? utf8(value) : value };
}

/** grpc-js cannot ping on demand, and reads ahead of a paused stream. */
function connectRaw(files = admin): ClientHttp2Session {
  const session = connect(`https://127.0.0.1:${clientPort}`, files).on('error', () => {});
  after(() => session.destroy());
  return session;
}

function openRaw<Init>(session: ClientHttp2Session, rpc: Rpc<Init, unknown>): ClientHttp2Stream {
  const headers = { ':method': 'POST', ':path': pathOf(rpc), 'content-type': 'application/grpc' };
  return session.request(headers).on('error', () => {});
}

function framed(message: Uint8Array): Buffer {
  const frame = Buffer.concat([Buffer.alloc(5), message]);
  frame.writeUInt32BE(message.length, 1);
  return frame;
}

async function untilIdle(): Promise<void> {
  await eventually('the budget is free', async () => {
    const samples = samplesIn((await https('/metrics')).body);
    const gauges = ['watchers', 'admission_requests', 'node_request_bytes', 'node_response_bytes'];
    return gauges.every((name) => sumOf(samples, `matrixkv_${name}`) === 0);
  });
}

test('the port or the metadata selects the keyspace', async () => {
  await asAdmin.call(put, pair('who', 'default'));
  await asAlice.call(put, pair('who', 'a'));
  await dial({ port: boundPort, headers: bob }).call(put, pair('who', 'b'));
  const who = (target: Parameters<typeof dial>[0]) => dial({ ...target, isAdmin: true }).get('who');
  const headers = { 'matrixkv-keyspace': 'a' };
  assert.deepEqual(await who({ port: openPort }), ['default']);
  assert.deepEqual(await who({ port: openPort, headers }), ['a']);
  assert.deepEqual(await who({ port: boundPort }), ['b']);
  assert.equal((await https('/readyz', { port: boundPort })).status, 200);
  assert.equal(await metric('requests_total', { protocol: 'grpc', operation: 'put' }), 3);
});

test('a tenant can use only its own keyspace, with a token in either header', async () => {
  for (const authorization of [bob.token, `Bearer ${bob.token}`]) {
    assert.deepEqual(await dial({ port: boundPort, headers: { authorization } }).get('x'), []);
  }
  for (const [client, expected] of [
    [dial({ headers: { ...alice, ...bob } }), DENIED],
    [dial({ headers: { ...bob, 'matrixkv-keyspace': 'default' } }), DENIED],
    [dial({ port: boundPort, headers: { token: alice.token } }), DENIED],
    [dial({ headers: { ...alice, token: `${alice.token}x` } }), BAD_TOKEN],
    [dial({}), BAD_TOKEN],
  ] as const) {
    assert.deepEqual(await client.begin(range, { key: utf8('who') }).ended, expected);
    assert.deepEqual(await client.begin(Watch.methods.watch, createRequest('who')).ended, expected);
  }
});

test("etcd's HTTP routes make a client with an expired certificate connect again", async () => {
  const expired = await authority.issue('matrixkv://process-test/admin', {
    notAfter: Date.now() - 1_000,
  });
  for (const [files, expected] of [
    [admin, '200 keep-alive'],
    [expired, '401 close'],
  ] as const) {
    const target = { host: '127.0.0.1', port: clientPort, path: '/metrics' };
    const sent = request({
      ...files,
      ...target,
      agent: false,
      headers: { connection: 'keep-alive' },
    });
    const [response] = await once(sent.end(), 'response');
    await text(response);
    assert.equal(`${response.statusCode} ${response.headers.connection}`, expected);
  }
});

test('the user matrixkv-keyspace selects, but grants nothing and leaves no bound port', async () => {
  const login = { name: 'matrixkv-keyspace', password: 'a' };
  const headers = { token: (await dial({}).call(Auth.methods.authenticate, login)).token };
  const who = { key: utf8('who') };
  assert.deepEqual(await dial({ isAdmin: true, headers }).get('who'), ['a']);
  assert.deepEqual(await dial({ headers }).begin(range, who).ended, BAD_TOKEN);
  const bound = dial({ port: boundPort, isAdmin: true, headers });
  assert.match((await bound.begin(range, who).ended).details, /bound to another/);
  const { ended } = dial({ port: boundPort }).begin(Auth.methods.authenticate, login);
  assert.match((await ended).details, /bound to another/);
});

test('mkv reads only a keyspace that the token permits and that the port serves', async () => {
  const get = (name: string, { token = bob.token, port = clientPort }) => {
    const args = ['get', 'who', '--keyspace', name, '-e', `127.0.0.1:${port}`, '--timeout=60s'];
    const environment = { MKV_TOKEN: token, MKV_TLS_DIR: adminTls };
    return runMkv(args, { environment });
  };
  for (const [result, code, text] of [
    [await get('b', {}), 0, /^b$/],
    [await get('a', { token: '' }), 0, /^a$/],
    [await get('b', { port: boundPort }), 0, /^b$/],
    [await get('a', { port: boundPort }), 2, /bound to another keyspace/],
    [await get('a', {}), 8, /lack the permission for keyspace a/],
    [await get('b', { token: `${bob.token}0` }), 8, /credentials are missing, invalid/],
  ] as const) {
    assert.match(result.out + result.notes, text);
    assert.equal(result.code, code);
  }
});

test('a revocation ends an open watch before its next event', async () => {
  const carol = dial({ headers: { ...alice, token: await addUser('carol', 'a') } });
  const watch = await carol.watch('secret');
  await mkv('user', 'revoke', 'carol', '--keyspace', 'a');
  await asAlice.call(put, pair('secret', 'x'));
  assert.deepEqual(await watch.ended, DENIED);
  assert.equal(watch.responses.length, 1);
});

test('Authenticate needs no valid credentials, and accepts only a small request', async () => {
  const { authenticate } = Auth.methods;
  const client = dial({ headers: { token: 'expired' } });
  const { token } = await client.call(authenticate, { name: 'bob', password: bob.token });
  assert.equal(token, bob.token);
  assert.deepEqual(await client.begin(authenticate, { password: 'wrong' }).ended, {
    code: status.INVALID_ARGUMENT,
    details: 'etcdserver: authentication failed, invalid user ID or password',
  });
  const large = { password: 'x'.repeat(16 * 1024) };
  assert.deepEqual(await client.begin(authenticate, large).ended, TOO_LARGE);
});

test('credentials that reach one keyspace select it', async () => {
  assert.deepEqual(await dial({ headers: bob }).get('who'), ['b']);
  const files = await authority.issue('matrixkv://process-test/user/alice');
  assert.deepEqual(await dial({ files }).get('who'), ['a']);
});

/** Reads `who` over gRPC and as JSON, on connections that stay open. An error gives its code. */
function reader(port: number, files: object = {}) {
  const tls = { ...files, ca: authority.cert, servername: 'localhost' };
  const agent = new Agent({ keepAlive: true });
  let session: ClientHttp2Session | undefined;
  after(() => [agent, session].map((one) => one?.destroy()));
  const overGrpc = async (host: string, headers: HeaderInit): Promise<string | number> => {
    if (session?.closed !== false) session = connect(`https://127.0.0.1:${port}`, tls);
    const call = { ':method': 'POST', ':path': pathOf(range), 'content-type': 'application/grpc' };
    const stream = session.request({ ...call, ':authority': host, ...headers });
    stream.end(framed(range.request.encode({ key: utf8('who') })));
    const ended = Promise.all([once(stream, 'response'), stream.toArray()]);
    await ended.catch(() => {});
    // A rejection leads to GOAWAY. Like gRPC, this repeats a call that the connection has refused.
    if (stream.rstCode === constants.NGHTTP2_REFUSED_STREAM) return overGrpc(host, headers);
    const [[head], body] = await ended;
    if (head['grpc-status'] !== undefined) return Number(head['grpc-status']);
    const { kvs } = range.response.decode(Buffer.concat(body).subarray(5));
    return Buffer.from(kvs[0]?.value ?? []).toString();
  };
  const asJson = async (host: string, headers: HeaderInit): Promise<string | number> => {
    const target = { host: '127.0.0.1', port, path: '/v3/kv/range', method: 'POST', agent };
    const sent = request({ ...tls, ...target, headers: { host, ...headers } });
    const [response] = await once(sent.end(JSON.stringify({ key: btoa('who') })), 'response');
    const { code, kvs } = JSON.parse(await text(response));
    return code ?? atob(kvs?.[0].value ?? '');
  };
  return (host = 'localhost', headers: HeaderInit = {}) =>
    Promise.all([overGrpc(host, headers), asJson(host, headers)]);
}

test('the port, the header, the host name and the credentials must agree', async () => {
  const trusting = async (name: string, commonName: string) => {
    const own = await TestAuthority.create(commonName);
    const body = JSON.stringify({ authEnabled: true, clientAuthorities: own.cert });
    assert.equal((await https(`/v1/keyspaces/${name}/configure`, { body })).status, 200);
    return await own.issue('', { commonName: 'root', uris: [], hosts: [] });
  };
  const [ofCorp, ofB] = [await trusting('a', 'corp-etcd'), await trusting('b', 'b-etcd')];
  const root = { name: 'root', password: 'toor' };
  await dial({ port: boundPort, isAdmin: true }).call(Auth.methods.userChangePassword, root);
  const { token } = await dial({ port: boundPort }).call(Auth.methods.authenticate, root);
  await mkv('user', 'add', 'both', '--keyspace', 'a', '--keyspace', 'b');
  const both = await authority.issue('matrixkv://process-test/user/both');
  const login = { name: 'matrixkv-keyspace', password: 'a' };
  const selector = (await dial({ files: both }).call(Auth.methods.authenticate, login)).token;
  const all = ['a', 'b', 'default'];
  const callers = [
    { files: admin, reaches: all, fallback: 'default' },
    { files: admin, token: selector, reaches: all, names: 'a' },
    { token: alice.token, reaches: ['a'], names: 'a' },
    { token: bob.token, reaches: ['b'], names: 'b' },
    { files: both, reaches: ['a', 'b'] },
    { files: both, token: selector, reaches: ['a', 'b'], names: 'a' },
    { token, reaches: ['b'], names: 'b' },
    { files: ofB, reaches: ['b'], names: 'b' },
    { files: ofCorp, reaches: ['a'] },
    { reaches: [] },
  ];
  for (const [index, caller] of callers.entries()) {
    for (const port of [undefined, 'b']) {
      const read = reader(port === undefined ? clientPort : boundPort, caller.files);
      for (const header of [undefined, 'a', 'b', 'absent']) {
        for (const host of [undefined, 'a', 'b', 'balancer']) {
          const names = new Set([port, header, caller.names].filter((one) => one !== undefined));
          if (host !== undefined && (all.includes(host) || names.size === 0)) names.add(host);
          const [only = caller.fallback ?? ''] = names;
          const isServed = names.size <= 1 && caller.reaches.some((one) => one === only);
          const results = await read(host && `${host}-etcd.kv.internal:2379`, {
            ...(header && { 'matrixkv-keyspace': header }),
            ...(caller.token && { token: caller.token }),
          });
          const row = JSON.stringify({ index, port, header, host, results });
          for (const result of results) {
            if (isServed) assert.equal(result, only, row);
            // etcd's clients would retry UNAVAILABLE.
            else assert.ok(typeof result === 'number' && result !== status.UNAVAILABLE, row);
          }
        }
      }
    }
  }
});

test('no error tells a stranger whether a keyspace exists', async () => {
  for (const read of [reader(clientPort), reader(boundPort)]) {
    assert.deepEqual(await read('a-etcd'), await read('absent-etcd'));
    for (const own of [{}, bob]) {
      const naming = (name: string) => read(undefined, { ...own, 'matrixkv-keyspace': name });
      assert.deepEqual(await naming('a'), await naming('absent'));
    }
  }
});

test('a change of permissions moves no running client to another keyspace', async () => {
  const headers = { token: await addUser('dave', 'a') };
  const [read, client] = [reader(clientPort), dial({ headers })];
  const rejected = [INVALID_ARGUMENT, INVALID_ARGUMENT];
  assert.deepEqual(await read(undefined, headers), ['a', 'a']);
  const watch = await client.watch('moved');
  await mkv('user', 'add', 'dave', '--keyspace', 'default');
  assert.deepEqual(await read(undefined, headers), rejected);
  const { details } = await client.begin(range, { key: utf8('who') }).ended;
  assert.match(details, /several keyspaces.*matrixkv-keyspace/);
  await asAdmin.call(put, pair('moved', 'default'));
  await asAlice.call(put, pair('moved', 'a'));
  await eventually('the event arrives', () => watch.responses.length > 1);
  assert.equal(Buffer.from(watch.responses[1]?.events[0]?.kv?.value ?? []).toString(), 'a');
  watch.stream.cancel();
  await mkv('user', 'revoke', 'dave', '--keyspace', 'a');
  assert.deepEqual(await read(undefined, headers), rejected);
  assert.deepEqual(await reader(clientPort)(undefined, headers), ['default', 'default']);
});

test('creating or deleting the keyspace of a host name moves no client', async () => {
  const [read, host] = [reader(clientPort), 'later-etcd'];
  const rejected = [DENIED.code, DENIED.code];
  assert.deepEqual(await read(host, bob), ['b', 'b']);
  await mkv('keyspace', 'create', 'later');
  assert.deepEqual(await read(host, bob), rejected);
  await mkv('keyspace', 'delete', 'later', '--yes');
  // These may be the credentials of a client of `later` that has just lost its permission for it.
  assert.deepEqual(await reader(clientPort)(host, bob), rejected);
  assert.deepEqual(await read(host, { ...bob, 'matrixkv-keyspace': 'b' }), ['b', 'b']);
});

/** A keyspace with its own authority, whose name selects it, and with authentication enabled. */
async function addTenant(name: string) {
  const own = await TestAuthority.create(`${name}-etcd`);
  const configure = async (settings: object) => {
    const body = JSON.stringify(settings);
    assert.equal((await https(`/v1/keyspaces/${name}/configure`, { body })).status, 200);
  };
  await https('/v1/keyspaces', { body: JSON.stringify({ name }) });
  await configure({ clientAuthorities: own.cert });
  const issue = async (commonName: string, changes = {}) => ({
    ...(await own.issue('', { commonName, uris: [], hosts: [], ...changes })),
    ca: authority.cert,
  });
  const headers = { 'matrixkv-keyspace': name };
  return { configure, issue, headers, owner: dial({ isAdmin: true, headers }) };
}

test("a keyspace's own authority names its users, until it is removed", async () => {
  const { configure, issue, headers, owner } = await addTenant('own');
  // Kamaji's calls.
  const { userAdd, roleAdd, roleGrantPermission, userGrantRole } = Auth.methods;
  const perm = { permType: 2, key: utf8('/one/'), rangeEnd: utf8('/one0') } as const;
  await owner.call(userAdd, { name: 'one', options: { noPassword: true } });
  await owner.call(roleAdd, { name: 'one' });
  await owner.call(roleGrantPermission, { name: 'one', perm });
  await owner.call(userGrantRole, { user: 'one', role: 'one' });

  const files = await issue('one');
  const one = dial({ files });
  await one.call(put, pair('/one/key', 'value'));
  assert.deepEqual(await owner.get('/one/key'), ['value']);
  assert.deepEqual(await one.begin(range, { key: utf8('/two/key') }).ended, DENIED);
  const json = async (key: string) => {
    const target = { host: '127.0.0.1', port: clientPort, path: '/v3/kv/range', method: 'POST' };
    const sent = request({
      ...files,
      ...target,
      agent: false,
      headers: { connection: 'keep-alive' },
    });
    const [response] = await once(sent.end(JSON.stringify({ key: btoa(key) })), 'response');
    await text(response);
    return `${response.statusCode} ${response.headers.connection}`;
  };
  assert.deepEqual(
    [await json('/one/key'), await json('/two/key')],
    ['200 keep-alive', '403 keep-alive'],
  );

  const namesake = await TestAuthority.create('own-etcd');
  for (const rejected of [
    await issue('one', { notAfter: Date.now() - 1000 }),
    await issue('one', { notBefore: Date.now() + 3_600_000 }),
    await namesake.issue('', { commonName: 'one', uris: [] }),
  ]) {
    const client = dial({ files: rejected, headers });
    assert.deepEqual(await client.begin(range, { key: utf8('/one/key') }).ended, BAD_TOKEN);
  }
  await configure({ clientAuthorities: '' });
  assert.deepEqual(await one.begin(range, { key: utf8('/one/key') }).ended, BAD_TOKEN);
});

test('a certificate has only the permissions of its user, also after AuthDisable', async () => {
  const { issue } = await addTenant('off');
  const [root, other] = [dial({ files: await issue('root') }), dial({ files: await issue('x') })];
  for (const step of [Auth.methods.authStatus, Auth.methods.authDisable] as Rpc<object, object>[]) {
    await root.call(step, {});
    await root.call(put, pair('key', 'value'));
    assert.deepEqual(await other.begin(range, { key: utf8('key') }).ended, DENIED);
    assert.deepEqual(await other.begin(put, pair('key', 'forged')).ended, DENIED);
    assert.notEqual((await other.begin(Auth.methods.roleAdd, { name: 'x' }).ended).code, status.OK);
  }
});

test("a keyspace's root has no rights on anything else", async () => {
  const { issue, headers, owner } = await addTenant('apart');
  await owner.call(Auth.methods.userChangePassword, { name: 'root', password: 'toor' });
  const login = { name: 'root', password: 'toor' };
  const { token } = await dial({ headers }).call(Auth.methods.authenticate, login);
  const tenants = [{ files: {}, headers: { authorization: `Bearer ${token}` } as HeaderInit }];
  // The holder of the authority's key can put any name into a certificate.
  for (const role of ['admin', 'node']) {
    const files = await issue('root', { uris: [`matrixkv://process-test/${role}`] });
    tenants.push({ files, headers: {} });
  }
  for (const { files, headers: own } of tenants) {
    await dial({ files, headers: own }).call(Auth.methods.userList, {});
    for (const name of ['a', 'default', 'absent']) {
      const client = dial({ files, headers: { ...own, 'matrixkv-keyspace': name } });
      const { code } = await client.begin(range, { key: utf8('who') }).ended;
      assert.equal(code, 'authorization' in own ? INVALID_ARGUMENT : BAD_TOKEN.code);
    }
    for (const path of ['/v1/kv/who', '/v1/stores', '/v1/keyspaces/apart/users']) {
      const target = { host: '127.0.0.1', port: clientPort, path, agent: false };
      const sent = request({ ...files, ca: authority.cert, ...target, headers: own });
      const [response] = await once(sent.end(), 'response');
      assert.equal(response.statusCode, 401, await text(response));
    }
  }
  const port = Number(nodes.peerAddress(0).split(':')[1]);
  const { open } = dial({ port, files: tenants.at(-1)?.files ?? {} });
  const peer = open(put, '/matrixkv.v1.Peer/Exchange');
  peer.stream.end({});
  assert.match((await peer.ended).details, /Only nodes of the cluster may call the peer service/);
});

test("the gateway lends no identity, and only a keyspace's authority names its users", async () => {
  const { issue, headers, owner } = await addTenant('names');
  await owner.call(Auth.methods.userAdd, { name: 'guest', password: 'secret' });
  const login = { name: 'guest', password: 'secret' };
  const { token } = await dial({ headers }).call(Auth.methods.authenticate, login);
  const root = await issue('root');
  const ofCluster = await authority.issue('matrixkv://process-test/user/bob', {
    commonName: 'root',
  });
  for (const port of [clientPort, openPort]) {
    const statusOf = async (files: object, more = {}) => {
      const target = { host: '127.0.0.1', port, path: '/v3/auth/user/list', method: 'POST' };
      const options = { ...files, ...target, ca: authority.cert, agent: false };
      const sent = request({ ...options, headers: { ...headers, ...more } });
      const [response] = await once(sent.end('{}'), 'response');
      await text(response);
      return response.statusCode;
    };
    assert.equal(await statusOf(root), 200);
    assert.equal(await statusOf({}), 401);
    assert.equal(await statusOf(ofCluster), 403);
    // As in etcd, a token takes precedence over the common name.
    assert.equal(await statusOf(root, { authorization: token }), 403);
  }
});

test('no password or token reaches the log or the disk', async () => {
  const { headers, owner } = await addTenant('quiet');
  const { userAdd, userChangePassword, authenticate } = Auth.methods;
  const [first, password, wrong] = ['first-s3cret', 'second-s3cret', 'wrong-s3cret'];
  const name = 'quiet-user';
  await owner.call(userAdd, { name, password: first });
  await owner.call(userChangePassword, { name, password });
  const { token } = await dial({ headers }).call(authenticate, { name, password });
  for (const login of [
    { name, password: wrong },
    { name: 'matrixkv-keyspace', password: `quiet:${name}:${wrong}` },
  ]) {
    const { details } = await dial({ headers }).begin(authenticate, login).ended;
    assert.match(details, /authentication failed/);
  }
  const who = { key: utf8('who') };
  assert.deepEqual(await dial({ headers: { token } }).begin(range, who).ended, DENIED);
  const altered = dial({ headers: { token: `${token}x` } });
  assert.deepEqual(await altered.begin(range, who).ended, BAD_TOKEN);
  // The log keeps its order, so the earlier lines have arrived with this one.
  await mkv('user', 'add', 'end-of-quiet');
  await eventually('the log is complete', () => nodes.output(0).includes('end-of-quiet'));

  const db = join(nodes.dataDirectory(0), 'db');
  const files = (await readdir(db)).filter((file) => file.startsWith('RAFTLOG-'));
  const wal = Buffer.concat(await Promise.all(files.map((file) => readFile(join(db, file)))));
  assert.ok(wal.includes(name));
  for (const secret of [first, password, wrong, token]) {
    assert.ok(!nodes.output(0).includes(secret) && !wal.includes(secret), secret);
  }
});

test('an API token over plain text is rejected, even without --auth', () => {
  const clock = new SystemClock();
  const unused = () => assert.fail();
  const auth = new AuthCopies({ clock, clusterVersion: unused, local: unused, fetch: unused });
  const opener = new CallOpener({ clock, auth, access: openAccess() });
  const open = (headers: HeaderInit) =>
    opener.open({ socket: {}, headers, credential: opener.credentialOf({}, headers) });
  assert.throws(() => open(bob).authorize(), { code: 'UNAUTHENTICATED' });
  const exposed = { code: status.UNAUTHENTICATED, message: /sent without TLS/ };
  assert.throws(() => open({}).rejectExposed?.(bob.token), exposed);
  open({}).rejectExposed?.('an etcd password');
  assert.equal(open({ hasleader: 'true' }).requiresLeader, true);
  assert.equal(open({}).requiresLeader, false);
});

test("the ports of --etcd-listen have etcd's metrics, and a bound one has no others", async () => {
  for (const port of [openPort, boundPort]) {
    await dial({ port, isAdmin: true }).begin(put, {}).ended;
    const { body } = await https('/metrics', { port });
    assert.match(body, /^etcd_server_has_leader 1$/m);
    assert.equal(/^matrixkv_/m.test(body), port === openPort);
  }
  assert.doesNotMatch((await https('/metrics')).body, /^etcd_/m);
});

test('errors have the code and the text of etcd', async () => {
  assert.deepEqual(await asAdmin.begin(put, {}).ended, {
    code: status.INVALID_ARGUMENT,
    details: 'etcdserver: key is not provided',
  });
  assert.deepEqual(await asAdmin.begin(rangeStream, { key: utf8('x'), revision: 1e9 }).ended, {
    code: status.OUT_OF_RANGE,
    details: 'etcdserver: mvcc: required revision is a future revision',
  });
  const misnamed = dial({ isAdmin: true, headers: { 'matrixkv-keyspace': 'A' } });
  assert.match((await misnamed.begin(put, pair('k', 'v')).ended).details, /^A keyspace name must/);
  for (const name of ['Cluster/MemberAdd', 'Maintenance/HashKV']) {
    const { code, details } = await asAdmin.open(put, `/etcdserverpb.${name}`).ended;
    assert.equal(code, status.UNIMPLEMENTED);
    assert.match(details, new RegExp(`^MatrixKV does not implement ${name.split('/')[1]}: `));
  }
  for (const { stream, ended } of [asAdmin.open(put), asAdmin.open(Lock.methods.lock)]) {
    stream.end();
    assert.equal((await ended).details, 'Received no request message');
  }
});

test('a request may have 1.5 MiB, also after decompression', async () => {
  const gzip = dial({ isAdmin: true, options: { 'grpc.default_compression_algorithm': 2 } });
  const large = 'x'.repeat(1.5 * MIB);
  for (const client of [asAdmin, gzip]) {
    await client.call(put, pair('large', large.slice(20)));
    assert.deepEqual(await client.begin(put, pair('large', large)).ended, TOO_LARGE);
    const watch = client.begin(Watch.methods.watch, createRequest(large));
    assert.deepEqual(await watch.ended, TOO_LARGE);
    (await client.watch('large')).stream.cancel();
  }
  await untilIdle();
});

test('a half-closed watch delivers events, and a keep-alive stream answers every request', async () => {
  const watch = await asAlice.watch('k');
  await asAlice.call(put, pair('k', 'v'));
  await eventually('the event arrives', () => watch.responses[1]?.events.length === 1);
  watch.stream.cancel();

  const { ID } = await asAlice.call(Lease.methods.leaseGrant, { TTL: 600 });
  const { stream, responses, ended } = asAlice.open(Lease.methods.leaseKeepAlive);
  for (let count = 0; count < 200; count += 1) stream.write({ ID });
  stream.end();
  assert.equal((await ended).code, status.OK);
  assert.equal(responses.filter(({ TTL }) => TTL === 600).length, 200);
});

test('Lock waits as a watcher, and a client that goes away leaves the queue', async () => {
  const { lock, unlock } = Lock.methods;
  const queue = { key: utf8('m/'), rangeEnd: utf8('m0') };
  const untilQueued = (count: number) =>
    eventually(
      `${count} are queued`,
      async () => (await asAlice.call(range, queue)).count === count,
    );
  const name = utf8('m');
  const { key } = await asAlice.call(lock, { name, lease: await grant() });
  const impatient = asAlice.begin(lock, { name, lease: await grant() });
  await untilQueued(2);
  const patient = asAlice.call(lock, { name, lease: await grant() });
  await untilQueued(3);
  assert.equal(await metric('watchers'), 2);
  impatient.stream.cancel();
  await untilQueued(2);
  await asAlice.call(unlock, { key });
  assert.notDeepEqual((await patient).key, key);

  async function grant(): Promise<bigint> {
    return (await asAlice.call(Lease.methods.leaseGrant, { TTL: 600 })).ID;
  }
});

test('responses of 70 MiB arrive, and a client that does not read holds little memory', async () => {
  const session = connectRaw();
  const prefix = { key: utf8('big/'), rangeEnd: utf8('big0') };
  const stalled = openRaw(session, Watch.methods.watch);
  const create = { requestUnion: { case: 'createRequest', value: prefix } } as const;
  stalled.write(framed(Watch.methods.watch.request.encode(create)));
  await once(stalled, 'response');
  const value = new Uint8Array(1.25 * MIB);
  for (let index = 0; index < 56; index += 1) await asAdmin.call(put, pair(`big/${index}`, value));
  const responseBytes = await metric('node_response_bytes');
  assert.ok(responseBytes > 0 && responseBytes < 4 * MIB, `${responseBytes} bytes are unsent`);

  const cancel = { requestUnion: { case: 'cancelRequest', value: { watchId: 7n } } } as const;
  const frame = framed(Watch.methods.watch.request.encode(cancel));
  stalled.write(Buffer.alloc(frame.length * MIB, frame));
  await eventually('requests pause', async () => (await metric('node_request_bytes')) > 3 * MIB);
  assert.ok((await metric('node_request_bytes')) < 5 * MIB);
  session.destroy();
  await untilIdle();

  const { kvs } = await asAdmin.call(range, prefix);
  assert.equal(kvs.filter((kv) => kv.value.length === value.length).length, 56);
  const watch = asAdmin.open(Watch.methods.watch);
  watch.stream.write({
    requestUnion: { case: 'createRequest', value: { ...prefix, prevKv: true } },
  });
  await eventually('the watch is created', async () => watch.responses.length === 1);
  const { prevKvs } = await asAdmin.call(KV.methods.deleteRange, { ...prefix, prevKv: true });
  assert.deepEqual(prevKvs, kvs);
  await eventually('the events arrive', async () => watch.responses.length === 2);
  assert.deepEqual(
    watch.responses[1]?.events.map(({ prevKv }) => prevKv),
    kvs,
  );
  watch.stream.cancel();
  await untilIdle();
});

test('a connection carries 2,000 watches and frequent pings, and large events reach all', async () => {
  const session = connectRaw();
  const create = framed(Watch.methods.watch.request.encode(createRequest('all')));
  const watches = Array.from({ length: 2000 }, () => {
    const watch = { stream: openRaw(session, Watch.methods.watch), bytes: 0 };
    watch.stream.end(create).on('data', (chunk: Buffer) => {
      watch.bytes += chunk.length;
    });
    return watch;
  });
  await eventually('all are created', () => watches.every(({ bytes }) => bytes > 0));
  for (let count = 0; count < 20; count += 1) {
    await new Promise((resolve, reject) =>
      session.ping((error) => (error ? reject(error) : resolve(0))),
    );
  }
  // Together the events exceed the connection's share of the budget.
  await asAdmin.call(put, pair('all', new Uint8Array(8192)));
  await eventually('all have the event', () => watches.every(({ bytes }) => bytes > 8192));
  session.destroy();
  await untilIdle();
});

test('a client whose certificate is outdated is told to connect again, and not denied', async () => {
  const old = await TestAuthority.create('old');
  const files = { ...(await old.issue('matrixkv://process-test/admin')), ca: authority.cert };
  const trust = async (...authorities: readonly TestAuthority[]) => {
    await writeFile(join(nodeTls, 'ca.crt'), authorities.map(({ cert }) => cert).join(''));
    started.signal('SIGHUP');
    await eventually('the node has read ca.crt', async () => {
      const { tls } = JSON.parse((await https('/v1/health')).body);
      return tls.authorities.length === authorities.length;
    });
  };
  const send = <Init>(session: ClientHttp2Session, rpc: Rpc<Init, unknown>, init: NoInfer<Init>) =>
    openRaw(session, rpc)
      .end(framed(rpc.request.encode(init)))
      .resume();
  await trust(authority, old);
  const [watching, idle] = [connectRaw(files), connectRaw(files)];
  const goaways = [watching, idle].map((session) => once(session, 'goaway'));
  const watch = send(watching, Watch.methods.watch, createRequest('renewed'));
  const trailers = once(watch, 'trailers');
  await Promise.all([once(watch, 'data'), once(send(idle, put, pair('k', 'v')), 'trailers')]);
  await trust(authority);

  const refused = send(idle, put, pair('renewed', 'refused'));
  await new Promise((resolve) => refused.on('close', resolve));
  assert.equal(refused.rstCode, constants.NGHTTP2_REFUSED_STREAM);
  assert.deepEqual(await asAdmin.get('renewed'), []);
  await asAdmin.call(put, pair('renewed', 'v'));
  assert.equal((await trailers)[0]['grpc-status'], `${status.UNAVAILABLE}`);
  await Promise.all(goaways);

  const rejected = connectRaw(files);
  const denial = once(send(rejected, put, pair('k', 'v')), 'response');
  const [[headers]] = await Promise.all([denial, once(rejected, 'goaway')]);
  assert.equal(headers['grpc-status'], `${status.UNAUTHENTICATED}`);
  await untilIdle();
});

test('an unused connection is told to connect again before its certificate expires', async () => {
  const { issue } = await addTenant('expiring');
  const notAfter = Date.now() + 6_000;
  const sessions = {
    cluster: connectRaw(await authority.issue('matrixkv://process-test/admin', { notAfter })),
    keyspace: connectRaw(await issue('root', { notAfter })),
  };
  const waiting = new Set(Object.keys(sessions));
  for (const [name, session] of Object.entries(sessions))
    session.once('goaway', () => waiting.delete(name));
  await until({ what: 'GOAWAY', withinMs: 20_000 }, () => [...waiting].join(' and '));
});

test('a connection to a keyspace that is gone is told to connect again', async () => {
  const { issue } = await addTenant('gone');
  const files = await issue('root');
  const send = (session: ClientHttp2Session) =>
    once(
      openRaw(session, put)
        .end(framed(put.request.encode(pair('k', 'v'))))
        .resume(),
      'close',
    );
  await mkv('user', 'add', 'carol', '--keyspace', 'gone');
  const carol = await authority.issue('matrixkv://process-test/user/carol');
  const sessions = [connectRaw(files), connectRaw(carol)];
  await Promise.all(sessions.map(send));
  await mkv('keyspace', 'delete', 'gone', '--yes');
  // A client may reconnect before its address leads to the keyspace's new cluster.
  sessions.push(connectRaw(files));
  await Promise.all(sessions.map(send));
  await eventually('all have got GOAWAY', () => sessions.every(({ closed }) => closed));
});

test('a shutdown ends the streams with the status that makes clients move on', async () => {
  const watch = await asAlice.watch('k');
  const keepAlive = asAlice.open(Lease.methods.leaseKeepAlive);
  const session = connectRaw(admin);
  const raw = openRaw(session, Watch.methods.watch).resume();
  raw.end(framed(Watch.methods.watch.request.encode(createRequest('k'))));
  const hadGoaway = new Promise((resolve) => raw.once('trailers', () => resolve(session.closed)));
  await eventually('all are open', async () => (await metric('watchers')) === 3);
  // The shutdown waits a second for this connection.
  const idle = connectTls({ ...admin, host: '127.0.0.1', port: clientPort });
  idle.on('error', () => {}).write('GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n');
  await once(idle, 'data');
  assert.deepEqual(await nodes.stop(0), { code: 0, signal: undefined }, nodes.output(0));
  assert.ok(await hadGoaway, 'The client would resume its watch on the same connection');
  const stopped = { code: status.UNAVAILABLE, details: 'etcdserver: server stopped' };
  assert.deepEqual(await watch.ended, stopped);
  assert.deepEqual(await keepAlive.ended, stopped);
  assert.doesNotMatch(nodes.output(0), /Request failed|Warning/);
});
