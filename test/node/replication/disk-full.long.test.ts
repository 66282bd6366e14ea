import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_DISK_THRESHOLDS, diskLevel } from '../../../src/lib/kernel/cluster/disk-level.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { SpaceLedger } from '../../../src/node/integrity/disk/space-ledger.ts';
import { StoreCluster, type TestNode } from './store-cluster.ts';

async function threeStores(limits = {}): Promise<StoreCluster> {
  const cluster = new StoreCluster({ limits });
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  await cluster.bootstrap([1, 2, 3]);
  await cluster.put('a', '1');
  return cluster;
}

/** `done`, or the error of a write through the leader. */
async function write(cluster: StoreCluster, key: string, value?: string): Promise<unknown> {
  const { node, shard } = await cluster.leaderAt(key);
  const command = cluster.command(key, value, shard.meta.epoch.generation);
  const request = { shardId: shard.meta.id, command };
  const written = node.kv.writes.write(request, node.clock.now() + 3000).then(
    () => 'done',
    (error: unknown) => error,
  );
  return cluster.settle(written);
}

function assertDiskFull(error: unknown, text: RegExp): void {
  assert.ok(error instanceof MatrixError, String(error));
  assert.equal(error.code, 'DISK_FULL');
  assert.equal(error.outcome, 'not-applied');
  assert.match(error.text, text);
}

function followersOf(cluster: StoreCluster, leader: TestNode): TestNode[] {
  return [...cluster.nodes.values()].filter((node) => node !== leader);
}

function learn(cluster: StoreCluster, full: readonly TestNode[]): void {
  const ids = full.map(({ storeId }) => storeId);
  for (const { store } of cluster.nodes.values()) store.learnFullStores(ids);
}

test('lesson 16: a leader on a full disk rejects new data, and serves deletes and reads', async () => {
  const cluster = await threeStores();
  const { node } = await cluster.leaderOf(1);
  node.store.diskIsAt('crowded');
  assert.equal(await write(cluster, 'b', '1'), 'done');
  node.store.diskIsAt('full');
  assertDiskFull(
    await write(cluster, 'c', '1'),
    new RegExp(
      `^Shard 1 rejects new data because the disk of store ${node.storeId} is nearly full`,
    ),
  );
  assert.equal(await write(cluster, 'b', undefined), 'done');
  assert.equal(await cluster.get('a'), '1');
  assert.equal(await cluster.get('b'), undefined);
  node.store.diskIsAt('crowded');
  assert.equal(await write(cluster, 'c', '1'), 'done');
});

test('one follower on a full disk blocks no write, but a majority does', async () => {
  const cluster = await threeStores();
  const { node } = await cluster.leaderOf(1);
  const [one, two] = followersOf(cluster, node);
  assert.ok(one && two);
  learn(cluster, [one]);
  assert.equal(await write(cluster, 'b', '1'), 'done');
  learn(cluster, [one, two]);
  const names = [one, two].map(({ storeId }) => storeId).join(', ');
  assertDiskFull(await write(cluster, 'c', '1'), new RegExp(`disks of stores ${names} are`));
  assert.equal(await write(cluster, 'b', undefined), 'done');
  learn(cluster, []);
  assert.equal(await write(cluster, 'c', '1'), 'done');
});

test('a full follower and an unreachable one leave no majority for new data', async () => {
  const cluster = await threeStores();
  const { node } = await cluster.leaderOf(1);
  const [full, dead] = followersOf(cluster, node);
  assert.ok(full && dead);
  cluster.kill(dead.storeId);
  await cluster.run(2500);
  learn(cluster, [full]);
  assertDiskFull(await write(cluster, 'b', '1'), /nearly full/);
  assert.equal(await write(cluster, 'a', undefined), 'done');
});

test("Prophet's information about full disks expires", async () => {
  const cluster = await threeStores();
  const { node } = await cluster.leaderOf(1);
  learn(cluster, followersOf(cluster, node));
  assertDiskFull(await write(cluster, 'b', '1'), /nearly full/);
  await cluster.run(10_000);
  assert.equal(await write(cluster, 'b', '1'), 'done');
});

