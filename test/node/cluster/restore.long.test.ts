// The restore protocol on complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeEntries } from '../../../src/lib/backup/api/entries.ts';
import { LOAD_BYTES_MAX } from '../../../src/lib/backup/api/restore-service.ts';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { BACKUP, entriesOf, FLOOR, type NodeCall, RestoreCluster } from './restore-cluster.ts';

const NODES = ['n1', 'n2', 'n3'];
const ALL = { start: EMPTY, end: EMPTY };
const key = utf8('a');
const put = { key, value: utf8('client') };
const scan = { ...ALL, limit: 10, reverse: false, keysOnly: false };
const CLIENT_CALLS: readonly NodeCall<unknown>[] = [
  ({ kv }, options) => kv.get(key, options),
  ({ kv }, options) => kv.put(put, options),
  ({ kv }, options) => kv.delete({ key }, options),
  ({ kv }, options) => kv.batch([{ type: 'put', ...put }], options),
  ({ kv }, options) => kv.scan(scan, options),
  ({ kv }, options) => kv.scan({ ...scan, reverse: true }, options),
  ({ kv }, options) => kv.count(ALL, options),
];

function precondition(text: RegExp): object {
  return { code: 'PRECONDITION_FAILED', text };
}

async function assertClosed(cluster: RestoreCluster, text: RegExp): Promise<void> {
  const expected = { code: 'UNAVAILABLE', outcome: 'not-applied', text };
  for (const name of NODES) {
    for (const call of CLIENT_CALLS) await assert.rejects(cluster.call(call, name), expected);
  }
  const client = cluster.nodes.client('app', NODES);
  await assert.rejects(cluster.nodes.settle(client.get('a')), expected);
  await assert.rejects(cluster.nodes.settle(client.put('a', 'client')), expected);
  await cluster.nodes.settle(client.close());
}

test('a restore fills a cluster that serves no client until it has finished', async (t) => {
  const cluster = await RestoreCluster.start();
  assert.deepEqual(await cluster.status(), { state: 'empty' });

  await t.test('no step is accepted before begin', async () => {
    await assert.rejects(cluster.finish(), precondition(/has not begun/));
    await assert.rejects(cluster.load(entriesOf('a')), precondition(/has not begun/));
    await assert.rejects(cluster.split('m'), precondition(/has not begun/));
    await assert.rejects(cluster.count(), precondition(/not part of a restore/));
    // This fills the scan cache, which must not bypass the checks below.
    for (let page = 0; page < 8; page += 1) await cluster.call(({ kv }, at) => kv.scan(scan, at));
    assert.deepEqual(await cluster.status(), { state: 'empty' });
  });

  await t.test('begin closes the cluster, and only the same backup can repeat it', async () => {
    await cluster.begin();
    await cluster.begin(BACKUP, 2 * FLOOR);
    await assert.rejects(cluster.begin('other'), precondition(/another backup, backup-1/));
    await assert.rejects(cluster.finish('other'), precondition(/another backup, backup-1/));
    assert.deepEqual(await cluster.status('n2'), { state: 'restoring', backupId: BACKUP });
    await assertClosed(cluster, /being restored/);
  });

  await t.test('loads span shards, and repeated ones are counted once', async () => {
    await cluster.split('c', 'e');
    await cluster.split('c', 'e');
    for (const name of NODES) await cluster.load(entriesOf('a', 'b', 'c', 'f'), name);
    await cluster.load(entriesOf('b', 'bb', 'd'));
    for (const name of NODES) assert.equal(await cluster.count(name), 6);
    const counters = (await cluster.shards('n2')).map(({ keys, sizeBytes }) => [keys, sizeBytes]);
    assert.deepEqual(counters.flat(), [3, 35, 2, 22, 1, 11]);
  });

  await t.test('invalid entries are rejected and store nothing', async () => {
    const large = { key: utf8('x'), value: new Uint8Array(LOAD_BYTES_MAX + 1) };
    const cases: readonly [Uint8Array, string, RegExp][] = [
      [EMPTY, 'INVALID_ARGUMENT', /at least one entry/],
      [entriesOf('y', 'x'), 'INVALID_ARGUMENT', /must ascend/],
      [entriesOf('x', 'x'), 'INVALID_ARGUMENT', /must ascend/],
      [entriesOf(''), 'INVALID_ARGUMENT', /key is empty/],
      [entriesOf('x', 'y').subarray(0, -1), 'INVALID_ARGUMENT', /truncated/],
      [entriesOf('x'.repeat(4097)), 'TOO_LARGE', /Key has 4097 bytes/],
      [new Uint8Array(LOAD_BYTES_MAX + 8), 'TOO_LARGE', /at most 1048576/],
      [encodeEntries([large]), 'TOO_LARGE', /"x" has 1048577 bytes.*--value-bytes-max/],
    ];
    for (const [entries, code, text] of cases) {
      await assert.rejects(cluster.load(entries), { code, text });
    }
    await assert.rejects(cluster.split('y', 'x'), { code: 'INVALID_ARGUMENT' });
    await assert.rejects(cluster.begin('a b'), { code: 'INVALID_ARGUMENT' });
    await assert.rejects(cluster.begin(BACKUP, 2 ** 53 - 1), { code: 'INVALID_ARGUMENT' });
    assert.equal(await cluster.count(), 6);
  });

  await t.test('the shards stay closed after all nodes have restarted', async () => {
    for (const name of NODES) await cluster.nodes.restart(name);
    await cluster.load(entriesOf('a', 'f'));
    await assertClosed(cluster, /being restored/);
    assert.deepEqual(
      (await cluster.shards()).map(({ keys }) => keys),
      [3, 2, 1],
    );
  });

  await t.test('finish opens all shards, with versions above the first floor', async () => {
    await cluster.finish();
    await cluster.finish();
    assert.deepEqual(await cluster.status(), { state: 'restored', backupId: BACKUP });
    const { items } = await cluster.call(({ kv }, options) => kv.scan(scan, options));
    const values = ['a', 'b', 'bb', 'c', 'd', 'f'].map((name) => `value of ${name}`);
    assert.deepEqual(
      items.map(({ value }) => Buffer.from(value).toString()),
      values,
    );
    for (const { version } of items) assert.ok(version > FLOOR && version < 2 * FLOOR);
    const stale = { ...put, precondition: { type: 'version', version: FLOOR } } as const;
    assert.equal((await cluster.call(({ kv }, at) => kv.put(stale, at))).applied, false);
  });

  await t.test('late duplicates of begin and load change nothing', async () => {
    assert.equal(await cluster.nodes.write('n2', 'a', 'newer'), 'done');
    await cluster.begin();
    await assert.rejects(cluster.load(entriesOf('a')), precondition(/already been restored/));
    await assert.rejects(cluster.begin('other'), precondition(/already been restored/));
    assert.equal(await cluster.nodes.read('n3', 'a'), 'newer');
  });
});

test('--await-restore rejects clients of a ready cluster, and has no effect after the restore', async () => {
  const cluster = await RestoreCluster.start(3, { configOf: () => ({ awaitsRestore: true }) });
  assert.deepEqual(await cluster.status(), { state: 'empty', awaited: true });
  await assertClosed(cluster, /awaits a restore/);
  // An empty backup has no loads, and a floor of 0 leaves the version counter at 0.
  await cluster.begin(BACKUP, 0);
  await cluster.finish();
  assert.equal(await cluster.nodes.read('n1', 'a'), undefined);
  assert.equal(await cluster.nodes.write('n2', 'a', '1'), 'done');
});
