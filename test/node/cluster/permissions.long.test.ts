// Every HTTP route, RPC and stream operation, called with every kind of permission.

import assert from 'node:assert/strict';
import { Agent } from 'node:https';
import { after, test } from 'node:test';
import { formatLeaseId } from '../../../src/lib/api/kv/lease-id.ts';
import { GrpcServer } from '../../../src/lib/grpc-server/server.ts';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { KV } from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { Operations } from '../../../src/lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { Peer } from '../../../src/lib/wire/gen/matrixkv/v1/transport_pb.ts';
import {
  addMemoryServices,
  routesOfServer,
} from '../../../src/node/server/testing/memory-services.ts';
import {
  authority,
  grpcCaller,
  type HttpCall,
  onPrefix,
  openStream,
  type Presented,
  startAuthNode,
} from './auth-node.ts';
import { authenticate, type StreamRequest } from './operation-stream.ts';

/** `both` is `read` and `write`. */
type Need =
  | 'nothing'
  | 'credentials'
  | 'read'
  | 'read anywhere'
  | 'write'
  | 'both'
  | 'every key'
  | 'places'
  | 'monitor'
  | 'admin'
  | 'node';

const node = await startAuthNode();
const KEYS_AND_ADMIN: readonly Need[] = [
  'read',
  'write',
  'both',
  'every key',
  'places',
  'monitor',
  'admin',
];

/** Each caller, and the needs that it meets besides `nothing` and `credentials`. */
const CALLERS: readonly (Presented & { readonly name: string; readonly meets: readonly Need[] })[] =
  [
    { name: 'anonymous', meets: [] },
    { name: 'no permission', token: await node.signer.sign(), meets: [] },
    {
      name: 'read',
      token: await node.addUser('r', onPrefix('read', 'a/')),
      meets: ['read', 'places'],
    },
    {
      name: 'write',
      token: await node.addUser('w', onPrefix('write', 'a/')),
      meets: ['write', 'places'],
    },
    {
      name: 'read and write',
      token: await node.addUser('rw', onPrefix('read', 'a/'), onPrefix('write', 'a/')),
      meets: ['read', 'write', 'both', 'places'],
    },
    {
      name: 'write every key',
      token: await node.addUser('wa', onPrefix('write', '')),
      meets: ['write', 'places'],
    },
    {
      name: 'read, and write every key',
      token: await node.addUser('rwa', onPrefix('read', 'a/'), onPrefix('write', '')),
      meets: ['read', 'write', 'both', 'every key', 'places'],
    },
    {
      name: 'another prefix',
      token: await node.addUser('o', onPrefix('read', 'b/'), onPrefix('write', 'b/')),
      meets: ['read anywhere'],
    },
    {
      name: 'monitor',
      token: await node.addUser('m', { type: 'monitor' }),
      meets: ['monitor', 'places'],
    },
    {
      name: 'admin',
      token: await node.addUser('a', { type: 'admin' }),
      meets: ['admin', 'monitor', 'places'],
    },
    {
      name: 'monitor certificate',
      files: await authority.issue('matrixkv://demo/monitor'),
      meets: ['monitor', 'places'],
    },
    {
      name: 'admin certificate',
      files: await authority.issue('matrixkv://demo/admin/ada'),
      meets: KEYS_AND_ADMIN,
    },
    { name: 'node certificate', files: node.nodeFiles, meets: [...KEYS_AND_ADMIN, 'node'] },
  ];

