import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { PROPHET_SHARD } from '../../../lib/kernel/ids.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { descriptorOf, type Group, TestCluster } from '../../core/routing/testing/test-cluster.ts';
import { AddressBook } from '../../prophet/client/address-book.ts';
import { StaleReplicas } from './stale-replicas.ts';

/** Store 3 slept while its replica was moved to store 4. */
function sleptThrough(): { cluster: TestCluster; group: Group; stale: StaleReplicas } {
  const cluster = new TestCluster([1, 2, 3, 4]);
  const group = cluster.addShard({ id: 1 }, 1);
  cluster.store(3).freeze(group);
  const { meta } = group;
  group.meta = {
    ...meta,
    epoch: { ...meta.epoch, confVersion: 3 },
    replicas: [...meta.replicas.slice(0, 2), { replicaId: 14, storeId: 4, role: 'voter' }],
  };
  const addressBook = new AddressBook([]);
  addressBook.learn([1, 2, 3, 4].map(descriptorOf));
  const stale = new StaleReplicas({
    clock: cluster.clock,
    observer: NOOP_OBSERVER,
    localStore: () => cluster.store(3),
    transport: { call: (address, request, options) => cluster.call(address, request, options) },
    addressBook,
    prophet: { routes: (request) => cluster.routes(request) },
  });
  return { cluster, group, stale };
}

function proofsOf(cluster: TestCluster): number[] {
  return cluster.store(3).proofs.map(({ epoch }) => epoch.confVersion);
}

describe('StaleReplicas', () => {
  test('a suspected replica asks the other members whether it still belongs to the group', async () => {
    const { cluster, stale } = sleptThrough();
    stale.suspect(1);
    stale.suspect(1);
    await cluster.pass(5000);
    assert.deepEqual(proofsOf(cluster), [3, 3, 3]);
    assert.ok(!cluster.calls.includes(3), 'It does not ask itself');
  });

  test('lesson 9: a replica is never removed only because Prophet omits it or has no route', async () => {
    for (const routes of [(): readonly Group[] => [], undefined]) {
      const { cluster, stale } = sleptThrough();
      for (const storeId of [1, 2, 4]) cluster.dead.add(storeId);
      if (routes !== undefined) cluster.prophetRoutes = routes;
      stale.suspect(1);
      await cluster.pass(20_000);
      assert.ok(cluster.prophetAsked > 0);
      assert.deepEqual(proofsOf(cluster), []);
    }
  });

  test('the known members are queried when Prophet is unavailable', async () => {
    const { cluster, stale } = sleptThrough();
    cluster.prophetRoutes = 'away';
    stale.suspect(1);
    await cluster.pass(5000);
    assert.deepEqual(cluster.calls, [1, 2]);
    assert.deepEqual(proofsOf(cluster), [3, 3]);
  });

  test('Prophet supplies the members to query when all of them have moved', async () => {
    const { cluster, group, stale } = sleptThrough();
    const replicas = [{ replicaId: 14, storeId: 4, role: 'voter' }] as const;
    group.meta = { ...group.meta, replicas };
    stale.suspect(1);
    await cluster.pass(5000);
    assert.deepEqual(proofsOf(cluster), [3]);
  });

  test('the shard is found regardless of how many shards were split off it', async () => {
    const { cluster, group, stale } = sleptThrough();
    const parts = Array.from({ length: 100 }, (_, at) =>
      cluster.addShard({ id: 2 + at, start: Uint8Array.of(at), end: Uint8Array.of(at + 1) }, 1),
    );
    const replicas = [{ replicaId: 14, storeId: 4, role: 'voter' }] as const;
    group.meta = { ...group.meta, start: Uint8Array.of(100), replicas };
    cluster.prophetRoutes = () => [...parts, group];
    stale.suspect(1);
    await cluster.pass(5000);
    assert.deepEqual(proofsOf(cluster), [3]);
  });

  test('only members of the same shard are queried, and only responses about that shard count', async () => {
    const { cluster, group, stale } = sleptThrough();
    group.meta = { ...group.meta, start: Uint8Array.of(9) };
    const replicas = [{ replicaId: 24, storeId: 4, role: 'voter' }] as const;
    const other = cluster.addShard({ id: 2, end: Uint8Array.of(9), replicas }, 4);
    cluster.prophetRoutes = () => [other];
    const liar = cluster.store(2);
    liar.shard = () => cluster.store(4).shard(2);
    stale.suspect(1);
    await cluster.pass(5000);
    assert.deepEqual(cluster.calls, [1, 2]);
    assert.deepEqual(
      cluster.store(3).proofs.map(({ id }) => id),
      [1],
    );
  });

  test('a corrupt replica always checks its membership, unless it is a Prophet replica', async () => {
    const { cluster, group, stale } = sleptThrough();
    const store = cluster.store(3);
    const { meta, replicaId } = store.shard(1) ?? assert.fail('There is a replica');
    store.frozen.delete(1);
    const member = { ...meta, id: PROPHET_SHARD };
    store.damaged = [
      { meta, replicaId, reason: 'a flipped bit' },
      { meta: member, replicaId: 3, reason: 'a flipped bit' },
    ];
    stale.start();
    await cluster.pass(6000);
    assert.deepEqual(proofsOf(cluster), [3, 3, 3]);
    assert.equal(store.proofs[0]?.id, group.meta.id);
    stale.close();
  });

  test('only a replica that has long received no messages checks its own membership', async () => {
    const { cluster, stale } = sleptThrough();
    stale.start();
    await cluster.pass(11_000);
    assert.deepEqual(cluster.calls, []);
    cluster.store(3).leaderlessMs = 6000;
    await cluster.pass(5000);
    assert.ok(proofsOf(cluster).length > 0);
    stale.close();
  });
});
