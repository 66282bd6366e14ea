import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { CountResult, ScanRequest, ScanResult } from '../../../../lib/api/kv/kv-types.ts';
import { EMPTY, type KeyRange, utf8 } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { TestCluster } from '../../../core/routing/testing/test-cluster.ts';
import type { KvRouter } from '../client/kv-router.ts';
import type { RangeRequests } from './range-requests.ts';

const KEYS = Array.from({ length: 26 }, (_, index) => String.fromCharCode(97 + index));

/** Five shards on three stores, led by different ones, with a key for each letter. */
function fiveShards(): TestCluster {
  const cluster = new TestCluster();
  const group = cluster.addShard({ id: 1 }, 1);
  for (const [index, key] of ['e', 'j', 'o', 't'].entries()) {
    cluster.elect(cluster.split(group, utf8(key), 10 + index), 1 + (index % 3));
  }
  for (const key of KEYS) {
    cluster.data.set(key, { key: utf8(key), value: utf8(`value of ${key}`), version: 1 });
  }
  return cluster;
}

function request(fields: Partial<ScanRequest> = {}): ScanRequest {
  return { start: EMPTY, end: EMPTY, limit: 100, reverse: false, keysOnly: false, ...fields };
}

function keysOf(result: ScanResult): string {
  return result.items.map(({ key }) => Buffer.from(key).toString()).join('');
}

function scan(
  cluster: TestCluster,
  router: { ranges: RangeRequests },
  wanted: ScanRequest,
): Promise<ScanResult> {
  return cluster.settle(router.ranges.scan(wanted, { deadline: cluster.clock.now() + 10_000 }));
}

describe('scan', () => {
  test('one call spans five shards in key order', async () => {
    const cluster = fiveShards();
    const result = await scan(cluster, cluster.router(), request());
    assert.equal(keysOf(result), KEYS.join(''));
    assert.equal(result.next, undefined);
    assert.equal(Buffer.from(result.items[3]?.value ?? EMPTY).toString(), 'value of d');
  });

  test('a reverse scan spans the same shards in the opposite order', async () => {
    const cluster = fiveShards();
    const result = await scan(cluster, cluster.router(), request({ reverse: true }));
    assert.equal(keysOf(result), KEYS.toReversed().join(''));
    assert.equal(result.next, undefined);
  });

  test('both bounds hold in both directions, including at shard boundaries', async () => {
    const cluster = fiveShards();
    const router = cluster.router();
    const range = { start: utf8('e'), end: utf8('o') };
    assert.equal(keysOf(await scan(cluster, router, request(range))), 'efghijklmn');
    const backwards = await scan(cluster, router, request({ ...range, reverse: true }));
    assert.equal(keysOf(backwards), 'nmlkjihgfe');
    const within = { start: utf8('f'), end: utf8('h') };
    assert.equal(keysOf(await scan(cluster, router, request({ ...within, reverse: true }))), 'gf');
  });

  test('pages have no gaps or duplicates, for any page size', async () => {
    const cluster = fiveShards();
    const router = cluster.router();
    for (const limit of [1, 3, 5, 7, 25, 26]) {
      for (const reverse of [false, true]) {
        let wanted = request({ limit, reverse });
        let keys = '';
        for (;;) {
          const page = await scan(cluster, router, wanted);
          assert.ok(page.items.length <= limit);
          keys += keysOf(page);
          if (page.next === undefined) break;
          wanted = { ...wanted, ...(reverse ? { end: page.next } : { start: page.next }) };
        }
        assert.equal(keys, (reverse ? KEYS.toReversed() : KEYS).join(''), `limit ${limit}`);
      }
    }
  });

  test('a page ends at its size limit, and the next one continues from there', async () => {
    const cluster = fiveShards();
    const router = cluster.router({ limits: { scanBytes: 60 } });
    for (const reverse of [false, true]) {
      const page = await scan(cluster, router, request({ reverse }));
      assert.equal(page.items.length, 5);
      assert.ok(page.next !== undefined);
      const rest = reverse ? { end: page.next } : { start: page.next };
      const following = await scan(cluster, router, request({ reverse, ...rest }));
      assert.equal(keysOf(page) + keysOf(following), reverse ? 'zyxwvutsrq' : 'abcdefghij');
    }
  });

  test('a scan visits a limited number of shards, and then returns where to continue', async () => {
    const cluster = fiveShards();
    const router = cluster.router({ limits: { scanShards: 2 } });
    const page = await scan(cluster, router, request());
    assert.equal(keysOf(page), 'abcdefghi');
    assert.equal(Buffer.from(page.next ?? EMPTY).toString(), 'j');
  });

  test('shards that split after the route was cached are scanned without a gap', async () => {
    const cluster = fiveShards();
    const router = cluster.router();
    await scan(cluster, router, request());
    cluster.prophetRoutes = 'away';
    const last = cluster.groups.find(({ meta }) => meta.id === 1);
    assert.ok(last);
    for (const [index, key] of ['v', 'x'].entries()) cluster.split(last, utf8(key), 20 + index);
    assert.equal(keysOf(await scan(cluster, router, request())), KEYS.join(''));
    const backwards = await scan(cluster, router, request({ reverse: true }));
    assert.equal(keysOf(backwards), KEYS.toReversed().join(''));
  });

  test('a failure midway returns the items found so far and where to continue', async () => {
    const cluster = fiveShards();
    for (const group of cluster.groups) cluster.elect(group, group.meta.id === 11 ? 3 : 1);
    cluster.dead.add(3);
    const page = await scan(cluster, cluster.router(), request());
    assert.equal(keysOf(page), 'abcd');
    assert.equal(Buffer.from(page.next ?? EMPTY).toString(), 'e');
    await assert.rejects(
      scan(cluster, cluster.router(), request({ start: utf8('e') })),
      (error) => error instanceof MatrixError && error.code === 'TIMEOUT',
    );
  });

  test('a reverse scan can start from an end key that is a shard boundary', async () => {
    const cluster = new TestCluster();
    const border = Uint8Array.of(...utf8('j'), 0);
    cluster.split(cluster.addShard({ id: 1 }, 1), border, 2);
    cluster.data.set('j', { key: utf8('j'), value: EMPTY, version: 1 });
    cluster.data.set('k', { key: utf8('k'), value: EMPTY, version: 1 });
    const page = await scan(cluster, cluster.router(), request({ reverse: true, end: border }));
    assert.equal(keysOf(page), 'j');
    assert.deepEqual(cluster.calls, [1]);
  });

  test('an empty range sends no request', async () => {
    const cluster = fiveShards();
    const empty = request({ start: utf8('m'), end: utf8('m') });
    assert.deepEqual(await scan(cluster, cluster.router(), empty), { items: [] });
    assert.deepEqual(cluster.calls, []);
  });
});

