// Prophet's events and the cluster's request statistics, on complete nodes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BEFORE_ALL_EVENTS } from '../../../src/node/prophet/events/event-log.ts';
import { NodeCluster } from './node-cluster.ts';

function eventsAt(cluster: NodeCluster, name: string, query = {}) {
  const { node, clock } = cluster.member(name);
  const all = { limit: 1000, after: BEFORE_ALL_EVENTS };
  return cluster.settle(node.admin.events({ ...all, ...query }, { deadline: clock.now() + 5000 }));
}

test('the events explain the loss of a store and the repair of its shard', async () => {
  const cluster = await NodeCluster.start(4, { storeDownAfterMs: 20_000 });
  await cluster.run(3000);
  const { leader } = (await cluster.view('n1')).prophet;
  const lost = (await cluster.stores('n1')).find(
    ({ name, shards }) => name !== leader && shards > 0,
  );
  assert.ok(lost !== undefined);
  const before = (await eventsAt(cluster, leader)).events;
  assert.deepEqual(
    before.map(({ type }) => type),
    ['prophet-elected', ...Array(4).fill('store-joined')],
  );
  cluster.kill(lost.name);
  await cluster.run(30_000);
  const { events } = await eventsAt(cluster, leader, { after: before.at(-1) });
  const store = `${lost.id} \\(${lost.name}\\)`;
  const replica = `the replica of shard \\d+ on store ${store} with one on store \\d \\(n\\d\\)`;
  const expected = [
    `store-disconnected Store ${store} is disconnected: It has sent no heartbeat for 10 s`,
    `store-down Store ${store} is down: It has sent no heartbeat for 20 s`,
    `operation-started Replacing ${replica}: Store ${lost.id} is down`,
    `operation-finished Replaced ${replica}: Store ${lost.id} is down`,
  ];
  const lines = events.map(({ type, message, reason }) => `${type} ${message}: ${reason}`);
  assert.match(lines.join('\n'), new RegExp(`^${expected.join('\n')}$`));
});

test('splits and drains are recorded, and every node returns the same events', async () => {
  const cluster = await NodeCluster.start(4);
  const { node, clock } = cluster.member('n1');
  const context = () => ({ deadline: clock.now() + 10_000 });
  const { shardId, leftShardId } = await cluster.settle(
    node.admin.split(Buffer.from('m'), context()),
  );
  await cluster.settle(node.admin.drain(node.admin.storeId, context()));
  await cluster.run(30_000);
  const { events } = await eventsAt(cluster, 'n1');
  const messages = events.map(({ message }) => message);
  for (const message of [
    `Shard ${leftShardId} was split off shard ${shardId}`,
    `Store ${node.admin.storeId} (n1) is draining`,
    `Store ${node.admin.storeId} (n1) was removed`,
  ]) {
    assert.equal(messages.filter((other) => other === message).length, 1, message);
  }
  const newest = await eventsAt(cluster, 'n4', { limit: 3 });
  assert.deepEqual(
    newest.events.map(({ message }) => message),
    messages.slice(-3),
  );
});

test('events outlive a change of leader, and are served without a quorum', async () => {
  const cluster = await NodeCluster.start(4);
  await cluster.run(3000);
  const first = (await cluster.view('n4')).prophet.leader;
  cluster.isCut = ({ from, to }) => from === first || to === first;
  await cluster.run(5000);
  cluster.isCut = () => false;
  await cluster.run(5000);
  const { events } = await eventsAt(cluster, 'n4');
  const terms = events.filter(({ type }) => type === 'prophet-elected').map(({ term }) => term);
  assert.ok(terms.length >= 2);
  assert.deepEqual(
    terms,
    terms.toSorted((a, b) => a - b),
  );

  const others = ['n1', 'n2', 'n3'].filter((name) => name !== first);
  for (const name of others) cluster.kill(name);
  const partial = await eventsAt(cluster, 'n4');
  assert.deepEqual(partial.unreachable, others);
  assert.match(partial.events[0]?.message ?? '', new RegExp(`^${first} became Prophet's leader`));
});

test('the statistics list each node once, and name those that do not respond', async () => {
  const cluster = await NodeCluster.start(4);
  await cluster.run(3000);
  const finished = { code: 'OK', elapsedMs: 1, receivedBytes: 1, sentBytes: 1 } as const;
  cluster.member('n2').node.server.requests.of('http').put.finished(finished);
  cluster.isCut = ({ from, to }) => from === 'n3' || to === 'n3';
  const { nodes, unreachable } = await cluster.settle(cluster.member('n1').node.admin.stats());
  assert.deepEqual(
    nodes.map(({ name, reads, writes }) => [name, reads.requests, writes.requests]),
    [
      ['n1', 0, 0],
      ['n2', 0, 1],
      ['n4', 0, 0],
    ],
  );
  assert.equal(nodes[1]?.writes.latency.indexOf(1), 4);
  assert.ok(nodes.every(({ uptimeMs }) => uptimeMs >= 3000));
  assert.deepEqual(unreachable, ['n3']);
});
