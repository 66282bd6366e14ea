// What the nodes report of each keyspace. Node n4 has no replicas.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { MetricValues } from '../../../src/lib/telemetry/metric-values.ts';
import { Lock } from '../../../src/lib/wire/gen/etcd/lock_pb.ts';
import { Auth, KV, Lease, Maintenance } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { METRICS } from '../../../src/node/wiring/metrics.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const metrics = new MetricValues(METRICS);
const observer = { ...NOOP_OBSERVER, metrics };
const { cluster, admin, create, status, call, stream, watch, put } = await startKeyspaces(
  {},
  { observer },
);
const NODES = ['n1', 'n2', 'n3', 'n4'];

const usageOn = (node: string, keyspace: string) =>
  cluster
    .member(node)
    .node.etcd.usage()
    .find(({ name }) => name === keyspace);

/** The nodes share their metrics, so a counter has the sum. */
function seriesOf(keyspace: string, nodes = NODES): Record<string, number> {
  for (const node of nodes) cluster.member(node).node.etcd.publishGauges();
  const pairs = metrics
    .samples()
    .flatMap(({ name, values }) =>
      values
        .filter(({ labels }) => labels['keyspace'] === keyspace)
        .map(({ value }) => [name, value]),
    );
  return Object.fromEntries(pairs);
}

test('each call and each message of a stream counts once, for its own keyspace', async () => {
  const target = { keyspace: 'busy' };
  for (const name of ['busy', 'quiet']) await create(name);
  await put('a', '1', target);
  await put('b', '2', { ...target, node: 'n2' });
  await assert.rejects(call(KV.methods.range, { ...ALL, revision: 99 }, target), /future/);
  const { ID } = await call(Lease.methods.leaseGrant, { TTL: 600 }, target);
  const renewals = stream(Lease.methods.leaseKeepAlive, target);
  for (const _ of [1, 2]) renewals.send({ ID });
  const lock = stream(Lock.methods.lock, target);
  lock.send({ name: utf8('lock'), lease: ID });
  await cluster.settle(lock.ended);
  await cluster.until(() => renewals.responses.length === 2, 'the lease is renewed');
  renewals.abort();
  // It needs no permission.
  await call(Auth.methods.authenticate, {}, target).catch(() => {});
  assert.equal(seriesOf('busy')['matrixkv_keyspace_requests_total'], 7);
  assert.equal(seriesOf('quiet')['matrixkv_keyspace_requests_total'], 0);
});

test('a rate follows the load, and returns to 0', async () => {
  const target = { keyspace: 'steady', node: 'n2' };
  await create('steady');
  for (let count = 0; count < 48; count += 1) {
    await put('key', 'value', target);
    await cluster.run(250);
  }
  const { requests = 0, windowMs = 0 } = usageOn('n2', 'steady') ?? {};
  assert.equal(Math.round((requests * 1000) / windowMs), 4);
  assert.equal(usageOn('n1', 'steady')?.requests, 0);
  await cluster.run(10_000);
  assert.equal(usageOn('n2', 'steady')?.requests, 0);
});

test('any node collects the memory of every replica, and the watches where they are', async () => {
  const target = { keyspace: 'watched', node: 'n2' };
  await create('watched');
  await put('key', 'value', target);
  const watches = [await watch(ALL, target), await watch(ALL, target)];
  const collect = async () => {
    await cluster.run(500);
    const { nodes } = await cluster.settle(cluster.member('n1').node.admin.stats());
    return nodes.flatMap(({ keyspaces }) => keyspaces.filter(({ name }) => name === 'watched'));
  };
  const reported = await collect();
  assert.deepEqual(
    reported.map((one) => one.watches),
    [0, 2, 0],
  );
  assert.ok(reported.every(({ memoryBytes }) => memoryBytes > 0));
  for (const { abort } of watches) abort();
  assert.deepEqual(
    (await collect()).map((one) => one.watches),
    [0, 0, 0],
  );
});

