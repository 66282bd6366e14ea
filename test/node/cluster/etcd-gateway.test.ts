// etcd's JSON gateway on a real HTTP server, in front of one node that runs in simulated time.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { after, mock, test } from 'node:test';
import { AccessControl } from '../../../src/lib/auth/access-control.ts';
import type { Permission } from '../../../src/lib/auth/policy.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { KV } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { EtcdMethod, UnaryEtcdCall } from '../../../src/node/features/etcd/etcd-call.ts';
import { gatewayRoutes } from '../../../src/node/features/etcd/server/json-gateway.ts';
import { JsonTranscoder } from '../../../src/node/features/etcd/server/json-transcoder.ts';
import { CallOpener } from '../../../src/node/features/etcd/server/open-call.ts';
import { probeRoutes } from '../../../src/node/features/etcd/server/probe-routes.ts';
import { Admission } from '../../../src/node/server/admission.ts';
import { DEFAULT_SERVER_LIMITS } from '../../../src/node/server/limits.ts';
import { MemoryPolicy } from '../../../src/node/server/testing/memory-policy.ts';
import { startTestServer } from '../../../src/node/server/testing/memory-services.ts';
import { openAccess } from '../../../src/node/server/testing/open-access.ts';
import { eventually, pause, until } from '../../harness/until.ts';
import { NodeCluster } from './node-cluster.ts';

type HeaderInit = Record<string, string>;

const PORTS = { clock: new SystemClock(), observer: NOOP_OBSERVER };
/** JSON.parse would round it. */
const LEASE = '7587869165210533377';
const NODE_METRICS = 'matrixkv_node_ready 1\n';

const cluster = await NodeCluster.start(1);
const { node, clock } = cluster.member('n1');
const limit = () => ({ deadline: clock.now() + 30_000 });
for (const name of ['default', 'other']) {
  await cluster.settle(node.etcd.keyspaces.create({ name }, limit()));
}
let isRunning = true;
const running = (async () => {
  while (isRunning) await cluster.run(2).then(() => pause(1));
})();
after(() => {
  isRunning = false;
  return running;
});

/** The server's deadlines are in real time. */
const methods = node.etcd.methods.map(
  (one): EtcdMethod =>
    one.kind === 'stream'
      ? one
      : {
          ...one,
          run: (sent: never, call: UnaryEtcdCall) => one.run(sent, { ...call, ...limit() }),
        },
);

async function startGateway({
  access = openAccess(),
  watchersMax = 100,
  requestsInFlightMax = 100,
} = {}) {
  const admission = new Admission({ ...DEFAULT_SERVER_LIMITS, watchersMax, requestsInFlightMax });
  const opener = new CallOpener({ ...PORTS, access, auth: node.etcd.auth });
  const metricsText = async () => ({ contentType: 'text/plain', body: NODE_METRICS });
  const options = {
    ...PORTS,
    ...node.etcd,
    methods,
    opener,
    health: () => node.admin.health(),
    metricsText,
  };
  const extraRoutes = [...gatewayRoutes(options), ...probeRoutes(options)];
  const served = await startTestServer({ access, admission, extraRoutes });
  /** With the content type of `curl -d`. */
  const post = (path: string, body: object | string = '', headers: HeaderInit = {}) =>
    served.fetch(`/v3/${path}`, {
      method: 'POST',
      body: typeof body === 'string' ? body : JSON.stringify(body),
      headers: { 'content-type': 'application/x-www-form-urlencoded', ...headers },
    });
  const call = async (...sent: Parameters<typeof post>) => {
    const response = await post(...sent);
    assert.equal(response.status, 200, await response.clone().text());
    return await response.json();
  };
  const failure = async (...sent: Parameters<typeof post>) => {
    const response = await post(...sent);
    return { status: response.status, ...(await response.json()) };
  };
  /** `next` parses the next line. */
  const stream = async (path: string, body: object | string) => {
    const sent = request(`${served.url}/v3/${path}`, { method: 'POST', agent: false });
    sent.end(typeof body === 'string' ? body : JSON.stringify(body));
    const [response] = await once(sent, 'response');
    const lines: string[] = [];
    let rest = '';
    response
      .on('error', () => {})
      .on('data', (chunk: Buffer) => {
        lines.push(...`${rest}${chunk}`.split('\n'));
        rest = lines.pop() ?? '';
      });
    const next = async () => {
      await eventually('a line arrives', () => lines.length > 0);
      return JSON.parse(lines.shift() ?? '');
    };
    return { next, close: () => sent.destroy() };
  };
  /** Starts a put whose body never ends, on a connection of its own. */
  const stall = (headers: HeaderInit) =>
    request(`${served.url}/v3/kv/put`, { method: 'POST', agent: false, headers })
      .on('error', () => {})
      .setHeader('content-length', 2);
  return { ...served, admission, post, call, failure, stream, stall };
}