test('a learner on a full disk does not count towards any majority', async () => {
  const cluster = await threeStores();
  const learner = await cluster.add(4);
  await cluster.changeMembers(1, { type: 'add-learner', replicaId: 20, storeId: 4 });
  await cluster.until(() => learner.store.shard(1) !== undefined, 'the learner is there');
  const { node } = await cluster.leaderOf(1);
  const [one] = followersOf(cluster, node);
  assert.ok(one);
  learn(cluster, [one, learner]);
  assert.equal(await write(cluster, 'b', '1'), 'done');
});

test('lesson 16: a held store stops writing, and catches up when it resumes', async () => {
  const cluster = await threeStores();
  const { node } = await cluster.leaderOf(1);
  node.store.diskIsAt('exhausted');
  const handed = node.store.transferLeaders();
  assert.equal(handed.length, 1);
  await cluster.until(() => cluster.leader(1)?.node !== node, 'it has handed over');
  await cluster.leaderOf(1);
  node.store.suspend();
  await cluster.run(100);
  const before = node.disk.writes;
  for (let n = 0; n < 20; n += 1) assert.equal(await write(cluster, `k${n}`, 'v'), 'done');
  await cluster.run(5000);
  assert.equal(node.disk.writes, before, 'Nothing is written while it is held');
  assert.equal(node.store.shard(1)?.isLeader, false);
  node.store.diskIsAt('roomy');
  node.store.resume();
  const index = (one?: TestNode) => one?.store.replica(1)?.status().applied;
  const hasAll = (): boolean => index(node) === index(cluster.leader(1)?.node);
  await cluster.until(hasAll, 'it has caught up');
  assert.deepEqual(cluster.failures, []);
});

test('a leader that is held before it has transferred its leadership loses it', async () => {
  const cluster = await threeStores();
  const { node } = await cluster.leaderOf(1);
  node.store.suspend();
  assertDiskFull(await write(cluster, 'b', undefined), /disk of store \d is exhausted/);
  const others = followersOf(cluster, node);
  const isLedElsewhere = (): boolean =>
    others.some(({ store }) => store.shard(1)?.isLeader === true);
  await cluster.until(isLedElsewhere, 'another store leads');
  await cluster.until(() => node.store.shard(1)?.isLeader === false, 'the old one knows');
  assert.equal(await write(cluster, 'b', '1'), 'done');
});

test('a held store can be stopped', async () => {
  const cluster = await threeStores();
  const { node } = await cluster.leaderOf(1);
  node.store.suspend();
  const late = node.store.writeDurably([]);
  late.catch(() => {});
  await cluster.settle(node.store.stop());
  await assert.rejects(late);
  assert.deepEqual(cluster.failures, []);
});

test('a store with a full disk accepts no snapshot until it has space', async () => {
  const cluster = await threeStores({ logEntriesMax: 20 });
  const { node } = await cluster.leaderOf(1);
  const [away] = followersOf(cluster, node);
  assert.ok(away);
  cluster.kill(away.storeId);
  for (let n = 0; n < 200; n += 1) await cluster.put(`k${n}`, 'v');
  const again = await cluster.add(away.storeId);
  again.store.diskIsAt('full');
  await cluster.run(5000);
  assert.notEqual(again.store.shard(1)?.keys, 201);
  assert.equal(await cluster.stagedKeys(away.storeId), 0);
  again.store.diskIsAt('roomy');
  await cluster.until(() => again.store.shard(1)?.keys === 201, 'it has caught up by snapshot');
});

const VOLUME_BYTES = 1_000_000;
const VALUE = 'x'.repeat(1000);

