// Keyspaces are created, listed, given up and reclaimed without their neighbors (ADR 0072). Nodes
// n1 to n3 run only Prophet, n4 only routes, and n5 to n9 hold the data.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GIVE_UP_AFTER_MS } from '../../../src/lib/api/keyspace/give-up.ts';
import { keyspaceOf } from '../../../src/lib/api/keyspace/keyspace-name.ts';
import { EMPTY_POLICY } from '../../../src/lib/auth/policy.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { isReserved } from '../../../src/lib/kernel/native-range.ts';
import { KV, Maintenance } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const PROPHETS = ['n1', 'n2', 'n3'];
const STORES = ['n5', 'n6', 'n7', 'n8', 'n9'];
const NOT_FOUND = { failure: 'keyspaceNotFound' };
const LOADED = { value: utf8('v'), createRevision: 2, modRevision: 2, version: 1, lease: 0n };
const RECLAIMED_MS = 25_000;

async function start() {
  const configOf = (name: string) => ({
    roles: { isProphet: PROPHETS.includes(name), isData: STORES.includes(name) },
  });
  const rig = await startKeyspaces({}, { nodes: 9, configOf });
  const { cluster, native, admin } = rig;
  const shards = (isLocal = false, name = 'n4') =>
    native.call((_, limit) => cluster.member(name).node.admin.shards({ isLocal }, limit), name);
  const localShardsOf = async (name: string) =>
    (await shards(true, name)).filter(({ start }) => isReserved(start));
  /** The running nodes that have a replica of the keyspace, with the leader last. */
  const nodesOf = async (keyspace: string) => {
    const names: string[] = [];
    for (const name of STORES.filter((one) => cluster.members.has(one))) {
      const shard = (await localShardsOf(name)).find((one) => keyspaceOf(one) === keyspace);
      if (shard?.leaderStoreId === cluster.member(name).node.admin.storeId) names.push(name);
      else if (shard !== undefined) names.unshift(name);
    }
    return names;
  };
  /** Returns a function that starts the nodes again. */
  const kill = (names: readonly string[]) => {
    const disks = names.map((name) => [name, cluster.member(name).state] as const);
    for (const name of names) {
      cluster.member(name).clock.kill();
      cluster.kill(name);
    }
    return async () => {
      for (const [name, state] of disks) await cluster.killAndRestart(name, state);
    };
  };
  const survey = async () => {
    const { keyspaces, unavailable } = await admin((all, limit) => all.survey(limit));
    return [keyspaces, unavailable].map((list) => list.map(({ name }) => name));
  };
  const giveUp = (name: string) => admin((all, limit) => all.giveUp(name, limit));
  const remove = (name: string) => admin((all, limit) => all.delete(name, limit));
  return { ...rig, shards, localShardsOf, nodesOf, kill, survey, giveUp, remove };
}

test('a lost keyspace blocks no call on another one, even with all native shards lost', async () => {
  const { cluster, create, put, pairs, nodesOf, kill, survey, remove, admin, status } =
    await start();
  await create('m');
  await cluster.run(10_000);
  // The first keyspace is on the stores of the native shards.
  const [survivor, ...lost] = await nodesOf('m');
  assert.ok(survivor);
  kill(lost);
  await cluster.run(1000);
  await assert.rejects(status('l'), { code: 'NOT_FOUND' });
  await assert.rejects(pairs({ keyspace: 'l' }), NOT_FOUND);
  for (const name of ['l', 'n']) await create(name);
  await put('a', '1', { keyspace: 'l' });
  assert.deepEqual(await pairs({ keyspace: 'l' }), ['a=1']);
  await remove('n');
  assert.deepEqual(await survey(), [['l'], ['m']]);
  await assert.rejects(
    admin((all, limit) => all.list(limit)),
    /Keyspace m is unavailable/,
  );
});

test('a keyspace is given up only after it has had no leader for long enough', async () => {
  const { cluster, create, nodesOf, kill, giveUp, survey } = await start();
  await create('k');
  await cluster.run(2 * GIVE_UP_AFTER_MS);
  await assert.rejects(giveUp('k'), /may still have a quorum/);
  await assert.rejects(giveUp('absent'), { code: 'NOT_FOUND' });
  kill((await nodesOf('k')).slice(1));
  await cluster.run(GIVE_UP_AFTER_MS / 2);
  await assert.rejects(giveUp('k'), /may still have a quorum/);
  await cluster.run(GIVE_UP_AFTER_MS);
  await giveUp('k');
  assert.deepEqual(await survey(), [[], []]);
});

