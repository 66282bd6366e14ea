// A port that is bound to a keyspace, on one real node without --auth.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { ServerReflection } from '../../../src/lib/wire/gen/grpc/reflection/v1/reflection_pb.ts';
import { KV } from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { Operations } from '../../../src/lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { Peer } from '../../../src/lib/wire/gen/matrixkv/v1/transport_pb.ts';
import type { Service } from '../../../src/lib/wire/protobuf/service.ts';
import { FRAME_KINDS, smallFrame } from '../../../src/lib/wire/streams/frame-reader.ts';
import { FRAMES_PREFACE } from '../../../src/lib/wire/tcp/first-bytes.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';

const port = await findFreePorts(1);
const nodes = await PlainNodes.prepare({ nodes: 1 });
after(() => nodes.close());
await nodes.start(0, '--etcd-listen', `127.0.0.1:${port}=app`);
await nodes.untilReady([0], 120_000);
const clientPort = Number(new URL(nodes.url(0)).port);
for (const name of ['app', 'neighbor']) await send('POST /v1/keyspaces', { name }, {}, clientPort);
const session = connectHttp2(`http://127.0.0.1:${port}`).on('error', () => {});
after(() => session.destroy());
const key = btoa('key');

/** Each request has its own connection, which starts on the fast path. */
async function send(line: string, body?: object, headers = {}, to = port) {
  const [method, path] = line.split(' ');
  const sent = request({ host: '127.0.0.1', port: to, method, path, headers, agent: false });
  const [response] = await once(sent.end(body && JSON.stringify(body)), 'response');
  return { status: response.statusCode, body: await text(response) };
}

async function grpcStatusOf(path: string): Promise<number> {
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
  const stream = session.request(headers).on('error', () => {});
  const [head] = await once(stream.end(Buffer.alloc(5)), 'response');
  stream.close();
  return Number(head['grpc-status'] ?? status.OK);
}

test('a put that names another keyspace changes nothing', async () => {
  for (const headers of [{ 'matrixkv-keyspace': 'neighbor' }, { host: 'neighbor-etcd' }]) {
    assert.equal((await send('POST /v3/kv/put', { key }, headers)).status, 400);
    for (const path of ['/health', '/metrics'])
      assert.equal((await send(`GET ${path}`, undefined, headers)).status, 400);
  }
  assert.doesNotMatch((await send('POST /v3/kv/range', { key })).body, /kvs/);
  assert.equal((await send('POST /v3/kv/put', { key }, { host: 'our-etcd' })).status, 200);
});

test('the port has no route of the native API or the console', async () => {
  const { routes } = JSON.parse((await send('GET /', undefined, {}, clientPort)).body);
  assert.ok(routes.length > 50);
  for (const { method, path } of routes) {
    if (['/livez', '/readyz', '/metrics'].includes(path)) continue;
    const line = `${method} ${path.replaceAll(/\{\w+\}/g, 'neighbor')}`;
    const { status: code, body } = await send(line);
    assert.match(`${code} ${body}`, /^404 .*only the etcd API/, line);
  }
});

test("the port has only etcd's gRPC services and health, and no native stream", async () => {
  const services: readonly Service[] = [KV, Operations, Peer, ServerReflection];
  for (const { typeName, methods } of services) {
    for (const { name } of Object.values(methods))
      assert.equal(await grpcStatusOf(`/${typeName}/${name}`), status.UNIMPLEMENTED, name);
  }
  for (const path of ['/grpc.health.v1.Health/Check', '/etcdserverpb.Maintenance/Status'])
    assert.equal(await grpcStatusOf(path), status.OK);
  const path = `/${Operations.typeName}/${Operations.methods.operate.name}`;
  const socket = connect(port, '127.0.0.1');
  socket.write(Buffer.concat([FRAMES_PREFACE, smallFrame(FRAME_KINDS.open, Buffer.from(path))]));
  assert.match(await text(socket), /only the etcd API/);
});

test('health and metrics describe nothing but the keyspace', async () => {
  assert.equal((await send('GET /readyz?verbose')).body, 'readyz ok\n');
  assert.equal((await send('GET /livez?verbose')).body, 'livez ok\n');
  const { body } = await send('GET /metrics');
  assert.match(body, /^etcd_debugging_mvcc_keys_total 1$/m);
  assert.doesNotMatch(body, /^(?!etcd_|# \w+ etcd_)./m);
});

test("etcd's authentication protects the port", async () => {
  for (const name of ['root', 'guest'])
    await send('POST /v3/auth/user/add', { name, password: name });
  await send('POST /v3/auth/user/grant', { user: 'root', role: 'root' });
  assert.equal((await send('POST /v3/auth/enable', {})).status, 200);
  const logIn = async (name: string) => {
    const { body } = await send('POST /v3/auth/authenticate', { name, password: name });
    return { authorization: JSON.parse(body).token };
  };
  const [root, guest] = [await logIn('root'), await logIn('guest')];
  const secret = ['kv/range', 'maintenance/snapshot', 'auth/user/list', 'auth/disable'];
  const forUsers = ['maintenance/status', 'maintenance/alarm', 'cluster/member/list'];
  for (const path of [...secret, ...forUsers, 'lease/leases'])
    assert.match((await send(`POST /v3/${path}`, { key })).body, /user name is empty/, path);
  for (const path of secret)
    assert.match((await send(`POST /v3/${path}`, { key }, guest)).body, /permission denied/, path);
  for (const host of ['neighbor-etcd', 'absent-etcd']) {
    assert.match((await send('POST /v3/kv/range', { key }, { host })).body, /user name is empty/);
    assert.equal((await send('GET /health', undefined, { host })).status, 200);
  }
  const elsewhere = { ...root, 'matrixkv-keyspace': 'neighbor' };
  const { body } = await send('POST /v3/kv/range', { key }, elsewhere, clientPort);
  assert.match(body, /name different keyspaces/);
  assert.equal((await send('POST /v3/auth/disable', {}, root)).status, 200);
});