const PERMISSIONS = '{"permissions":[{"type":"monitor"}]}';
/** The service rejects this watch token, so an authorized request ends too. */
const MALFORMED = 'x';
const granted = await node.kv.grant({ name: utf8('a/1'), ttlMs: 1000 }, { deadline: 0 });
const lease = formatLeaseId(granted.id);
const endedLease = formatLeaseId({ ...granted.id, version: 2 ** 40 });
/** The need of each route, and the query or the body of a request. */
const ROUTES: Readonly<Record<string, readonly [Need, string?]>> = {
  'GET /v1/kv/{key}': ['read'],
  'PUT /v1/kv/{key}': ['write', 'value'],
  'DELETE /v1/kv/{key}': ['write'],
  'POST /v1/batch': ['write', '{"writes":[{"type":"put","key":"a/1","value":"v"}]}'],
  'POST /v1/increment': ['both', '{"key":"a/n"}'],
  'POST /v1/touch': ['write', '{"key":"a/1","ttlMs":null}'],
  'GET /v1/kv': ['read', '?prefix=a/'],
  'POST /v1/read': ['read', '{"keys":["a/1"]}'],
  'POST /v1/read/snapshots': ['read', '{"prefix":"a/"}'],
  'POST /v1/read/snapshots/renew': ['read anywhere', '{"snapshot":"x"}'],
  'POST /v1/read/snapshots/close': ['read anywhere', '{"snapshot":"x"}'],
  'GET /v1/count': ['read', '?prefix=a/'],
  'DELETE /v1/range': ['both', '?prefix=a/'],
  'GET /v1/watch': ['read', `?prefix=a/&token=${MALFORMED}`],
  'POST /v1/watch': ['read', `{"prefix":"a/","token":"${MALFORMED}"}`],
  'POST /v1/leases': ['write', '{"name":"a/1","ttlMs":1000}'],
  'POST /v1/leases/{id}/renew': ['write'],
  'DELETE /v1/leases/{id}': ['write'],
  'GET /v1/leases': ['every key', '?prefix=a/'],
  'GET /v1/leases/{id}': ['write'],
  'GET /v1/lock': ['read', '?name=a/1'],
  'GET /get': ['read', '?key=a/1'],
  'POST /set': ['write', '{"key":"a/1","value":"v"}'],
  'POST /delete': ['write', '{"key":"a/1"}'],
  'GET /shards': ['monitor'],
  'GET /v1/cluster': ['monitor'],
  'GET /v1/stores': ['monitor'],
  'GET /v1/stores/{id}/safety': ['monitor'],
  'GET /v1/shards': ['monitor'],
  'GET /v1/events': ['monitor'],
  'GET /v1/stats': ['monitor'],
  'GET /v1/health': ['monitor'],
  'GET /v1/options': ['monitor'],
  'GET /metrics': ['monitor'],
  'GET /v1/auth/status': ['monitor'],
  'DELETE /v1/auth/protection': ['admin'],
  'POST /v1/stores/{id}/drain': ['admin'],
  'DELETE /v1/stores/{id}/drain': ['admin'],
  'POST /v1/shards/split': ['admin', '{"key":"m"}'],
  'POST /v1/shards/{id}/leader': ['admin', '{"storeId":7}'],
  'POST /v1/prophet/members': ['admin', '{"name":"x","address":"x:1"}'],
  'DELETE /v1/prophet/members/{name}': ['admin'],
  'POST /v1/prophet/members/{name}/replace': ['admin'],
  'POST /v1/snapshots': ['admin'],
  'GET /v1/snapshots/{id}/shards/{shard}': ['admin'],
  'POST /v1/snapshots/{id}/renew': ['admin'],
  'DELETE /v1/snapshots/{id}': ['admin'],
  'GET /v1/auth/roles': ['admin'],
  'GET /v1/auth/users': ['admin'],
  'GET /v1/auth/tokens': ['admin'],
  'POST /v1/auth/roles/{name}/grant': ['admin', PERMISSIONS],
  'POST /v1/auth/users/{name}/grant': ['admin', '{"roles":["x"]}'],
  'POST /v1/auth/tokens': ['admin', '{"user":"x"}'],
  'DELETE /v1/auth/tokens/{id}': ['admin'],
  'POST /v1/auth/users/{name}/revoke': ['admin', '{"roles":["x"]}'],
  'POST /v1/auth/roles/{name}/revoke': ['admin', PERMISSIONS],
  'DELETE /v1/auth/users/{name}': ['admin'],
  'DELETE /v1/auth/roles/{name}': ['admin'],
  'GET /v1/restore': ['monitor'],
  'GET /v1/restore/count': ['admin', '?backupId=b'],
  'POST /v1/restore/begin': ['admin', '{"versionFloor":1}'],
  'POST /v1/restore/split': ['admin', '{"keys":[]}'],
  'POST /v1/restore/load': ['admin', 'entries'],
  'POST /v1/restore/policy': ['admin', '{"revision":0,"roles":[],"users":[],"tokens":[]}'],
  'POST /v1/restore/finish': ['admin'],
  'GET /v1/keyspaces': ['monitor'],
  'POST /v1/keyspaces': ['admin', '{"name":"k"}'],
  'GET /v1/keyspaces/{name}': ['monitor'],
  'POST /v1/keyspaces/{name}/configure': ['admin', '{}'],
  'DELETE /v1/keyspaces/{name}': ['admin'],
  'GET /v1/keyspaces/{name}/keys': ['admin'],
  'GET /v1/keyspaces/{name}/leases': ['admin'],
  'GET /v1/keyspaces/{name}/users': ['admin'],
  'GET /v1/keyspaces/{name}/authorities': ['admin'],
  'POST /v1/keyspaces/{name}/load': ['admin', '\0'.repeat(8)],
  'POST /v1/keyspaces/{name}/amend': ['admin', '\0'.repeat(8)],
  'GET /v1/keyspaces/{name}/loaded': ['admin'],
  'POST /v1/keyspaces/{name}/give-up': ['admin'],
  'POST /v1/keyspaces/{name}/discard': ['admin', '?source=s'],
  'POST /v1/keyspaces/{name}/open': ['admin', '?source=s'],
  'GET /v1/keyspaces/{name}/cluster': ['monitor'],
  'GET /v1/keyspaces/{name}/head': ['monitor'],
  'GET /v1/keyspaces/{name}/changes': ['admin', '?revision=1&last=1'],
  'GET /v1/auth/whoami': ['credentials'],
  'GET /livez': ['nothing'],
  'GET /readyz': ['nothing'],
  'GET /console': ['nothing'],
  'GET /console/': ['nothing'],
  'GET /console/{file}': ['nothing'],
  'GET /v1/openapi.yaml': ['nothing'],
  'GET /': ['nothing'],
};

