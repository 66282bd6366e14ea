// The watch streams of a real node with `--auth`. The tests share the node, and the last stops it.

import assert from 'node:assert/strict';
import { type RequestOptions, request } from 'node:https';
import { after, test } from 'node:test';
import { createSecureContext } from 'node:tls';
import { Client, credentials, Metadata, status } from '@grpc/grpc-js';
import { utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { TestAuthority, writeTlsDirectory } from '../../../src/lib/tls/testing/test-authority.ts';
import {
  type GrpcWatch,
  type HttpWatch,
  openGrpcWatch,
  openHttpWatch,
} from '../../../src/node/server/testing/watch-clients.ts';
import { samplesIn, sumOf } from '../../harness/metric-samples.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';

const [nodes, directory] = [await PlainNodes.prepare({ nodes: 1 }), await makeDirectory()];
after(() => Promise.all([nodes.close(), removeDirectory(directory)]));
const authority = await TestAuthority.create();
await writeTlsDirectory(directory, await authority.issue('matrixkv://process-test/node'));
const admin = await authority.issue('matrixkv://process-test/admin');
await nodes.start(0, '--auth', '--tls-dir', directory);
const { host } = new URL(nodes.url(0));
const client = new Client(
  host,
  credentials.createFromSecureContext(createSecureContext({ ca: authority.cert })),
  { 'grpc.ssl_target_name_override': 'localhost', 'grpc.enable_http_proxy': 0 },
);
after(() => client.close());

function open(path: string, options: RequestOptions = {}, body?: string): Promise<HttpWatch> {
  const tls = { ...admin, ca: authority.cert, agent: false };
  return openHttpWatch(request(`https://${host}${path}`, { ...tls, ...options }), body);
}

/** Sends a request as the administrator, and returns the body of its successful response. */
async function call(line: string, body?: string): Promise<string> {
  const [method, path = ''] = line.split(' ');
  const { response } = await open(path, { method }, body);
  const text = (await response.toArray()).join('');
  assert.ok(Number(response.statusCode) < 300, `${line}: ${text}`);
  return text;
}

async function metric(name: string, labels = {}): Promise<number> {
  return sumOf(samplesIn(await call('GET /metrics')), name, labels);
}

/** Returns the Authorization header of a new user who may read the prefix `name/`. */
async function addReader(name: string): Promise<string> {
  const permissions = [{ type: 'read', prefix: `${name}/` }];
  await call(`POST /v1/auth/roles/${name}/grant`, JSON.stringify({ permissions }));
  await call(`POST /v1/auth/users/${name}/grant`, JSON.stringify({ roles: [name] }));
  const { token } = JSON.parse(await call('POST /v1/auth/tokens', JSON.stringify({ user: name })));
  return `Bearer ${token}`;
}

function watchOverGrpc(name: string, authorization: string): GrpcWatch {
  const metadata = new Metadata();
  metadata.set('authorization', authorization);
  return openGrpcWatch(client, { start: utf8(`${name}/`), end: utf8(`${name}0`) }, metadata);
}

/** Reads this many events as `type key`, across any lines that only report progress. */
async function eventsOf(watch: HttpWatch, count: number): Promise<string[]> {
  const seen: string[] = [];
  while (seen.length < count) {
    const line = await watch.json();
    assert.ok(line.events !== undefined, JSON.stringify(line));
    seen.push(...line.events.map(({ type, key }) => `${type} ${key}`));
  }
  return seen;
}

/** The code of the error that ends the stream. No event may precede it. */
async function endOf(watch: HttpWatch): Promise<string | undefined> {
  for (;;) {
    const { events, code } = await watch.json();
    if (events === undefined) return code;
    assert.deepEqual(events, []);
  }
}

async function grpcEndOf(watch: GrpcWatch): Promise<never> {
  for (;;) assert.deepEqual((await watch.next()).events, []);
}

await until({ what: 'the cluster supports TTLs', withinMs: 60_000 }, async () => {
  await call('PUT /v1/kv/ready?ttl=1ms', '');
  return '';
});

test('lines of JSON report existing keys, writes, an expiry and the end of a lease', async () => {
  await call('PUT /v1/kv/lines/old', 'v');
  const watch = await open('/v1/watch?prefix=lines/&initial=true');
  assert.deepEqual(await eventsOf(watch, 1), ['put lines/old']);
  await call('PUT /v1/kv/lines/short?ttl=50ms', 'v');
  assert.deepEqual(await eventsOf(watch, 2), ['put lines/short', 'delete lines/short']);
  const { lease } = JSON.parse(await call('POST /v1/leases', '{"name":"lines","ttlMs":600000}'));
  await call(`PUT /v1/kv/lines/held?lease=${lease}`, 'v');
  await call(`POST /v1/leases/${lease}/renew`);
  await call(`DELETE /v1/leases/${lease}`);
  assert.deepEqual(await eventsOf(watch, 2), ['put lines/held', 'delete lines/held']);
  assert.equal(await metric('matrixkv_watchers'), 1);
  assert.equal(await metric('matrixkv_watch_events_total'), 5);
  assert.equal(await metric('matrixkv_requests_total', { operation: 'renew', code: 'OK' }), 1);
  assert.equal(await metric('matrixkv_http_request_seconds_count', { route: 'GET /v1/watch' }), 0);
  watch.close();
});

test('server-sent events resume after Last-Event-ID', async () => {
  const headers = { accept: 'text/event-stream' };
  const first = await open('/v1/watch?key=sse', { headers });
  const [, id = ''] = /^id: (.+)\ndata: /.exec(String(await first.text())) ?? [];
  first.close();
  await call('PUT /v1/kv/sse', 'missed');
  const second = await open('/v1/watch?key=sse', { headers: { ...headers, 'last-event-id': id } });
  let event = String(await second.text());
  while (event.includes('"events":[]')) event = String(await second.text());
  assert.match(event, /\ndata: {"events":\[{"type":"put","key":"sse","value":"missed"/);
  second.close();
});

test('streams need read permission on their range, and end when it is revoked', async () => {
  const authorization = await addReader('shop');
  const headers = { authorization };
  assert.equal((await open('/v1/watch?prefix=s', { headers })).response.statusCode, 403);
  await assert.rejects(watchOverGrpc('other', authorization).next(), {
    code: status.PERMISSION_DENIED,
  });
  const lines = await open('/v1/watch?prefix=shop/', { headers });
  const grpc = watchOverGrpc('shop', authorization);
  await grpc.next();
  await call('PUT /v1/kv/shop/a', 'allowed');
  assert.deepEqual(await eventsOf(lines, 1), ['put shop/a']);
  let [event] = (await grpc.next()).events;
  while (event === undefined) [event] = (await grpc.next()).events;
  assert.equal(view(event.value).toString(), 'allowed');
  await call('DELETE /v1/auth/roles/shop');
  await call('PUT /v1/kv/shop/a', 'secret');
  assert.equal(await endOf(lines), 'PERMISSION_DENIED');
  await assert.rejects(grpcEndOf(grpc), { code: status.PERMISSION_DENIED });
});

test('watchers that do not read delay neither writers nor a shutdown', async () => {
  const [slow, stuck] = [await open('/v1/watch?key=big'), await open('/v1/watch?key=big')];
  const idle = await open('/v1/watch?key=idle');
  const grpc = watchOverGrpc('idle', await addReader('idle'));
  await grpc.next();
  const count = 24;
  const value = 'v'.repeat(2 ** 20);
  const before = await metric('matrixkv_watch_events_total');
  for (let written = 0; written < count; written += 1) await call('PUT /v1/kv/big', value);
  assert.ok((await metric('matrixkv_watch_events_total')) - before < 2 * count);
  assert.equal((await eventsOf(slow, count)).length, count);

  const stopped = nodes.stop(0);
  await assert.rejects(grpcEndOf(grpc), { code: status.UNAVAILABLE, details: /shutting down/ });
  assert.deepEqual([await endOf(idle), await endOf(slow)], ['UNAVAILABLE', 'UNAVAILABLE']);
  assert.deepEqual(await stopped, { code: 0, signal: undefined }, nodes.output(0));
  stuck.close();
});
