// Failover with many tenants, and what it costs a healthy cluster. Release tests run more seeds.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Replica } from '../../../src/node/core/shard/replica.ts';
import { startKeyspaces } from '../../node/cluster/keyspace-cluster.ts';
import { testBusyClusters } from './busy-cluster.ts';
import { measureOutage, testOutages } from './outage.ts';
import { Tenants } from './tenants.ts';

testOutages([5]);
// With seed 4, a stall follows a long turn, and the node is silent for 1,295 ms.
testBusyClusters([4]);

test('a node without replicas finds the successor of a hung leader as soon', async () => {
  const outage = { fault: 'hang', turnMs: 0, shortTurns: 0, isRemote: true } as const;
  const waitsMs = await measureOutage(10, outage);
  assert.ok(Math.max(...Object.values(waitsMs)) <= 1600, JSON.stringify(waitsMs));
});

test('with slow disks on all nodes, no election is abandoned for another', async () => {
  const tenants = await Tenants.start({ seed: 1, count: 15, nodes: ['n1', 'n2'] });
  const { cluster } = tenants;
  const elections = tenants.elections();
  for (const { disk } of cluster.members.values()) disk.writeMs = 300;
  await cluster.settle(tenants.write(2000));
  cluster.isCut = () => true;
  await cluster.run(3000);
  cluster.isCut = () => false;
  await cluster.settle(tenants.write(1));
  assert.deepEqual(new Set([...elections.values()].map(({ size }) => size)), new Set([1]));
});

test('the detection of failures costs idle keyspaces nothing beyond their rotation', async (t) => {
  const { cluster, admin } = await startKeyspaces({}, { nodes: 3 });
  for (let at = 0; at < 60; at += 1)
    await admin((keyspaces, limit) => keyspaces.create({ name: `idle-${at}` }, limit), 'n1');
  await cluster.run(40_000);
  const sends = [...cluster.members.values()].map((one) => t.mock.method(one.transport, 'send'));
  const ticks = t.mock.method(Replica.prototype, 'tick');
  const eventsBefore = cluster.scheduler.eventsRun();
  await cluster.run(30_000);
  const messages = sends.reduce((sum, { mock }) => sum + mock.callCount(), 0);
  const events = cluster.scheduler.eventsRun() - eventsBefore;
  // Every 150 ms, Prophet's leader and one leader per store exchange heartbeats with two followers.
  assert.ok(messages <= 3304, `${messages} messages`);
  assert.ok(ticks.mock.callCount() <= 2400, `${ticks.mock.callCount()} ticks`);
  assert.ok(events <= 10_500, `${events} timers, frames and writes`);
});