const gateway = await startGateway();
const { post, call, failure, stream, admission } = gateway;
const isIdle = () =>
  admission.watchers +
    admission.requestsInFlight +
    admission.requestBytes +
    admission.responseBytes ===
  0;

test('a response has proto names, 64-bit numbers as strings, and no defaults', async () => {
  const { header } = await call('kv/put', { key: btoa('a'), value: btoa('1') });
  assert.deepEqual(Object.keys(header), ['cluster_id', 'member_id', 'revision', 'raft_term']);
  const { revision } = header;
  assert.equal(typeof revision, 'string');
  const kv = { key: 'YQ==', create_revision: revision, mod_revision: revision, version: '1' };
  const expected = { header, kvs: [{ ...kv, value: 'MQ==' }], count: '1' };
  const response = await post('kv/range', { key: btoa('a') });
  assert.equal(response.headers.get('content-type'), 'application/json');
  assert.equal(await response.text(), JSON.stringify(expected));
  assert.deepEqual(await call('kv/range', { key: btoa('none') }), { header });
});

test('a request may use either spelling, enum numbers, URL-safe base64 and unknown fields', async () => {
  for (const key of ['+/8=', '-_4']) await call('kv/put', { key, unknown: [{ a: null }] });
  const range = { key: '-w', rangeEnd: '/A==', keys_only: true };
  for (const sort of [{ sort_order: 'DESCEND' }, { sortOrder: 2, limit: '5', revision: 0 }]) {
    const { kvs } = await call('kv/range', ` ${JSON.stringify({ ...range, ...sort })} ignored`);
    assert.deepEqual([kvs[0].key, kvs[1].key], ['+/8=', '+/4=']);
  }
});

test('a transaction returns its nested responses', async () => {
  const key = btoa('txn');
  const { succeeded, responses } = await call('kv/txn', {
    compare: [{ key, target: 'CREATE', create_revision: 0 }],
    success: [
      { request_put: { key, value: btoa('v') } },
      { request_txn: { success: [{ request_range: { key } }] } },
    ],
  });
  assert.equal(succeeded, true);
  assert.deepEqual(Object.keys(responses[0]), ['response_put']);
  assert.equal(responses[1].response_txn.responses[0].response_range.kvs[0].value, btoa('v'));
});

test('a lease id stays exact as a bare number, and the digits of a string stay unchanged', async () => {
  assert.equal((await call('lease/grant', `{"TTL":9000,"ID":${LEASE}}`)).ID, LEASE);
  await call('kv/put', `{"x":"\\" ${LEASE}","key":"${LEASE}0","lease":${LEASE}}`);
  const { keys, grantedTTL } = await call('kv/lease/timetolive', `{"ID":${LEASE},"keys":true}`);
  assert.deepEqual([keys, grantedTTL], [[`${LEASE}0`], '9000']);
  assert.deepEqual((await call('lease/leases')).leases, [{ ID: LEASE }]);
  const lines = await (await post('lease/keepalive', `{"ID":${LEASE}}\n{"ID":-5}{"ID":[]}`)).text();
  const parsed = lines
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.equal(parsed.at(-1).error.code, 3);
  const renewed = await (await post('lease/keepalive', `{"ID":${LEASE}}\n{"ID":-5}`)).text();
  assert.match(renewed, new RegExp(`^{"result".*"${LEASE}","TTL":"9000"}}\n{.*"ID":"-5"}}\n$`));
  assert.equal(await (await post('lease/keepalive')).text(), '');
});

