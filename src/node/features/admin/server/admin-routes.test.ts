import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyspaceKey } from '../../../../lib/api/keyspace/keyspace-name.ts';
import { EMPTY, keyAfter, utf8 } from '../../../../lib/kernel/bytes.ts';
import type { JsonObject } from '../../../../lib/kernel/json-reader.ts';
import { NATIVE_END } from '../../../../lib/kernel/native-range.ts';
import { startTestServer } from '../../../server/testing/memory-services.ts';

const post = (body?: string): RequestInit => ({ method: 'POST', body: body ?? null });

test('admin requests reach the service with the ids from the path and the body', async () => {
  const { fetch, admin } = await startTestServer();
  const drained = await fetch('/v1/stores/7/drain', post());
  assert.equal(drained.status, 202);
  assert.deepEqual(await drained.json(), { storeId: 7, draining: true });
  const cancelled = await fetch('/v1/stores/7/drain', { method: 'DELETE' });
  assert.deepEqual(await cancelled.json(), { storeId: 7, draining: false });
  const moved = await fetch('/v1/shards/2/leader', post('{"storeId":1}'));
  assert.deepEqual(await moved.json(), { shardId: 2, storeId: 1 });
  assert.deepEqual(admin.orders, ['drain 7', 'cancel 7', 'lead 2 from 1']);
});

test('an invalid store or shard id is rejected before it reaches the service', async () => {
  const { fetch, admin } = await startTestServer();
  for (const id of ['0', '-1', '1.5', 'x', '99999999999999999999', '%31']) {
    const refused = await fetch(`/v1/stores/${id}/drain`, post());
    assert.equal(refused.status, id === '%31' ? 202 : 400, id);
  }
  for (const body of [
    undefined,
    '{',
    '{}',
    '{"storeId":"1"}',
    '{"storeId":0}',
    '{"storeId":1.5}',
  ]) {
    assert.equal((await fetch('/v1/shards/2/leader', post(body))).status, 400, String(body));
  }
  assert.equal((await fetch('/v1/shards/0/leader', post('{"storeId":1}'))).status, 400);
  const unknown = await fetch('/v1/stores/9/drain', post());
  assert.equal(unknown.status, 404);
  assert.partialDeepStrictEqual(await unknown.json(), { error: 'There is no store 9' });
  assert.deepEqual(admin.orders, ['drain 1']);
});

test('?local lists only the shards of this node, and must be a boolean', async () => {
  const { fetch, admin } = await startTestServer();
  const [shard] = admin.shardViews;
  assert.ok(shard !== undefined);
  const replicas = [{ replicaId: 9, storeId: 7, role: 'voter' as const }];
  admin.shardViews = [shard, { ...shard, id: 4, replicas }];
  const idsOf = async (query: string): Promise<number[]> => {
    const { shards } = await (await fetch(`/v1/shards${query}`)).json();
    assert.ok(Array.isArray(shards));
    return shards.map(({ id }) => id);
  };
  assert.deepEqual(await idsOf(''), [2, 4]);
  assert.deepEqual(await idsOf('?local=false'), [2, 4]);
  assert.deepEqual(await idsOf('?local'), [2]);
  assert.deepEqual(await idsOf('?local=true'), [2]);
  assert.equal((await fetch('/v1/shards?local=x')).status, 400);
});

test('the shard list is paged only on request', async () => {
  const { fetch, admin } = await startTestServer();
  const [shard] = admin.shardViews;
  assert.ok(shard !== undefined);
  const bounds = [[], [0x61], [0xff, 0x00], [0xff, 0x01], []].map((key) => Uint8Array.from(key));
  admin.shardViews = [1, 2, 3, 4].map((id) => ({
    ...shard,
    id,
    start: bounds[id - 1] ?? shard.start,
    end: bounds[id] ?? shard.end,
  }));
  const list = async (query: string) => (await fetch(`/v1/shards${query}`)).json();
  assert.deepEqual(Object.keys(await list('')), ['shards']);
  const first = await list('?limit=2');
  const last = await list(`?limit=2&continue=${first.next}`);
  const ids = [...first.shards, ...last.shards].map(({ id }) => id);
  assert.deepEqual([ids, last.next], [[1, 2, 3, 4], undefined]);
  for (const query of ['?limit=0', '?limit=1001', '?continue=x']) {
    assert.equal((await list(query)).code, 'INVALID_ARGUMENT', query);
  }
});

test('the shard lists name keyspaces instead of their bounds, also page by page', async () => {
  const { fetch, admin } = await startTestServer();
  const [shard] = admin.shardViews;
  assert.ok(shard !== undefined);
  const ends = ['a', 'a-b'].map((name) => keyAfter(keyspaceKey(name)));
  const starts = [EMPTY, utf8('m'), NATIVE_END, ...ends];
  admin.shardViews = starts.map((start, at) => ({ ...shard, start, end: starts[at + 1] ?? EMPTY }));
  const list = async (path: string) => (await fetch(path)).json();
  const { shards } = await list('/v1/shards');
  for (const listed of [shards, (await list('/shards')).shards]) {
    assert.deepEqual(
      listed.map(({ start, end, keyspace }: JsonObject) => [start, end, keyspace]),
      [
        ['', 'm', undefined],
        ['m', '', undefined],
        ...['a', 'a-b', ''].map((name) => ['/w==', '/w==', name]),
      ],
    );
  }
  const paged = [];
  for (let query = ''; paged.length <= shards.length;) {
    const page = await list(`/v1/shards?limit=1${query}`);
    paged.push(...page.shards);
    if (page.next === undefined) break;
    assert.ok(page.next.length < 64, page.next);
    query = `&continue=${page.next}`;
  }
  assert.deepEqual(paged, shards);
  assert.equal((await list('/v1/shards?continue=k.A')).code, 'INVALID_ARGUMENT');
});

test('a split takes a text or base64 key, and rejects any other body', async () => {
  const { fetch, admin } = await startTestServer();
  const split = (body: object) => fetch('/v1/shards/split', post(JSON.stringify(body)));
  assert.deepEqual(await (await split({ key: 'm' })).json(), { shardId: 5, leftShardId: 9 });
  assert.deepEqual(await (await split({ key: 'm' })).json(), { shardId: 5 });
  await split({ key: '/w==', encoding: 'base64' });
  for (const body of [{}, { key: '' }, { key: 1 }, { key: 'm', shardId: 1 }]) {
    assert.equal((await split(body)).status, 400, JSON.stringify(body));
  }
  assert.equal((await split({ key: 'k'.repeat(4097) })).ok, false);
  assert.deepEqual(admin.orders, ['split 6d', 'split 6d', 'split ff']);
});