test('only the leader exports how full a keyspace is', async () => {
  const { shardId } = await create('full', { quotaBytes: 100_000 });
  await put('a', new Uint8Array(75_000), { keyspace: 'full' });
  await assert.rejects(put('b', new Uint8Array(75_000), { keyspace: 'full' }), /space exceeded/);
  const shownBy = (node: string) => {
    cluster.member(node).node.etcd.publishGauges();
    return metrics
      .samples()
      .flatMap(({ name, values }) =>
        values
          .filter(
            ({ labels, value }) =>
              labels['keyspace'] === 'full' && 'limit' in labels && value > 0.5,
          )
          .map(({ labels, value }) => `${name} ${labels['limit']} ${value.toFixed(2)}`),
      );
  };
  const own = cluster.member('n2').node.admin;
  await admin((_, limit) => own.transferLeader({ shardId, storeId: own.storeId }, limit), 'n2');
  await cluster.run(1000);
  assert.deepEqual(shownBy('n2'), [
    'matrixkv_keyspace_fill_ratio quota 0.75',
    'matrixkv_keyspace_full quota 1.00',
  ]);
  // The nodes share their metrics, so a follower removes the series as a former leader would.
  assert.deepEqual(shownBy('n1'), []);
});

test('only the leader exports the size, the quota and the keys, also while it hibernates', async () => {
  const { shardId } = await create('idle', { quotaBytes: 1_000_000 });
  for (const key of ['a', 'b', 'b']) await put(key, new Uint8Array(1000), { keyspace: 'idle' });
  const { sizeBytes } = await status('idle');
  assert.ok(sizeBytes > 3000);
  for (const leader of ['n2', 'n3']) {
    const own = cluster.member(leader).node.admin;
    await admin((_, limit) => own.transferLeader({ shardId, storeId: own.storeId }, limit), leader);
    const replicaOn = (node: string) => cluster.member(node).node.storage.store.replica(shardId);
    const hibernates = (node: string) => replicaOn(node)?.isHibernating ?? true;
    await cluster.until(() => NODES.every(hibernates), 'the keyspace hibernates');
    const exported = NODES.map((node) => {
      const series = seriesOf('idle', [node]);
      return ['size_bytes', 'quota_bytes', 'keys'].flatMap(
        (name) => series[`matrixkv_keyspace_${name}`] ?? [],
      );
    });
    assert.deepEqual(
      exported,
      NODES.map((node) => (node === leader ? [sizeBytes, 1_000_000, 2] : [])),
    );
  }
});

test('a node without a replica exports 0 for a minute, and then keeps its traffic', async () => {
  const traffic = () => {
    const series = seriesOf('remote', ['n4']);
    return ['received', 'sent'].map((way) => series[`matrixkv_keyspace_${way}_bytes_total`]);
  };
  await create('remote');
  cluster.member('n4').node.etcd.traffic.addTraffic('remote', 10, 2000);
  await cluster.run(60_000);
  assert.deepEqual(traffic(), [0, 0]);
  await cluster.run(15_000);
  for (const _ of [1, 2]) assert.deepEqual(traffic(), [10, 2000]);
});

test('a name that a client makes up gets no series', async () => {
  const target = { keyspace: 'missing' };
  await assert.rejects(put('key', 'value', target), /does not exist/);
  await assert.rejects(call(KV.methods.range, ALL, target), /does not exist/);
  await assert.rejects(call(Maintenance.methods.status, {}, target), /does not exist/);
  cluster.member('n4').node.etcd.traffic.addTraffic('missing', 1, 1);
  assert.deepEqual(seriesOf('missing'), {});
});

test('the series of a deleted keyspace go, although its clients keep calling', async () => {
  const target = { keyspace: 'deleted' };
  await create('deleted');
  await put('key', 'value', target);
  await watch(ALL, target);
  assert.ok(Object.keys(seriesOf('deleted')).length >= 4);
  await admin((keyspaces, limit) => keyspaces.delete('deleted', limit));
  await cluster.run(1000);
  assert.deepEqual(
    NODES.filter((node) => usageOn(node, 'deleted')),
    ['n4'],
  );
  for (let count = 0; count < 7; count += 1) {
    await assert.rejects(put('key', 'value', target), /does not exist/);
    await cluster.run(10_000);
  }
  assert.equal(usageOn('n4', 'deleted'), undefined);
  assert.deepEqual(seriesOf('deleted'), {});
});