test("an error has etcd's code and text, and the gateway's status", async () => {
  assert.deepEqual(await failure('kv/put'), {
    status: 400,
    code: 3,
    message: 'etcdserver: key is not provided',
  });
  assert.deepEqual(await failure('lease/revoke', { ID: 1 }), {
    status: 404,
    code: 5,
    message: 'etcdserver: requested lease not found',
  });
  const missing = await failure('maintenance/hash');
  assert.deepEqual([missing.status, missing.code], [501, 12]);
  assert.match(missing.message, /mkv status/);
  const watch = await failure('watch', { create_request: {} }, { 'matrixkv-keyspace': 'none' });
  assert.deepEqual([watch.status, watch.error.code], [404, 5]);
});

test('a malformed or excessive body is rejected', async () => {
  const bodies: [string, RegExp][] = [
    ['key=a', /must be a JSON object/],
    ['{"key":"YQ==', /ends inside/],
    ['{"key":}', /Invalid request/],
    ['{"key":"*"}', /PutRequest.key/],
    ['{"key":"YQ==","lease":9223372036854775808}', /PutRequest.lease/],
    [`{"key":"YQ==","lease":"${'9'.repeat(20_000)}"}`, /Only a key or a value/],
    [`{"x":${'['.repeat(500)}`, /JSON levels/],
    [`{"x":[${'{},'.repeat(40_000)}{}]}`, /JSON tokens/],
    [`{"key":"YQ==","value":"${'A'.repeat(2.5 * 2 ** 20)}"}`, /request is too large/],
    [' '.repeat(3 * 2 ** 20 + 1), /request is too large/],
  ];
  for (const [body, reason] of bodies) {
    const { status, code, message } = await failure('kv/put', body);
    assert.deepEqual([status, code], [400, 3], String(reason));
    assert.match(message, reason);
  }
});

test('a page of another site cannot write', async () => {
  const key = btoa('forged');
  const { status, code } = await failure('kv/put', { key }, { origin: 'https://other.example' });
  assert.deepEqual([status, code], [403, 7]);
  assert.equal((await call('kv/range', { key })).kvs, undefined);
});

test('a header selects the keyspace', async () => {
  const [key, other] = [btoa('selected'), { 'matrixkv-keyspace': 'other' }];
  await call('kv/put', { key }, other);
  assert.equal((await call('kv/range', { key }, other)).count, '1');
  assert.equal((await call('kv/range', { key })).count, undefined);
});

test('the watches of one body outlive it, and free their slot when the client leaves', async () => {
  const [first, second] = [btoa('w1'), btoa('w2')];
  const creates = [first, second].map((key) => JSON.stringify({ create_request: { key } }));
  const { next, close } = await stream('watch', creates.join(''));
  assert.equal((await next()).result.created, true);
  assert.equal((await next()).result.watch_id, '1');
  const value = Buffer.alloc(2 ** 20, 7).toString('base64');
  await call('kv/put', { key: first, value });
  assert.equal((await next()).result.events[0].kv.value, value);
  await call('kv/put', { key: second });
  await call('kv/deleterange', { key: second });
  const events = (await next()).result.events;
  if (events.length === 1) events.push(...(await next()).result.events);
  assert.deepEqual([events[0].type, events[1].type], [undefined, 'DELETE']);
  assert.equal(admission.watchers, 1);
  close();
  await eventually('the budget is free', isIdle);
});

