// The HTTP client of keyspaces against the real routes, which call a cluster in simulated time.

import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, test } from 'node:test';
import { httpKeyspaceService } from '../../../src/cli/keyspace/http-keyspaces.ts';
import { encodeKeyspaceContent } from '../../../src/lib/api/keyspace/keyspace-codec.ts';
import {
  KEYSPACE_LOAD_BYTES_MAX,
  KEYSPACE_LOAD_ITEMS_MAX,
  type KeyspaceKey,
} from '../../../src/lib/api/keyspace/keyspace-service.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { errorToJson } from '../../../src/node/server/routes/http-errors.ts';
import { startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { startKeyspaces } from './keyspace-cluster.ts';

const { admin, cluster } = await startKeyspaces();
const node = await startMemoryNode({
  keyspaces: {
    list: () => admin((service, limit) => service.list(limit)),
    survey: () => admin((service, limit) => service.survey(limit)),
    status: (name) => admin((service, limit) => service.status(name, limit)),
    create: (request) => admin((service, limit) => service.create(request, limit)),
    configure: (request) => admin((service, limit) => service.configure(request, limit)),
    delete: (name) => admin((service, limit) => service.delete(name, limit)),
    giveUp: (name) => admin((service, limit) => service.giveUp(name, limit)),
    authorities: (name) => admin((service, limit) => service.authorities(name, limit)),
    users: (name) => admin((service, limit) => service.users(name, limit)),
    read: (request) => admin((service, limit) => service.read(request, limit)),
    leases: (name) => admin((service, limit) => service.leases(name, limit)),
    load: (request) => admin((service, limit) => service.load(request, limit)),
    amend: (request) => admin((service, limit) => service.amend(request, limit)),
    readLoaded: (request) => admin((service, limit) => service.readLoaded(request, limit)),
    discard: (request) => admin((service, limit) => service.discard(request, limit)),
    open: (request) => admin((service, limit) => service.open(request, limit)),
  },
});
after(() => node.close());
const url = `http://127.0.0.1:${node.port}`;
const client = httpKeyspaceService({ endpoints: [url] });
const soon = () => ({ deadline: performance.now() + 60_000 });

function keyOf(key: Uint8Array, value: Uint8Array, lease = 0n): KeyspaceKey {
  const bytes = { key: Buffer.from(key), value: Buffer.from(value) };
  return { ...bytes, createRevision: 2, modRevision: 7, version: 3, lease };
}

/** A server that gives every request the same response, and counts them. */
async function startServer(status: number, body: string) {
  const seen = { requests: 0 };
  const server = createServer((_, response) => {
    seen.requests += 1;
    response.writeHead(status).end(body);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  after(() => server.close());
  return { seen, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

test('a keyspace is created, changed, listed and deleted over HTTP', async () => {
  assert.deepEqual(await client.list(soon()), []);
  const created = await client.create({ name: 'a', quotaBytes: 1 << 20 }, soon());
  assert.deepEqual([created.phase, created.quotaBytes, created.revision], ['open', 1 << 20, 1]);
  await assert.rejects(client.create({ name: 'a' }, soon()), { code: 'PRECONDITION_FAILED' });
  const changed = await client.configure({ name: 'a', retentionMs: 0 }, soon());
  assert.deepEqual(changed, { ...created, retentionMs: 0 });
  assert.deepEqual(await client.list(soon()), [changed]);
  assert.deepEqual(await client.survey(soon()), { keyspaces: [changed], unavailable: [] });
  await client.delete('a', soon());
  await assert.rejects(client.status('a', soon()), { code: 'NOT_FOUND' });
  await assert.rejects(client.delete('a', soon()), { code: 'NOT_FOUND' });
});

test('a keyspace is discarded only for the source that it is loading from', async () => {
  const load = { name: 'g', source: 'a source & more' };
  await client.create({ name: 'g', from: { source: load.source, revision: 7 } }, soon());
  const other = { ...load, source: 'another' };
  await assert.rejects(client.discard(other, soon()), { code: 'PRECONDITION_FAILED' });
  await client.discard(load, soon());
  await cluster.run(5000);
  await client.discard(load, soon());
  await assert.rejects(client.status('g', soon()), { code: 'NOT_FOUND' });
});

test('loaded content is read back unchanged, with any key and any lease id', async () => {
  const load = { name: 'b', source: 'a source & more' };
  const leases = [{ id: -(2n ** 63n) + 5n, ttlSeconds: 600 }];
  const longKey = Uint8Array.from({ length: 4096 }, (_, at) => at % 256);
  const large = keyOf(longKey, new Uint8Array(KEYSPACE_LOAD_BYTES_MAX - longKey.length));
  const leased = keyOf(utf8('z'), utf8('v'), leases[0]?.id);
  await client.create({ name: 'b', from: { source: load.source, revision: 7 } }, soon());
  await client.load({ ...load, leases: [], keys: [large] }, soon());
  await client.load({ ...load, leases, keys: [leased] }, soon());
  await client.open(load, soon());

  const first = await client.read({ name: 'b' }, soon());
  assert.deepEqual([first.keys, first.isLast], [[large], false]);
  const cursor = { revision: first.revision, lastKey: longKey };
  const second = await client.read({ name: 'b', after: cursor }, soon());
  assert.deepEqual(second, { revision: first.revision, isLast: true, keys: [leased] });
  assert.deepEqual(await client.leases('b', soon()), leases);
});

test('the routes reject invalid input with its reason', async () => {
  const lease = { id: 1n, ttlSeconds: 1 };
  const leases = Array.from({ length: KEYSPACE_LOAD_ITEMS_MAX + 1 }, () => lease);
  const large = keyOf(utf8('k'), new Uint8Array(KEYSPACE_LOAD_BYTES_MAX));
  const cases: readonly [string, string | Uint8Array | undefined, number, RegExp][] = [
    ['', '{"name":"A"}', 400, /lowercase/],
    ['', '{"name":"c","quota":1}', 400, /Unknown field/],
    ['', '{"name":"c","quotaBytes":"1"}', 400, /not a non-negative integer/],
    ['', '{"name":"c","quotaBytes":1}', 400, /between 64 KiB and 8 GiB/],
    ['', '{"name":"c","from":null}', 400, /not an object/],
    ['/c/keys?revision=1', undefined, 400, /together/],
    ['/c/keys', undefined, 404, /does not exist/],
    ['/c/open', '', 400, /source is missing/],
    ['/c/load?source=s', '\0\0\0\u0001', 400, /truncated/],
    ['/c/load?source=s', encodeKeyspaceContent({ leases, keys: [] }), 400, /2001 items/],
    ['/c/load?source=s', encodeKeyspaceContent({ leases: [], keys: [large, large] }), 413, /TOO_L/],
    ['/c/load?source=s', new Uint8Array(11 * 2 ** 20), 413, /TOO_LARGE/],
  ];
  for (const [path, body, status, reason] of cases) {
    const init = body === undefined ? {} : { method: 'POST', body: Buffer.from(body) };
    const response = await fetch(`${url}/v1/keyspaces${path}`, init);
    assert.match(await response.text(), reason);
    assert.equal(response.status, status, path);
  }
});

test('only idempotent calls are retried after an unknown outcome', async () => {
  const lost = errorToJson(new MatrixError('OUTCOME_UNKNOWN', 'The leader is lost'));
  const server = await startServer(504, JSON.stringify(lost));
  const both = httpKeyspaceService({ endpoints: [server.url, url] });
  await assert.rejects(both.create({ name: 'd' }, soon()), { code: 'OUTCOME_UNKNOWN' });
  await assert.rejects(both.delete('d', soon()), { code: 'OUTCOME_UNKNOWN' });
  const created = await both.create({ name: 'd', from: { source: 's', revision: 1 } }, soon());
  assert.deepEqual([created.phase, server.seen.requests], ['loading', 3]);
});

test('a create whose result cannot be read reports an unknown outcome, and is not retried', async (t) => {
  const { keyspaces } = cluster.member('n4').node.etcd;
  const outage = new MatrixError('UNAVAILABLE', 'The shard has no leader');
  t.mock.method(keyspaces, 'status', () => Promise.reject(outage), { times: 1 });
  await assert.rejects(client.create({ name: 'e' }, soon()), { outcome: 'unknown' });
  assert.equal((await client.status('e', soon())).phase, 'open');
});

test('a change of settings whose result cannot be read reports an unknown outcome', async (t) => {
  const { keyspaces } = cluster.member('n4').node.etcd;
  await client.create({ name: 'f' }, soon());
  const outage = new MatrixError('UNAVAILABLE', 'The shard has no leader');
  t.mock.method(keyspaces, 'status', () => Promise.reject(outage), { times: 1 });
  const change = admin((service, limit) => service.configure({ name: 'f', retentionMs: 0 }, limit));
  await assert.rejects(change, { outcome: 'unknown' });
  assert.equal((await client.status('f', soon())).retentionMs, 0);
});

test('a client that would leave the keyspaces out of its backup gets no snapshot', async () => {
  await client.create({ name: 'backed-up' }, soon());
  const take = (headers: Record<string, string>) =>
    fetch(`${url}/v1/snapshots`, { method: 'POST', headers });
  assert.match(await (await take({})).text(), /use a newer mkv","code":"UNSUPPORTED"/);
  assert.equal((await take({ 'x-accept-keyspaces': 'true' })).status, 201);
});