/** Three stores with real ledgers, on volumes whose measured usage the test sets. */
async function onVolumes(limits = {}) {
  const thresholds = DEFAULT_DISK_THRESHOLDS;
  const percents = new Map<number, number>();
  const ledgers = new Map<number, SpaceLedger>();
  const spaceOf = (storeId: number): SpaceLedger => {
    const ledger = new SpaceLedger({
      thresholds,
      diskSpace: async () => {
        const freeBytes = VOLUME_BYTES * (1 - (percents.get(storeId) ?? 0) / 100);
        return { capacityBytes: VOLUME_BYTES, freeBytes };
      },
      pendingBytes: () => cluster.nodes.get(storeId)?.store.pendingBytes() ?? 0,
      onStale: () => {},
    });
    ledgers.set(storeId, ledger);
    return ledger;
  };
  const cluster: StoreCluster = new StoreCluster({ limits, spaceOf });
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  await cluster.bootstrap([1, 2, 3]);
  await cluster.put('a', VALUE);
  await cluster.run(1500);
  const measure = async ({ storeId, store }: TestNode, percent: number): Promise<void> => {
    percents.set(storeId, percent);
    const space = await ledgers.get(storeId)?.measure();
    assert.ok(space);
    store.diskIsAt(diskLevel(space, { thresholds, before: 'roomy' }));
  };
  const { node: leader } = await cluster.leaderOf(1);
  return { cluster, measure, leader, followers: followersOf(cluster, leader) };
}

test('a leader admits only as much of a burst as fits on all its replicas', async () => {
  const { cluster, measure, leader } = await onVolumes();
  await measure(leader, 87);
  const generation = leader.store.shard(1)?.meta.epoch.generation ?? 0;
  const send = (key: string): Promise<unknown> => {
    const request = { shardId: 1, command: cluster.command(key, VALUE, generation) };
    return leader.kv.writes.write(request, leader.clock.now() + 3000).then(
      () => 'done',
      (error: MatrixError) => error.code,
    );
  };
  const burst = Array.from({ length: 120 }, (_, n) => send(`k${n}`));
  // A measurement does not see what is still queued.
  await measure(leader, 87);
  const results = await cluster.settle(Promise.all([...burst, send('late')]));
  assert.deepEqual(results, [...Array(10).fill('done'), ...Array(111).fill('OVERLOADED')]);
  await cluster.run(1500);
  await measure(leader, 88);
  assert.equal(await write(cluster, 'b', VALUE), 'done');
});

test('puts that a full majority rejects do not block the deletes behind them', async () => {
  const { cluster, measure, followers } = await onVolumes();
  for (const follower of followers) await measure(follower, 98);
  // The leader has not heard of the full disks.
  assert.notEqual(await write(cluster, 'b', VALUE), 'done');
  await cluster.run(3000);
  assert.equal(await write(cluster, 'a', undefined), 'done');
  assert.equal(await cluster.get('b'), undefined);
  assert.deepEqual(cluster.failures, []);
});

for (const [way, logEntriesMax] of [
  ['the log', 1000],
  ['a snapshot', 20],
] as const) {
  test(`a full follower accepts no stream of puts, and later gets deletes by ${way}`, async () => {
    const { cluster, measure, followers } = await onVolumes({ logEntriesMax });
    const [full] = followers;
    assert.ok(full);
    await measure(full, 94);
    const keys = Array.from({ length: 50 }, (_, n) => `k${n}`);
    for (const key of keys) {
      assert.equal(await write(cluster, key, 'v'), 'done');
      await cluster.run(100);
    }
    assert.equal(full.store.shard(1)?.keys, 1);
    for (const key of ['a', ...keys]) assert.equal(await write(cluster, key, undefined), 'done');
    await cluster.until(() => full.store.shard(1)?.keys === 0, 'it has applied the deletes');
    assert.deepEqual(cluster.failures, []);
  });
}

test('a full follower aborts a smaller snapshot that does not fit, and accepts a later one', async () => {
  const { cluster, measure, followers } = await onVolumes({ logEntriesMax: 20 });
  const [full] = followers;
  assert.ok(full);
  const keys = Array.from({ length: 60 }, (_, n) => `k${n}`);
  await cluster.fill(keys, VALUE);
  await cluster.until(() => full.store.shard(1)?.keys === 61, 'it has all keys');
  await measure(full, 94);
  await cluster.put('b', 'v');
  for (const key of keys.slice(0, 30)) assert.equal(await write(cluster, key, undefined), 'done');
  await cluster.run(10_000);
  assert.equal(full.store.shard(1)?.keys, 61);
  assert.equal(await cluster.stagedKeys(full.storeId), 0);
  for (const key of keys.slice(30)) assert.equal(await write(cluster, key, undefined), 'done');
  await cluster.until(() => full.store.shard(1)?.keys === 2, 'it has the deletes');
});