test('a lock responds like a unary call, after its holder has released it', async () => {
  const lock = async () => {
    const { ID } = await call('lease/grant', { TTL: 9000 });
    return await call('lock/lock', { name: btoa('lock'), lease: ID });
  };
  const holder = await lock();
  const waiter = lock();
  const queue = { key: btoa('lock/'), range_end: btoa('lock0') };
  await until({ what: 'the second lock waits', withinMs: 60_000, pollMs: 2 }, async () =>
    (await call('kv/range', queue)).count === '2' ? '' : 'its key',
  );
  await call('lock/unlock', { key: holder.key });
  const { key } = await waiter;
  assert.equal((await call('kv/range', queue)).kvs[0].key, key);
  const { status, message } = await failure('lock/lock', { name: btoa('lock'), lease: 1 });
  assert.notEqual(status, 200);
  assert.match(message, /requested lease not found/);
});

test('a stream counts against the limit of watchers, and a shutdown ends it', async () => {
  const small = await startGateway({ watchersMax: 1 });
  const create = { create_request: { key: btoa('idle') } };
  const { next } = await small.stream('watch', create);
  await next();
  assert.deepEqual(await small.failure('watch', create), {
    status: 429,
    error: { code: 8, message: 'etcdserver: too many requests' },
  });
  await small.server.drain();
  assert.deepEqual(await next(), { error: { code: 14, message: 'etcdserver: server stopped' } });
});

test('a keyspace opens a stream while another has taken the limit of watchers', async () => {
  const small = await startGateway({ watchersMax: 4 });
  const create = { create_request: { key: btoa('idle') } };
  for (let count = 0; count < 4; count += 1) await (await small.stream('watch', create)).next();
  assert.equal((await small.failure('watch', create)).status, 429);
  const other = await small.post('watch', create, { 'matrixkv-keyspace': 'other' });
  assert.equal(other.status, 200);
  await small.server.drain();
  await other.text();
});

for (const connection of ['keep-alive', 'close']) {
  test(`the unfinished bodies of a keyspace lock out no other (${connection})`, async (t) => {
    const small = await startGateway({ requestsInFlightMax: 8 });
    const stalled = Array.from({ length: 8 }, () => small.stall({ connection }));
    for (const one of stalled) one.write('{');
    t.after(() => stalled.map((one) => one.destroy()));
    await eventually('they hold all slots', () => small.admission.requestsInFlight === 8);
    const range = { key: btoa('a') };
    assert.equal((await small.failure('kv/range', range)).status, 429);
    await small.call('kv/range', range, { 'matrixkv-keyspace': 'other' });
  });
}

test('with --auth, a token without Bearer opens only its own keyspace', async () => {
  const policy = new MemoryPolicy();
  const permissions = [{ type: 'keyspace', name: 'default' }] as const;
  await policy.change({ type: 'grant-permissions', role: { name: 'app', permissions } });
  await policy.change({ type: 'grant-roles', user: { name: 'app', roles: ['app'] } });
  const { secret } = await policy.createToken({ user: 'app', description: '', ttlMs: 3_600_000 });
  const access = new AccessControl({ ...PORTS, policy });
  // An API token is accepted only over TLS.
  const connect = access.connect.bind(access);
  mock.method(access, 'connect', () => connect({ encrypted: true }));
  const secured = await startGateway({ access });
  const range = { key: btoa('a') };
  const anonymous = await secured.failure('kv/range', range);
  assert.deepEqual([anonymous.status, anonymous.code], [401, 16]);
  const { token } = await secured.call('auth/authenticate', { name: 'app', password: secret });
  await secured.call('kv/range', range, { authorization: token });
  const other = { authorization: token, 'matrixkv-keyspace': 'other' };
  assert.equal((await secured.failure('kv/range', range, other)).code, 7);
  assert.equal((await secured.failure('watch', '', other)).error.code, 7);
  assert.equal((await secured.fetch('/version')).status, 200);
  const stalled = secured.stall(other);
  stalled.write('{');
  const { admission } = secured;
  await eventually('it is not charged to other', () => admission.anonymous.requestsInFlight === 1);
  stalled.destroy();
});