describe('count', () => {
  const countOf = (cluster: TestCluster, router: KvRouter, range: KeyRange): Promise<CountResult> =>
    cluster.settle(router.count(range, { deadline: cluster.clock.now() + 10_000 }));

  test('one call spans all shards of a range', async () => {
    const cluster = fiveShards();
    const router = cluster.router();
    const ranges = [
      ['', '', 26],
      ['f', 'p', 10],
      ['e', 'j', 5],
      ['zz', '', 0],
      ['p', 'f', 0],
    ] as const;
    for (const [start, end, count] of ranges) {
      const range = { start: utf8(start), end: utf8(end) };
      assert.deepEqual(await countOf(cluster, router, range), { count }, `${start} to ${end}`);
    }
  });

  test('a count that reaches its key or time limit returns where to continue', async () => {
    const cluster = fiveShards();
    const router = cluster.router({ limits: { countKeys: 6 } });
    const first = await countOf(cluster, router, { start: EMPTY, end: EMPTY });
    assert.equal(first.count, 9);
    assert.ok(first.next !== undefined);
    assert.equal(Buffer.from(first.next).toString(), 'j');
    const slow = cluster.router({ limits: { countMs: 0 } });
    const one = await countOf(cluster, slow, { start: first.next, end: EMPTY });
    assert.deepEqual([one.count, Buffer.from(one.next ?? EMPTY).toString()], [5, 'o']);
  });

  test('an unreachable shard ends a count early, and fails a count that starts there', async () => {
    const cluster = fiveShards();
    const router = cluster.router();
    cluster.silent.add(2);
    const context = { deadline: cluster.clock.now() + 3000 };
    const first = await cluster.settle(router.count({ start: EMPTY, end: EMPTY }, context));
    assert.ok(first.next !== undefined && first.count < 26);
    const rest = router.count(
      { start: first.next, end: EMPTY },
      { deadline: context.deadline + 1 },
    );
    await assert.rejects(cluster.settle(rest), { code: 'TIMEOUT' });
  });
});
