// A node that gets short of disk space rejects its largest tenants, and keeps serving the others.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findProblems, formatStatus } from '../../../src/cli/commands/cluster-status.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { KV } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { isLogKey } from '../../../src/node/core/storage/keys.ts';
import { readDatabase } from '../../../src/operator/database/database-view.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const MIB = 2 ** 20;
/** The disks have 400 MiB. With these thresholds, the reserve is 8 MiB. */
const PERCENT_BYTES = 4 * MIB;
const diskThresholds = { crowdedPercent: 80, fullPercent: 82, exhaustedPercent: 97 };
const VALUE = new Uint8Array(MIB / 4);
const OVER_SHARE = { code: 'DISK_FULL', message: /holds more than its share/ };

/** The named nodes have 12 MiB left below `crowded`, and the others much more. */
async function start(short: readonly string[], keyspaces: readonly string[]) {
  const world = await startKeyspaces({ diskThresholds, shardCapacityBytes: 64 * MIB });
  const { cluster, native, create, put, call } = world;
  for (const name of keyspaces) await create(name, { retentionMs: 3_600_000 });
  for (const name of short) {
    const member = cluster.member(name);
    const usedBytes = () =>
      [...member.state.records()].reduce(
        (sum, one) => sum + (isLogKey(one.key) ? 0 : one.value.length),
        0,
      );
    Object.defineProperty(member, 'usedPercent', { get: () => 77 + usedBytes() / PERCENT_BYTES });
  }
  const old = await put('a', '1', { keyspace: 'small' });
  for (let count = 0; count < 4; count += 1) await put('a', '2', { keyspace: 'small' });
  await cluster.run(1500);
  let written = 0;
  /** Writes without pauses until the tenant is rejected. '' stands for the native keys. */
  const fill = async (keyspace: string, keys = Number.POSITIVE_INFINITY) => {
    const writer = async () => {
      for (;;) {
        written += 1;
        const request = { key: utf8(`${'abc'[written % 3]}${written % keys}`), value: VALUE };
        if (keyspace === '') await native.begin((kv, context) => kv.put(request, context));
        else await world.begin(KV.methods.put, request, { keyspace });
      }
    };
    const writers = Array.from({ length: 6 }, () => assert.rejects(writer, OVER_SHARE));
    await cluster.settle(Promise.all(writers));
    await cluster.run(10_000);
  };
  const assertUnharmed = async () => {
    await put('b', '1', { keyspace: 'small' });
    const request = { key: utf8('a'), revision: old };
    assert.equal((await call(KV.methods.range, request, { keyspace: 'small' })).count, 1);
    assert.deepEqual((await world.status('small')).full, []);
  };
  return { ...world, fill, assertUnharmed };
}

test('large tenants are rejected one after the other, and a small one is not', async () => {
  const world = await start(['n1', 'n2', 'n3'], ['small', 'big', 'second']);
  const { cluster, native, fill, assertUnharmed, status, call, put } = world;
  await fill('big');
  assert.deepEqual((await status('big')).full, ['share']);
  await assertUnharmed();
  await fill('second');
  await fill('');
  await assertUnharmed();

  await call(KV.methods.deleteRange, ALL, { keyspace: 'big' });
  await put('a', '1', { keyspace: 'small' });
  await call(KV.methods.compact, { revision: (await status('big')).revision }, { keyspace: 'big' });
  await cluster.run(20_000);
  await put('a', '1', { keyspace: 'big' });
  await native.put('a', '1');
});

for (const keyspace of ['big', '']) {
  test(`a follower's small disk limits ${keyspace === '' ? 'all native shards together' : 'a keyspace'}`, async () => {
    const { cluster, native, fill, assertUnharmed, put } = await start(['n2'], ['small', 'big']);
    await native.lead('n1');
    await fill(keyspace);
    await assertUnharmed();
    assert.deepEqual((await cluster.diskLevels('n1')).toSorted(), ['crowded', 'roomy', 'roomy']);

    // The idle leader has not heard of the enlarged disk, and its first rejection makes it ask.
    Object.defineProperty(cluster.member('n2'), 'usedPercent', { value: 10 });
    const write = () => (keyspace === '' ? native.put('a', '1') : put('a', '1', { keyspace }));
    await cluster.run(2000);
    await write().catch(() => cluster.run(1000));
    await write();
  });
}

test('only the history of the large tenant is compacted early', async () => {
  const { fill, assertUnharmed, status, put } = await start(['n1', 'n2', 'n3'], ['small', 'big']);
  await fill('big', 3);
  assert.ok((await status('big')).compactedRevision > 0);
  await put('a', '1', { keyspace: 'big' });
  await assertUnharmed();
});

test('the cluster says when its quotas exceed what it can hold, and stays healthy', async () => {
  const { cluster, create, admin } = await startKeyspaces();
  const report = async () => {
    await cluster.run(5000);
    const [view, stores] = [await cluster.view('n1'), await cluster.stores('n1')];
    assert.deepEqual([...findProblems(view, stores), ...view.warnings], []);
    const text = formatStatus({ cluster: view, stores, problems: [] });
    return { quotas: readDatabase(view, stores).quotas, isShown: text.includes('overcommitted') };
  };
  const capacity = '360 MiB';
  await create('a', { quotaBytes: 200 * MIB });
  const fits = { quotas: { total: '200 MiB', capacity, overcommitted: false }, isShown: false };
  assert.deepEqual(await report(), fits);
  await create('b', { quotaBytes: 200 * MIB });
  const quotas = { total: '400 MiB', capacity, overcommitted: true };
  assert.deepEqual(await report(), { quotas, isShown: true });
  await admin((keyspaces, limit) => keyspaces.delete('b', limit));
  assert.deepEqual(await report(), fits);
});