test('with --auth, only its users and monitors learn about a keyspace from the probes', async () => {
  await node.etcd.keyspaces.create({ name: 'full', quotaBytes: 2 ** 20 }, limit());
  const full = { 'matrixkv-keyspace': 'full' };
  await failure('kv/put', { key: btoa('a'), value: btoa('x'.repeat(2 ** 20)) }, full);
  const { alarms } = await call('maintenance/alarm', {}, full);
  assert.deepEqual(alarms, [{ memberID: String(node.admin.storeId), alarm: 'NOSPACE' }]);

  const policy = new MemoryPolicy();
  const userWith = async (name: string, permission: Permission) => {
    await policy.change({ type: 'grant-permissions', role: { name, permissions: [permission] } });
    await policy.change({ type: 'grant-roles', user: { name, roles: [name] } });
    const { secret } = await policy.createToken({ user: name, description: '', ttlMs: 3_600_000 });
    return { authorization: `Bearer ${secret}` };
  };
  const tenant = await userWith('tenant', { type: 'keyspace', name: 'full' });
  const stranger = await userWith('stranger', { type: 'keyspace', name: 'other' });
  const monitor = await userWith('watcher', { type: 'monitor' });
  const access = new AccessControl({ ...PORTS, policy });
  const connect = access.connect.bind(access);
  mock.method(access, 'connect', () => connect({ encrypted: true }));
  const secured = await startGateway({ access });
  const get = async (path: string, headers: HeaderInit) => {
    const response = await secured.fetch(path, { headers });
    return `${response.status} ${await response.text()}`;
  };
  for (const user of [tenant, monitor])
    assert.match(await get('/health', { ...full, ...user }), /^503 .*NOSPACE/);
  for (const user of [{}, stranger])
    assert.match(await get('/health', { ...full, ...user }), /^200/);
  assert.match(await get('/metrics', full), /^401/);
  assert.match(await get('/metrics', { ...full, ...stranger }), /^403/);
  assert.match(await get('/metrics', tenant), /^403/);
  assert.equal(await get('/metrics', monitor), `200 ${NODE_METRICS}`);
  const own = await get('/metrics', { ...full, ...tenant });
  assert.match(own, /^etcd_server_has_leader 1$/m);
  assert.equal(await get('/metrics', { ...full, ...monitor }), own + NODE_METRICS);
});

test("/version, /health and /v3beta are etcd's, and the list of routes is unchanged", async () => {
  const get = async (path: string) => await (await gateway.fetch(path)).json();
  const versions = { etcdserver: '3.7.4', etcdcluster: '3.7.0', storage: '3.7.0' };
  assert.deepEqual(await get('/version'), versions);
  assert.deepEqual(await get('/health'), { health: 'true', reason: '' });
  const status = await gateway.fetch('/v3beta/maintenance/status', { method: 'POST' });
  assert.equal((await status.json()).version, '3.7.4');
  assert.deepEqual(await get('/'), await (await (await startTestServer()).fetch('/')).json());
});

test('a large response is encoded in small chunks, with a turn for each', async (context) => {
  const soon = context.mock.method(PORTS.clock, 'soon');
  const kvs = Array.from({ length: 1000 }, () => ({ value: new Uint8Array(1000) }));
  const response = { responses: [{ response: { case: 'responseRange', value: { kvs } } }] };
  const options = { ...PORTS, method: KV.methods.txn, signal: new AbortController().signal };
  const chunks = await new JsonTranscoder().encode(response, options);
  assert.ok(chunks.every(({ length }) => length < 130 * 1024));
  assert.equal(soon.mock.callCount(), chunks.length - 1);
  const [{ response_range: range }] = JSON.parse(Buffer.concat(chunks).toString()).responses;
  assert.equal(range.kvs.length, 1000);
});