const key = utf8('a/1');
const put = { key, value: utf8('v') };
const range = { start: utf8('a/'), end: utf8('a0') };
const batch = { writes: [{ write: { case: 'put' as const, value: put } }] };
const counter = { key: utf8('a/n') };
const touch = { key, ttlMs: 0 };
const grant = { name: key, ttlMs: 1000 };
const LIST_SERVICES = Uint8Array.of(0x3a, 0);
const RPCS: Readonly<Record<string, readonly [Need, Uint8Array]>> = {
  '/matrixkv.v1.KV/Get': ['read', KV.methods.get.request.encode({ key })],
  '/matrixkv.v1.KV/Scan': ['read', KV.methods.scan.request.encode(range)],
  '/matrixkv.v1.KV/Read': ['read', KV.methods.read.request.encode({ ranges: [range] })],
  '/matrixkv.v1.KV/OpenSnapshot': ['read', KV.methods.openSnapshot.request.encode(range)],
  '/matrixkv.v1.KV/RenewSnapshot': ['read anywhere', EMPTY],
  '/matrixkv.v1.KV/CloseSnapshot': ['read anywhere', EMPTY],
  '/matrixkv.v1.KV/Count': ['read', KV.methods.count.request.encode(range)],
  '/matrixkv.v1.KV/Put': ['write', KV.methods.put.request.encode(put)],
  '/matrixkv.v1.KV/Delete': ['write', KV.methods.delete.request.encode({ key })],
  '/matrixkv.v1.KV/Increment': ['both', KV.methods.increment.request.encode(counter)],
  '/matrixkv.v1.KV/Touch': ['write', KV.methods.touch.request.encode(touch)],
  '/matrixkv.v1.KV/Batch': ['write', KV.methods.batch.request.encode(batch)],
  '/matrixkv.v1.KV/Grant': ['write', KV.methods.grant.request.encode(grant)],
  '/matrixkv.v1.KV/Renew': ['write', KV.methods.renew.request.encode({ lease })],
  '/matrixkv.v1.KV/Revoke': ['write', KV.methods.revoke.request.encode({ lease: endedLease })],
  '/matrixkv.v1.KV/ListLeases': [
    'every key',
    KV.methods.listLeases.request.encode({ prefix: key }),
  ],
  '/matrixkv.v1.KV/ShowLease': ['write', KV.methods.showLease.request.encode({ lease })],
  '/matrixkv.v1.KV/ShowLock': ['read', KV.methods.showLock.request.encode({ name: key })],
  '/matrixkv.v1.KV/Watch': ['read', KV.methods.watch.request.encode(range)],
  '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo': ['credentials', LIST_SERVICES],
  '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo': ['credentials', LIST_SERVICES],
  '/grpc.health.v1.Health/Check': ['nothing', EMPTY],
  '/grpc.health.v1.Health/List': ['nothing', EMPTY],
  '/grpc.health.v1.Health/Watch': ['nothing', EMPTY],
  // The stream opens, and each of its operations is checked.
  '/matrixkv.v1.Operations/Operate': ['nothing', EMPTY],
  '/matrixkv.v1.Peer/Exchange': ['node', EMPTY],
  '/matrixkv.v1.Peer/InstallSnapshot': ['node', EMPTY],
};

