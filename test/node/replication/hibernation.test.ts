import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  awakeIn,
  FAIL_OVER_MS,
  hibernatingCluster,
  MINUTE_MS,
  replacedAfter,
  untilHibernating,
} from './hibernating-cluster.ts';
import { createShards, createShardsOn, keyOf, shardIdAt } from './many-shards.ts';
import { StoreCluster } from './store-cluster.ts';

/** A hibernating leader sends a heartbeat within 30 s, and a follower waits for two of them. */
const TURN_MS = 31_000;
const MISSED_TURNS_MS = 70_000;

test('lesson 19: a shard that has hibernated for long serves a write and a read at once', async () => {
  const cluster = await hibernatingCluster(3);
  await cluster.run(5 * MINUTE_MS);
  const key = keyOf(1).toString();
  const begun = cluster.scheduler.now();
  await cluster.put(key, 'v');
  assert.equal(await cluster.get(key), 'v');
  assert.ok(cluster.scheduler.now() - begun < 50, `${cluster.scheduler.now() - begun} ms`);
  const woken = new Set(awakeIn(cluster).map(({ shardId }) => shardId));
  assert.ok(woken.has(shardIdAt(1)));
  await untilHibernating(cluster);
});

for (const fault of ['dies', 'has a disk that hangs'] as const) {
  test(`lesson 19: when a store ${fault}, the hibernating shards that it led fail over as fast as active ones`, async () => {
    const cluster = await hibernatingCluster(30);
    const ids = Array.from({ length: 30 }, (_, position) => shardIdAt(position));
    const led = ids.filter((id) => cluster.leader(id)?.node.storeId === 1);
    assert.ok(led.length > 3);
    const begun = cluster.scheduler.now();
    if (fault === 'dies') cluster.kill(1);
    else {
      cluster.fate = ({ storeId }) => (storeId === 1 ? 'hang' : 'done');
      const write = [{ type: 'put', key: keyOf(0), value: keyOf(0) }] as const;
      cluster.nodes.get(1)?.store.writeDurably(write).catch(assert.fail);
    }
    for (const id of led) await replacedAfter(cluster, id, 1);
    const took = cluster.scheduler.now() - begun;
    assert.ok(took < FAIL_OVER_MS, `${took} ms`);
  });
}

test('lesson 19: a hibernating follower detects that it is partitioned', async () => {
  const cluster = await hibernatingCluster(3);
  cluster.allow = ({ from, to }) => from.storeId !== 3 && to.storeId !== 3;
  await cluster.run(FAIL_OVER_MS);
  const alone = cluster.nodes.get(3)?.store.shards() ?? [];
  assert.equal(alone.length, 3);
  for (const { leaderlessMs, isLeader } of alone) assert.ok(leaderlessMs > 0 && !isLeader);
  // And those that it left behind tell of it, though they had not talked to it for long.
  for (const id of [0, 1, 2].map(shardIdAt)) {
    const leader = cluster.leader(id);
    const [down, ...others] = leader?.shard.health.filter(({ downMs }) => downMs > 0) ?? [];
    assert.equal(leader?.shard.meta.replicas[2]?.replicaId, down?.replicaId);
    assert.ok((down?.downMs ?? 0) <= FAIL_OVER_MS);
    assert.deepEqual(others, []);
  }
  cluster.allow = () => true;
  await untilHibernating(cluster);
});

test('lesson 19: a leader that vanishes from a live store is replaced after two missed periodic heartbeats', async () => {
  const cluster = await hibernatingCluster(10);
  const { node, shard } = await cluster.leaderOf(shardIdAt(0));
  vanish(cluster, node.storeId, shard.meta.id);
  const took = await replacedAfter(cluster, shard.meta.id, node.storeId);
  assert.ok(took < MISSED_TURNS_MS + FAIL_OVER_MS, `${took} ms`);
});

test('lesson 19: a request for a vanished leader wakes its followers', async () => {
  const cluster = await hibernatingCluster(10);
  const { node, shard } = await cluster.leaderOf(shardIdAt(0));
  vanish(cluster, node.storeId, shard.meta.id);
  const other = [...cluster.nodes.values()].find(({ storeId }) => storeId !== node.storeId);
  assert.ok(other);
  const request = { shardId: shard.meta.id, generation: 1, key: keyOf(0) };
  await assert.rejects(other.kv.reads.get(request, other.clock.now() + 100), {
    code: 'NOT_LEADER',
  });
  const took = await replacedAfter(cluster, shard.meta.id, node.storeId);
  assert.ok(took < FAIL_OVER_MS, `${took} ms`);
});

