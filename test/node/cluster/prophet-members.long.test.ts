// Changes of Prophet's membership with whole nodes, for an administrator's possible mistakes.
// The simulator covers the changes themselves.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  OLDEST_CLUSTER_VERSION,
  SUPPORTED_CLUSTER_VERSION,
} from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { applyStateKey } from '../../../src/node/core/storage/keys.ts';
import type { MemberChange } from '../../../src/node/features/admin/admin-service.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { NodeCluster } from './node-cluster.ts';

function change(cluster: NodeCluster, request: MemberChange): Promise<void> {
  const { node, clock } = cluster.member('n1');
  return cluster.settle(node.admin.changeMember(request, { deadline: clock.now() + 10_000 }));
}

async function members(cluster: NodeCluster): Promise<string> {
  await cluster.run(5_000);
  const { prophet } = await cluster.view('n1');
  return prophet.members.map(({ name, state, isUp }) => `${name} ${isUp ? state : 'down'}`).join();
}

test('founders that could start a second cluster block the first addition or removal', async () => {
  const cluster = await NodeCluster.start(3);
  await members(cluster);
  await assert.rejects(change(cluster, { action: 'remove', name: 'n3' }), /--join/);
  await assert.rejects(change(cluster, { action: 'add', name: 'n4', address: 'n4' }), /--join/);
  await change(cluster, { action: 'remove', name: 'n3', isForced: true });
  assert.equal(await members(cluster), 'n1 voter,n2 voter');
  await change(cluster, { action: 'remove', name: 'n2' });
  assert.equal(await members(cluster), 'n1 voter');
});

test('a member that is started without the role leaves its replica untouched', async () => {
  const n4 = { isJoining: true, roles: { isProphet: true, isData: true } };
  const cluster = await NodeCluster.start(4, { configOf: (name) => (name === 'n4' ? n4 : {}) });
  await members(cluster);
  await change(cluster, { action: 'add', name: 'n4', address: 'n4', isForced: true });
  assert.match(await members(cluster), /n4 voter/);
  n4.roles = { isProphet: false, isData: true };
  const { disk } = await cluster.restart('n4');
  const applied = disk.engine.get(applyStateKey(PROPHET_SHARD));
  await cluster.restart('n2');
  assert.match(await members(cluster), /n4 down/);
  assert.deepEqual(disk.engine.get(applyStateKey(PROPHET_SHARD)), applied);
  n4.roles = { isProphet: true, isData: true };
  await cluster.restart('n4');
  assert.match(await members(cluster), /n4 voter/);
});

/** All nodes are members. Those that are named run a release of the oldest cluster version. */
async function mixedCluster(nodes: number, old: readonly string[]): Promise<NodeCluster> {
  const names = Array.from({ length: nodes }, (_, at) => `n${at + 1}`);
  const configOf = (name: string): Partial<NodeConfig> => ({
    roles: { isProphet: true, isData: true },
    prophetMembers: names.map((member) => ({ name: member, address: member })),
    supportedVersion: old.includes(name) ? OLDEST_CLUSTER_VERSION : SUPPORTED_CLUSTER_VERSION,
  });
  const cluster = await NodeCluster.start(nodes, { configOf, storeDownAfterMs: 10_000 });
  await members(cluster);
  for (const name of old) await cluster.restart(name);
  await members(cluster);
  return cluster;
}

test('two of five members that were lost before the upgrade can be removed', async () => {
  const cluster = await mixedCluster(5, ['n4', 'n5']);
  const isLost = (name: string): boolean => name === 'n4' || name === 'n5';
  cluster.isCut = ({ from, to }) => isLost(from) || isLost(to);
  await cluster.run(15_000);
  await change(cluster, { action: 'remove', name: 'n4', isForced: true });
  cluster.isCut = () => false;
  assert.equal(await members(cluster), 'n1 voter,n2 voter,n3 voter,n5 voter');
});

test('founders that never joined block no change, and can still join later', async () => {
  const names = ['n1', 'n2', 'n3', 'n4', 'n5'];
  const prophetMembers = names.map((name) => ({ name, address: name }));
  const roles = { isProphet: true, isData: true };
  const isLate = (name: string): boolean => name === 'n4' || name === 'n5';
  const cluster = await NodeCluster.open(5, {
    configOf: (name) => ({ roles, prophetMembers, isJoining: isLate(name) }),
  });
  const votes = (name: string): boolean =>
    cluster.member(name).node.storage.store.replica(PROPHET_SHARD) !== undefined;
  await cluster.until(() => names.slice(0, 3).every(votes), 'a majority votes');
  cluster.isCut = ({ from, to }) => isLate(from) || isLate(to);
  await cluster.run(10_000);
  await change(cluster, { action: 'remove', name: 'n5', isForced: true });
  cluster.isCut = () => false;
  await cluster.run(5_000);
  assert.equal(await members(cluster), 'n1 voter,n2 voter,n3 voter,n4 voter');
});

test('three members that are reported as voters survive the immediate loss of the leader', async () => {
  const configOf = (name: string): Partial<NodeConfig> => ({
    roles: { isProphet: true, isData: name === 'n1' },
    isJoining: name !== 'n1',
    prophetMembers: [{ name: 'n1', address: 'n1' }],
    maxReplicas: 1,
    bootstrapExpect: 1,
  });
  // With these timings of an intermittent link, a status request overlaps the last promotion.
  for (const [slow, offset] of [
    ['n2', 0],
    ['n3', 4],
  ] as const) {
    const cluster = await NodeCluster.open(3, { configOf });
    await cluster.run(4_000);
    for (const name of ['n2', 'n3']) {
      await change(cluster, { action: 'add', name, address: name, isForced: true });
      await cluster.run(offset * 37);
    }
    const origin = cluster.scheduler.now() - offset * 53;
    cluster.isCut = ({ from, to }) =>
      (from === slow || to === slow) && (cluster.scheduler.now() - origin) % 700 > 250;
    while ((await cluster.view('n1')).prophet.members.some(({ state }) => state !== 'voter')) {
      await cluster.run(1);
    }
    cluster.isCut = ({ from, to }) => from === 'n1' || to === 'n1';
    cluster.kill('n1');
    await cluster.run(10_000);
    assert.match((await cluster.view('n2')).prophet.leader, /^n[23]$/, `${slow}, ${offset}`);
  }
});