/** These two change only the caller's own stream. */
type Checked = Exclude<StreamRequest['case'], 'authenticate' | 'cancelPoll' | undefined>;

/** The compiler rejects this table if it lacks an operation. */
const OPERATIONS: Readonly<Record<Checked, readonly [Need, StreamRequest]>> = {
  get: ['read', { case: 'get', value: { key } }],
  scan: ['read', { case: 'scan', value: range }],
  read: ['read', { case: 'read', value: { keys: [key], snapshot: 'x' } }],
  openSnapshot: ['read', { case: 'openSnapshot', value: range }],
  renewSnapshot: ['read anywhere', { case: 'renewSnapshot', value: {} }],
  closeSnapshot: ['read anywhere', { case: 'closeSnapshot', value: {} }],
  count: ['read', { case: 'count', value: range }],
  put: ['write', { case: 'put', value: put }],
  delete: ['write', { case: 'delete', value: { key } }],
  batch: ['write', { case: 'batch', value: batch }],
  deleteRange: ['both', { case: 'deleteRange', value: range }],
  expiringPut: ['write', { case: 'expiringPut', value: { ...put, lease } }],
  keepingPut: ['write', { case: 'keepingPut', value: { ...put, keepTtl: true } }],
  increment: ['both', { case: 'increment', value: counter }],
  touch: ['write', { case: 'touch', value: touch }],
  grant: ['write', { case: 'grant', value: grant }],
  renew: ['write', { case: 'renew', value: { lease } }],
  revoke: ['write', { case: 'revoke', value: { lease: endedLease } }],
  listLeases: ['every key', { case: 'listLeases', value: { prefix: key } }],
  showLease: ['write', { case: 'showLease', value: { lease } }],
  showLock: ['read', { case: 'showLock', value: { name: key } }],
  poll: ['read', { case: 'poll', value: { watch: range } }],
  identify: ['credentials', { case: 'identify', value: {} }],
  places: ['places', { case: 'places', value: range }],
};

node.kv.deletesRanges = true;

