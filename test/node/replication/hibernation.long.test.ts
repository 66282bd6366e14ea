// Hibernation with hundreds of shards.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  awakeIn,
  hibernatingCluster,
  MINUTE_MS,
  replacedAfter,
  untilHibernating,
} from './hibernating-cluster.ts';
import { keyOf, shardIdAt } from './many-shards.ts';

/** More than wake at a time when a store falls silent. */
const MANY = 600;

/** What an idle minute costs: what is sent, what is written, and for how many time passes. */
async function idleMinute(shards: number) {
  const cluster = await hibernatingCluster(shards);
  const cost = { messages: 0, writes: 0, awake: 0 };
  cluster.allow = () => {
    cost.messages += 1;
    return true;
  };
  cluster.fate = () => {
    cost.writes += 1;
    return 'done';
  };
  for (let second = 0; second < 60; second += 1) {
    await cluster.run(1_000);
    cost.awake = Math.max(cost.awake, awakeIn(cluster).length);
  }
  return cost;
}

test('lesson 19: many idle shards cost no more than few, in messages, writes and time', async () => {
  const few = await idleMinute(10);
  const many = await idleMinute(300);
  assert.equal(few.writes + many.writes, 0);
  assert.ok(many.messages < 1.2 * few.messages, `${many.messages}, not ${few.messages}`);
  // Three stores tell each of two others every 150 ms that they are there, and are answered.
  const heartbeats = (3 * 2 * 2 * MINUTE_MS) / 150;
  assert.ok(many.messages < 1.1 * heartbeats, `${many.messages}, not ${heartbeats}`);
  assert.ok(many.awake <= 6, `${many.awake} replicas are awake at once`);
});

test('lesson 19: a briefly unreachable store wakes only a few of the many shards that rely on it', async () => {
  const cluster = await hibernatingCluster(MANY);
  cluster.allow = ({ from }) => from.storeId !== 1;
  await cluster.run(2_300);
  cluster.allow = () => true;
  await cluster.run(500);
  const { length } = awakeIn(cluster);
  assert.ok(length > 0 && length < MANY, `${length} of ${3 * MANY} replicas are awake`);
  await untilHibernating(cluster);
});

test('lesson 19: a store that restarts with many shards wakes only a few of them at first', async () => {
  const cluster = await hibernatingCluster(MANY);
  cluster.kill(3);
  await cluster.add(3);
  await cluster.run(500);
  const others = awakeIn(cluster).filter(({ shardId, replicaId }) => replicaId !== shardId + 3);
  assert.ok(others.length < MANY, `${others.length} of ${2 * MANY} others are awake`);
  await untilHibernating(cluster);
});

test('lesson 19: a requested shard does not wait for the many others that also lost their leader', async () => {
  const cluster = await hibernatingCluster(MANY);
  const ids = Array.from({ length: MANY }, (_, position) => shardIdAt(position));
  const led = ids.filter((id) => cluster.leader(id)?.node.storeId === 1);
  const last = Math.max(...led);
  cluster.kill(1);
  await cluster.run(2_050);
  const other = cluster.nodes.get(2);
  assert.ok(other);
  const request = { shardId: last, generation: 1, key: keyOf(ids.indexOf(last)) };
  await assert.rejects(other.kv.reads.get(request, other.clock.now() + 10), { code: 'NOT_LEADER' });
  const took = await replacedAfter(cluster, last, 1);
  const waiting = led.filter((id) => cluster.leader(id) === undefined);
  assert.ok(waiting.length > led.length / 4, `${took} ms, and ${waiting.length} wait`);
});