test('the returning replicas of a keyspace that was given up serve nothing, and are deleted', async () => {
  const { cluster, create, put, pairs, call, nodesOf, giveUp, localShardsOf } = await start();
  const old = await create('k');
  const revision = await put('a', 'old');
  await cluster.run(5000);
  const lost = (await nodesOf('k')).slice(1);
  cluster.isCut = ({ from, to }) => lost.includes(from) || lost.includes(to);
  await cluster.run(GIVE_UP_AFTER_MS + 8000);
  await giveUp('k');
  assert.ok((await create('k')).revision > revision);
  await put('a', 'new');

  // They form a quorum of the old shard, and reach only each other.
  cluster.isCut = ({ from, to }) => lost.includes(from) !== lost.includes(to);
  for (const node of lost) {
    const target = { node, timeoutMs: 20_000 };
    await assert.rejects(pairs(target));
    await assert.rejects(call(KV.methods.range, { key: utf8('a') }, target));
    await assert.rejects(put('a', 'lost', target));
    assert.equal((await call(Maintenance.methods.status, {}, target)).leader, 0n);
  }
  cluster.isCut = () => false;
  await cluster.run(5000);
  for (const node of lost) {
    assert.deepEqual(await pairs({ node }), ['a=new']);
    assert.ok((await localShardsOf(node)).every(({ id }) => id !== old.shardId));
  }
});

test('a restarted node asks Prophet before it serves even a serializable range', async () => {
  const { cluster, create, put, call, nodesOf, kill, giveUp } = await start();
  await create('k');
  await put('a', 'old');
  await cluster.run(5000);
  const lost = (await nodesOf('k')).slice(1);
  const restart = kill(lost);
  await cluster.run(GIVE_UP_AFTER_MS + 5000);
  await giveUp('k');
  await restart();
  for (const node of lost)
    await assert.rejects(
      call(KV.methods.range, { ...ALL, serializable: true }, { node }),
      NOT_FOUND,
    );
});

test('a keyspace serves without Prophet, also after a failover, and from a restarted node', async () => {
  const { cluster, native, create, put, nodesOf, kill } = await start();
  const { shardId } = await create('k');
  await cluster.run(5000);
  const nodes = await nodesOf('k');
  const target = { node: nodes[0] ?? '' };
  kill(PROPHETS);
  await cluster.run(2 * GIVE_UP_AFTER_MS);
  const restart = kill(nodes.slice(-1));
  await put('a', '1', target);
  await restart();
  await cluster.run(2000);
  const restarted = nodes.at(-1) ?? '';
  const { storeId } = cluster.member(restarted).node.admin;
  const leader = (await nodesOf('k')).at(-1) ?? '';
  const transfer = { shardId, storeId };
  await native.call((_, limit) =>
    cluster.member(leader).node.admin.transferLeader(transfer, limit),
  );
  await cluster.run(5000);
  assert.equal((await nodesOf('k')).at(-1), restarted);
  await put('a', '2', target);
});

test('a deleted keyspace leaves no shard, and its name keeps its revisions', async () => {
  const { cluster, create, put, pairs, remove, shards, localShardsOf, kill } = await start();
  const names = ['a', 'b', 'c'];
  const revisions: number[] = [];
  for (const keyspace of names) {
    assert.equal((await create(keyspace)).revision, 1);
    for (const value of names) revisions.push(await put('k', value, { keyspace }));
    await remove(keyspace);
  }
  await cluster.run(RECLAIMED_MS);
  assert.deepEqual(
    (await shards()).flatMap((one) => keyspaceOf(one) ?? []),
    [],
  );
  for (const node of STORES)
    assert.deepEqual(
      (await localShardsOf(node)).flatMap((one) => keyspaceOf(one) ?? []),
      [],
    );
  for (const node of ['n4', ...STORES])
    await assert.rejects(pairs({ keyspace: 'b', node }), NOT_FOUND);
  await kill(PROPHETS)();
  const { revision, compactedRevision } = await create('b');
  assert.ok(compactedRevision > Math.max(...revisions) && revision < 10);
});

for (const how of ['deleted', 'discarded'] as const)
  test(`a ${how} keyspace stays gone if its nodes die right afterwards, and its name is free`, async () => {
    const { create, put, pairs, nodesOf, kill, survey, remove, admin, status } = await start();
    const from = { source: 'copy', revision: 50 };
    // The shard of the first keyspace is still wide.
    await admin((all, limit) => all.create({ name: 'k', from }, limit));
    const keys = Array.from({ length: 2000 }, (_, at) => ({ ...LOADED, key: utf8(`${at}`) }));
    const target = { name: 'k', source: from.source };
    await admin((all, limit) => all.load({ ...target, leases: [], keys }, limit));
    if (how === 'deleted') await admin((all, limit) => all.open(target, limit));
    const [{ revision }, nodes] = [await status('k'), await nodesOf('k')];
    await (how === 'deleted' ? remove('k') : admin((all, limit) => all.discard(target, limit)));
    const restart = kill(nodes.slice(1));
    assert.deepEqual(await survey(), [[], []]);
    await assert.rejects(status('k'), { code: 'NOT_FOUND' });
    assert.ok((await create('k')).revision > revision);
    await put('a', 'new');
    await restart();
    for (const node of nodes) assert.deepEqual(await pairs({ node }), ['a=new']);
  });