test('the list of shards names a hot key only to a caller who may read it', async () => {
  const { shardViews } = node.admin;
  const load = { reads: 9, writes: 0, isUnsplittable: true, splitObstacle: 'hot-key', hotKey: key };
  node.admin.shardViews = shardViews.map((shard) => ({ ...shard, load }));
  const shown = [];
  for (const prefix of ['a/', 'b/']) {
    const token = await node.addUser(`m${prefix[0]}`, { type: 'admin' }, onPrefix('read', prefix));
    const [shard] = JSON.parse((await node.https('/v1/shards', { token })).body).shards;
    shown.push([shard.load.splitObstacle, shard.load.hotKey]);
  }
  node.admin.shardViews = shardViews;
  assert.deepEqual(shown, [
    ['hot-key', { key: 'a/1' }],
    ['hot-key', undefined],
  ]);
});

type Caller = (typeof CALLERS)[number];

function expectedOf({ token, files, meets }: Caller, need: Need): string {
  if (need === 'nothing' || meets.includes(need)) return 'OK';
  if (need === 'read anywhere' && meets.includes('read')) return 'OK';
  if ((token === undefined && files === undefined) || need === 'node') return 'UNAUTHENTICATED';
  return need === 'credentials' ? 'OK' : 'PERMISSION_DENIED';
}

/** Checks the result of one call, and that a denied call has reached no service. */
async function check(
  { caller, need, what }: { readonly caller: Caller; readonly need: Need; readonly what: string },
  call: () => Promise<string>,
): Promise<void> {
  const effects = (): unknown => [
    node.kv.calls.length,
    node.admin.orders.length,
    node.policy.policy,
  ];
  const before = effects();
  const result = await call();
  const expected = expectedOf(caller, need);
  assert.equal(result.split(':')[0], expected, `${caller.name}, ${what}: ${result}`);
  if (expected !== 'OK') assert.deepEqual(effects(), before, `${caller.name}, ${what}`);
}

test('the user of a keyspace may read it, but neither change it nor see another', async () => {
  const token = await node.addUser('tenant', { type: 'keyspace', name: 'own' });
  const statusOf = async (path: string, method = 'GET') =>
    (await node.https(`/v1/keyspaces${path}`, { token, method })).status;
  for (const path of ['', '/keys', '/leases', '/users'])
    assert.deepEqual([await statusOf(`/own${path}`), await statusOf(`/other${path}`)], [200, 403]);
  assert.deepEqual([await statusOf('?partial=true'), await statusOf('/own', 'DELETE')], [403, 403]);
});

test('the tables list every route and every RPC', async () => {
  const routes = routesOfServer().map(({ method, path }) => `${method} ${path}`);
  assert.deepEqual(Object.keys(ROUTES).sort(), routes.sort());
  const paths = [Operations, Peer].flatMap(({ typeName, methods }) =>
    Object.values(methods).map(({ name }) => `/${typeName}/${name}`),
  );
  const server = new GrpcServer({ clock: new SystemClock() });
  server.addMethod = (service, method) => paths.push(`/${service}/${method}`);
  await addMemoryServices(server).close();
  assert.deepEqual(Object.keys(RPCS).sort(), paths.sort());
});

test('every HTTP route requires its permission', async () => {
  for (const caller of CALLERS) {
    // The connection starts on the fast path, and leaves it at the first denial or HEAD.
    const agent = new Agent({ keepAlive: true });
    after(() => agent.destroy());
    for (const [what, [need, input]] of Object.entries(ROUTES)) {
      const [method = '', template = ''] = what.split(' ');
      const path = template
        .replace('{key}', 'a/1')
        .replace('leases/{id}', `leases/${endedLease}`)
        .replace('{id}', '7')
        .replace(/{\w+}/, 'x');
      const [url, body] = input?.startsWith('?') ? [path + input] : [path, input];
      const send = async (changes: object): Promise<string> => {
        const { status, headers } = await node.https(url, { ...caller, method, body, ...changes });
        assert.notEqual(status, 500);
        if (status !== 401) return status === 403 ? 'PERMISSION_DENIED' : 'OK';
        assert.match(headers['www-authenticate'] ?? '', /^Bearer /);
        return 'UNAUTHENTICATED';
      };
      const call = { caller, need, what };
      await check(call, () => send({ agent }));
      if (method === 'GET') await check(call, () => send({ agent, method: 'HEAD' }));
      if (need === 'read' || need === 'write') await check(call, () => send({}));
    }
  }
});