test('lesson 19: a follower that vanishes from a live store is reported after one periodic heartbeat', async () => {
  const cluster = await hibernatingCluster(10);
  const { node, shard } = await cluster.leaderOf(shardIdAt(0));
  const follower = shard.meta.replicas.find(({ storeId }) => storeId !== node.storeId);
  assert.ok(follower);
  vanish(cluster, follower.storeId, shard.meta.id);
  await cluster.run(TURN_MS + FAIL_OVER_MS);
  const down = cluster.leader(shard.meta.id)?.shard.health.filter(({ downMs }) => downMs > 0);
  assert.deepEqual(
    down?.map(({ replicaId }) => replicaId),
    [follower.replicaId],
  );
});

test('lesson 19: lost hibernation messages leave no shard leaderless or permanently awake', async () => {
  for (let seed = 1; seed <= 5; seed += 1) {
    const cluster = new StoreCluster({ seed });
    for (const storeId of [1, 2, 3]) await cluster.add(storeId);
    await createShards(cluster, 5);
    let sent = 0;
    // Of the words on sleep every other is lost, in whatever order they come.
    cluster.allow = ({ message }) => {
      const isOnSleep =
        (message.type === 'heartbeat' && message.maySleep === true) ||
        (message.type === 'heartbeat-response' && message.isAsleep === true);
      if (isOnSleep) sent += 1;
      return !isOnSleep || (sent * 7 + seed) % 4 < 2;
    };
    for (let position = 0; position < 5; position += 1) {
      await cluster.run(4_000);
      await cluster.put(keyOf(position).toString(), 'v');
    }
    assert.ok(sent > 0);
    cluster.allow = () => true;
    await untilHibernating(cluster);
    for (let position = 0; position < 5; position += 1) {
      assert.equal(await cluster.get(keyOf(position).toString()), 'v');
    }
  }
});

test('lesson 19: a stopping store transfers the leadership of hibernating shards', async () => {
  const cluster = await hibernatingCluster(10);
  const { store } = (await cluster.leaderOf(shardIdAt(0))).node;
  const led = store.shards().filter(({ isLeader }) => isLeader);
  assert.equal(store.transferLeaders().length, led.length);
  await cluster.run(100);
  assert.deepEqual(
    store.shards().filter(({ isLeader }) => isLeader),
    [],
  );
  for (const { meta } of led) assert.ok(cluster.leader(meta.id));
});

/** One replica is gone, without a word, and its store lives on. */
function vanish(cluster: StoreCluster, storeId: number, shardId: number): void {
  const { store } = cluster.nodes.get(storeId) ?? {};
  const meta = store?.shard(shardId)?.meta;
  assert.ok(meta);
  const replicas = meta.replicas.filter((replica) => replica.storeId !== storeId);
  const epoch = { ...meta.epoch, confVersion: meta.epoch.confVersion + 1 };
  store?.acceptProof({ ...meta, epoch, replicas });
  assert.equal(store?.shard(shardId), undefined);
}

test('a hibernating leader sends its periodic heartbeat even if other shards reach the same stores', async () => {
  const cluster = new StoreCluster();
  for (const storeId of [1, 2, 3, 4, 5]) await cluster.add(storeId);
  const pairs = [
    [2, 4],
    [2, 4],
    [3, 5],
    [3, 5],
    [4, 5],
  ];
  await createShardsOn(
    cluster,
    pairs.map((pair) => [1, ...pair]),
  );
  for (const position of pairs.keys()) await leadOn(cluster, shardIdAt(position), 1);
  await untilHibernating(cluster);
  // Who hibernated last is the last to send a heartbeat.
  const last = pairs.length - 1;
  await cluster.put(keyOf(last).toString(), 'value');
  await untilHibernating(cluster);
  const shardId = shardIdAt(last);
  const term = cluster.leader(shardId)?.shard.term;
  let spokeAt = cluster.scheduler.now();
  let longestMs = 0;
  cluster.allow = (sent) => {
    if (sent.shardId === shardId && sent.message.type === 'heartbeat') {
      longestMs = Math.max(longestMs, cluster.scheduler.now() - spokeAt);
      spokeAt = cluster.scheduler.now();
    }
    return true;
  };
  await cluster.run(5 * MINUTE_MS);
  assert.ok(longestMs > 0 && longestMs < TURN_MS, `${longestMs} ms without a turn`);
  assert.equal(
    cluster.leader(shardId)?.shard.term,
    term,
    'Nothing has happened, and yet it elects',
  );
});

async function leadOn(cluster: StoreCluster, shardId: number, storeId: number): Promise<void> {
  await cluster.until(() => {
    const leader = cluster.leader(shardId);
    if (leader === undefined || leader.node.storeId === storeId) return leader !== undefined;
    const { epoch, replicas } = leader.shard.meta;
    const to = replicas.find((replica) => replica.storeId === storeId)?.replicaId ?? 0;
    leader.node.store.takeStep({ type: 'transfer-leader', shardId, epoch, to });
    return false;
  }, `store ${storeId} leads shard ${shardId}`);
}