test('a delete is not acknowledged before Prophet has recorded it', async (context) => {
  const { cluster, create, put, kill, remove, survey } = await start();
  await create('k');
  await cluster.run(5000);
  await put('a', '1');
  let restart = kill(PROPHETS);
  await assert.rejects(remove('k'), { outcome: 'not-applied' });
  await restart();
  await put('a', '2');

  const { policyAdmin } = cluster.member('n4').node;
  const readThenKill = async () => {
    restart = kill(PROPHETS);
    return EMPTY_POLICY;
  };
  context.mock.method(policyAdmin, 'read', readThenKill, { times: 1 });
  await assert.rejects(remove('k'), { code: 'OUTCOME_UNKNOWN' });
  await restart();
  await assert.rejects(remove('k'), { code: 'NOT_FOUND' });
  assert.deepEqual(await survey(), [[], []]);
});

test('a lost keyspace keeps its permissions, until it is given up and then deleted', async () => {
  const { cluster, native, create, nodesOf, kill, giveUp, remove } = await start();
  const { policyAdmin } = cluster.member('n4').node;
  const roles = async () => (await native.call((_, limit) => policyAdmin.read(limit))).roles;
  const role = { name: 'app', permissions: [{ type: 'keyspace', name: 'k' }] } as const;
  await create('k');
  await native.call((_, limit) => policyAdmin.change({ type: 'grant-permissions', role }, limit));
  await cluster.run(5000);
  kill((await nodesOf('k')).slice(1));
  await assert.rejects(remove('k'), { outcome: 'not-applied' });
  await giveUp('k');
  assert.deepEqual(await roles(), [role]);
  await remove('k');
  assert.deepEqual(await roles(), [{ ...role, permissions: [] }]);
  await assert.rejects(remove('k'), { code: 'NOT_FOUND' });
});

test('a write whose response is lost does not reach the next keyspace of its name', async () => {
  const { cluster, create, put, pairs, begin, admin, nodesOf, kill } = await start();
  await create('k');
  await cluster.run(5000);
  await put('a', '1');
  const leader = (await nodesOf('k')).slice(-1);
  cluster.isCut = ({ to }) => to === 'n4';
  const request = { key: utf8('late'), value: utf8('v') };
  const writes = [1, 2, 3].map(() => begin(KV.methods.put, request, { timeoutMs: 30_000 }));
  const ended = Promise.allSettled(writes);
  await cluster.run(100);
  assert.deepEqual(await pairs({ node: 'n5' }), ['a=1', 'late=v']);
  await admin((all, limit) => all.delete('k', limit), 'n5');
  await admin((all, limit) => all.create({ name: 'k' }, limit), 'n5');
  kill(leader);
  cluster.isCut = ({ from }) => leader.includes(from);
  await cluster.settle(ended);
  assert.deepEqual(await pairs(), []);
});

test('a keyspace is not given up before its stores have had time to report it', async () => {
  const { cluster, create, giveUp } = await start();
  await create('k');
  await cluster.run(GIVE_UP_AFTER_MS);
  for (const name of PROPHETS) await cluster.restart(name);
  for (let round = 0; round < 10; round += 1) {
    await assert.rejects(giveUp('k'), /may still have a quorum/);
    await cluster.run(200);
  }
});

test('calls on an absent keyspace do not keep a node from finding a restored one', async () => {
  const { cluster, create, put, pairs, begin, nodesOf, kill, admin } = await start();
  await create('k');
  await cluster.run(6000);
  await put('a', 'old');
  const lost = await nodesOf('k');
  const node = STORES.find((name) => !lost.includes(name)) ?? '';
  kill(lost);
  await cluster.run(GIVE_UP_AFTER_MS + 5000);
  await admin((all, limit) => all.giveUp('k', limit), node);
  await admin((all, limit) => all.create({ name: 'k' }, limit), node);
  let isOver = false;
  const flood = async () => {
    while (!isOver) await begin(KV.methods.range, ALL, { keyspace: 'z' }).catch(() => {});
  };
  const floods = Promise.all([flood(), flood()]);
  await cluster.run(50);
  try {
    assert.deepEqual(await pairs({ timeoutMs: 3000 }), []);
  } finally {
    isOver = true;
    await cluster.settle(floods);
  }
});