test('every RPC requires its permission on both ports', async () => {
  for (const caller of CALLERS) {
    for (const address of node.addresses) {
      const { call } = grpcCaller(address, caller);
      for (const [what, [need, message]] of Object.entries(RPCS)) {
        if (need === 'node' && address === node.clientAddress) {
          assert.match(await call(what, message), /^UNIMPLEMENTED/);
        } else if (need === 'node' && caller.meets.includes(need)) {
          assert.doesNotMatch(await call(what, message), /^UNAUTHENTICATED/);
        } else await check({ caller, need, what }, () => call(what, message));
      }
    }
  }
});

test('every stream operation requires its permission in both protocols and on both ports', async () => {
  for (const caller of CALLERS) {
    for (const address of node.addresses) {
      for (const protocol of ['native', 'grpc'] as const) {
        const stream = openStream(address, { ...caller, protocol });
        const { token } = caller;
        if (token !== undefined) assert.deepEqual(await stream.send(authenticate(token)), ['OK']);
        for (const [name, [need, request]] of Object.entries(OPERATIONS)) {
          const what = `${name} over ${protocol}`;
          await check({ caller, need, what }, async () => String(await stream.send(request)));
        }
      }
    }
  }
});

test('a batch of checks and a dry run need only the permission to read', async () => {
  const precondition = { condition: { case: 'absent', value: true } } as const;
  const checks = { writes: [{ write: { case: 'check', value: { key, precondition } } as const }] };
  const body = '{"writes":[{"type":"check","key":"a/1","if":"absent"}]}';
  for (const caller of CALLERS.filter(({ token }) => token !== undefined)) {
    const http = async (path: string, call: HttpCall): Promise<string> => {
      const { status } = await node.https(path, { ...caller, ...call });
      return { 200: 'OK', 412: 'OK', 403: 'PERMISSION_DENIED' }[status] ?? String(status);
    };
    const stream = openStream(node.clientAddress, { protocol: 'native' });
    await stream.send(authenticate(caller.token ?? ''));
    const { call } = grpcCaller(node.clientAddress, caller);
    for (const [what, send] of Object.entries({
      http: () => http('/v1/batch', { method: 'POST', body }),
      dryRun: () => http('/v1/range?prefix=a/&dryRun=true', { method: 'DELETE' }),
      grpc: () => call('/matrixkv.v1.KV/Batch', KV.methods.batch.request.encode(checks)),
      native: async () => String(await stream.send({ case: 'batch', value: checks })),
    })) {
      await check({ caller, need: 'read', what }, send);
    }
  }
});

test('a lease shows only the keys that the caller may read', async () => {
  const context = { deadline: 0 };
  const { id } = await node.kv.grant({ name: utf8('a/shared'), ttlMs: 1000 }, context);
  for (const name of ['a/mine', 'b/theirs'])
    await node.kv.put({ key: utf8(name), value: EMPTY, lease: id }, context);
  const keysFor = async (name: string): Promise<unknown> => {
    const caller = CALLERS.find((one) => one.name === name);
    const { body } = await node.https(`/v1/leases/${formatLeaseId(id)}`, { ...caller });
    return JSON.parse(String(body)).keys;
  };
  assert.deepEqual(await keysFor('write'), []);
  assert.deepEqual(await keysFor('read and write'), [{ key: 'a/mine' }]);
  assert.deepEqual(await keysFor('admin certificate'), [{ key: 'a/mine' }, { key: 'b/theirs' }]);
});
