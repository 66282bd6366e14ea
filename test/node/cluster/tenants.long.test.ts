// What one user of a cluster with `--auth` can learn about another, or do to it. The nodes are
// complete, and run in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AccessControl } from '../../../src/lib/auth/access-control.ts';
import type { Permission } from '../../../src/lib/auth/policy.ts';
import { EMPTY, type KeyRange, utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { authorizedKv } from '../../../src/node/features/kv/server/authorized-kv.ts';
import { SESSIONS_MAX } from '../../../src/node/features/machine/session-records.ts';
import { MemoryPolicy } from '../../../src/node/server/testing/memory-policy.ts';
import { NodeCluster } from './node-cluster.ts';
import { authenticate, OperationStream } from './operation-stream.ts';

const cluster = await NodeCluster.start(3, { configOf: () => ({ auth: { maxAgeMs: 3_600_000 } }) });
const { node, clock } = cluster.member('n1');
const context = () => ({ deadline: clock.now() + 10_000 });
for (const key of ['a/secret', 'b/5', 'c/secret', 'e/secret']) {
  await cluster.settle(node.admin.split(utf8(key), context()));
}
await cluster.run(5000);

async function addUser(name: string, ...permissions: Permission[]): Promise<string> {
  const { policyAdmin } = node;
  const role = { name, permissions };
  await cluster.settle(policyAdmin.change({ type: 'grant-permissions', role }, context()));
  const user = { name, roles: [name] };
  await cluster.settle(policyAdmin.change({ type: 'grant-roles', user }, context()));
  const request = { user: name, description: '', ttlMs: 3_600_000 };
  return (await cluster.settle(policyAdmin.createToken(request, context()))).secret;
}

async function streamTo(name: string, token: string): Promise<OperationStream> {
  const stream = new OperationStream((events) => cluster.dialFrom('client')(name, events));
  assert.deepEqual(await cluster.settle(stream.send(authenticate(token))), ['OK']);
  return stream;
}

function describe({ start, end }: KeyRange): string {
  return `${view(start)}..${view(end)}`;
}

async function placesOf(token: string, limit: number): Promise<string[]> {
  const stream = await streamTo('n1', token);
  const request = { case: 'places', value: { limit } } as const;
  const [result] = await cluster.settle(stream.operate({ request }));
  assert.equal(result?.case, 'places');
  return result.value.places.map(describe);
}

const writer = await addUser(
  'writer',
  ...['b/', 'b/nested/', 'd/'].map((prefix) => ({ type: 'write', prefix: utf8(prefix) }) as const),
);

test('places() shows shard boundaries outside the prefixes of a user only to a monitor', async () => {
  assert.deepEqual(await placesOf(writer, 0), ['b/..b/5', 'b/5..b0', 'd/..d0']);
  assert.deepEqual(await placesOf(writer, 2), ['b/..b/5', 'b/5..b0']);
  const monitor = await addUser('monitor', { type: 'monitor' });
  assert.deepEqual(await placesOf(monitor, 2), ['..a/secret', 'a/secret..b/5']);
});

test('the hints of forwarded writes route a user, and end at its prefixes', async () => {
  const hints: string[] = [];
  for (const name of cluster.members.keys()) {
    const stream = await streamTo(name, writer);
    const value = { key: utf8('b/7'), value: EMPTY };
    assert.deepEqual(await cluster.settle(stream.send({ case: 'put', value })), ['OK']);
    hints.push(...stream.places.map(describe));
  }
  assert.deepEqual(hints, ['b/5..b0', 'b/5..b0']);
});

test('a user can neither learn a session id nor lock others out with its own', async () => {
  const stream = await streamTo('n1', writer);
  const write = async (clientIds: readonly Uint8Array[]) => {
    const request = { case: 'put', value: { key: utf8('d/1'), value: EMPTY } } as const;
    const operations = clientIds.map((clientId) => ({
      request,
      session: { clientId, sequence: 1 },
    }));
    const [first] = await cluster.settle(stream.operate(...operations));
    return first?.case === 'error' ? first.value : undefined;
  };
  const idAt = (timeMs: number): Buffer => {
    const id = Buffer.alloc(16, 7);
    id.writeUIntBE(Math.floor(timeMs), 0, 6);
    return id;
  };
  assert.match((await write([idAt(2 ** 48 - 1)]))?.message ?? '', /too far in the future/);

  // The greatest ids that the node accepts evict all other sessions, and the first of themselves.
  const firstMs = clock.wallNow() + 2 ** 45 - SESSIONS_MAX - 1;
  const ids = Array.from({ length: SESSIONS_MAX + 1 }, (_, index) => idAt(firstMs + index));
  assert.equal(await write(ids), undefined);
  const expired = await write([idAt(clock.wallNow())]);
  assert.equal(expired?.code, 'SESSION_EXPIRED');
  assert.deepEqual(view(expired.sessionFloor), idAt(firstMs).fill(0xff, 6));

  const token = await addUser('neighbor', { type: 'write', prefix: utf8('e/') });
  const client = cluster.client('neighbor', ['n2'], {}, { token });
  assert.equal((await cluster.settle(client.put('e/1', 'v'))).applied, true);
  await cluster.settle(client.close());
});

test('the key-value service rejects a call that has no credential', async () => {
  const access = new AccessControl({ clock, observer: NOOP_OBSERVER, policy: new MemoryPolicy() });
  const kv = authorizedKv(node.kv, { access, clock });
  await assert.rejects(kv.get(utf8('a/secret'), context()), /has bypassed authentication/);
});

test('a check needs only the permission to read its key', async () => {
  const read = { type: 'read', prefix: utf8('a/') } as const;
  const both = await addUser('checker', read, { type: 'write', prefix: utf8('d/') });
  const reader = await addUser('only-reader', read);
  const check = (key: string) => {
    const precondition = { condition: { case: 'absent', value: true } } as const;
    return { write: { case: 'check', value: { key: utf8(key), precondition } } } as const;
  };
  const put = (key: string) => ({ write: { case: 'put', value: { key: utf8(key) } } }) as const;
  const cases = [
    [both, [put('d/1'), check('a/1')], 'OK'],
    [both, [check('a/1')], 'OK'],
    [both, [put('d/1'), check('c/1')], 'PERMISSION_DENIED'],
    [both, [put('a/2'), check('a/1')], 'PERMISSION_DENIED'],
    [reader, [check('a/1'), check('a/z')], 'OK'],
    [reader, [check('a/1'), check('c/1')], 'PERMISSION_DENIED'],
    [reader, [check('a/1'), put('a/2')], 'PERMISSION_DENIED'],
    [writer, [check('d/1')], 'PERMISSION_DENIED'],
  ] as const;
  for (const [token, writes, expected] of cases) {
    const stream = await streamTo('n1', token);
    const sent = stream.send({ case: 'batch', value: { writes } });
    assert.equal((await cluster.settle(sent))[0]?.split(':')[0], expected);
  }
});

test('a user who may only read runs a transaction that reads keys of two shards', async () => {
  const token = await addUser('auditor', { type: 'read', prefix: utf8('c/') });
  const keys = ['c/1', 'c/z'];
  for (const key of keys)
    await cluster.settle(node.kv.put({ key: utf8(key), value: utf8(key) }, context()));
  const client = cluster.client('auditor', ['n2'], {}, { token });
  const read = client.transaction((tx) => Promise.all(keys.map((key) => tx.get(key))));
  const values = (await cluster.settle(read)).map((item) => item && view(item.value).toString());
  assert.deepEqual(values, keys);
  const write = client.transaction((tx) => tx.delete('c/1'));
  await assert.rejects(cluster.settle(write), { code: 'PERMISSION_DENIED' });
  await cluster.settle(client.close());
});
