// Recoveries of a cluster with keyspaces. Its survivors are copies of disks from different times.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyspaceOf } from '../../../src/lib/api/keyspace/keyspace-name.ts';
import { revisionFloorAt } from '../../../src/lib/api/kv/version-floor.ts';
import { compareBytes, EMPTY, rangeContains, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { isReserved } from '../../../src/lib/kernel/native-range.ts';
import { KV } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import { putTombstone } from '../../../src/node/core/shard/shard-records.ts';
import { applyStateKey, logKey } from '../../../src/node/core/storage/keys.ts';
import { OverlayBatch } from '../../../src/node/core/storage/overlay-batch.ts';
import {
  MemoryEngine,
  type MemoryState,
} from '../../../src/node/core/storage/testing/memory-engine.ts';
import { KeyspaceShards } from '../../../src/node/features/etcd/client/keyspace-shards.ts';
import { KeyspaceMachine } from '../../../src/node/features/etcd/state/keyspace-machine.ts';
import { engineReader } from '../../../src/node/features/kv/testing/machine-harness.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { applyPlan } from '../../../src/recover/apply.ts';
import { collectReport } from '../../../src/recover/collect.ts';
import { describePlan } from '../../../src/recover/describe-plan.ts';
import { makePlan, type Plan, type PlanRequest } from '../../../src/recover/plan.ts';
import { ALL, startKeyspaces } from '../../node/cluster/keyspace-cluster.ts';
import { replacementOf } from '../../node/cluster/replacement-steps.ts';
import { checkCover } from '../../sim/invariants/coverage.ts';

type Disks = Readonly<Record<string, MemoryState>>;

const NOW = Date.UTC(2026, 11, 1);
const FLOOR = revisionFloorAt(NOW);
const LIMITS = { maxRequestBytes: 2 ** 21, maxTxnOps: 200 };
const NODES = ['n1', 'n2', 'n3'];
/** The shards that the keyspaces add to the native ones, in key order. */
const SHARDS = ['native', 'e', 'm', 't', 'last'];

const engineOf = (state: MemoryState) => new MemoryEngine({ state });
const reportsOf = (disks: Disks) =>
  Promise.all(Object.values(disks).map((state) => collectReport(engineOf(state))));

function nameOf(meta: ShardMeta): string {
  if (isReserved(meta.start)) return keyspaceOf(meta) ?? 'last';
  return isReserved(meta.end) ? 'native' : '';
}

async function start() {
  let recovered: Plan | undefined;
  const configOf = (name: string): Partial<NodeConfig> => {
    if (name === 'n4') return { roles: { isProphet: false, isData: false } };
    if (recovered === undefined) return {};
    const members = recovered.prophet?.members ?? NODES;
    return {
      clusterId: recovered.decision.clusterId,
      roles: { isProphet: members.includes(name), isData: true },
      prophetMembers: members.map((member) => ({ name: member, address: member })),
    };
  };
  const rig = await startKeyspaces({}, { configOf });
  const { cluster } = rig;
  const copy = async (name: string) => {
    await cluster.run(2500);
    return cluster.member(name).state.clone();
  };
  const fill = async (keyspace: string) => {
    await rig.create(keyspace, LIMITS);
    await rig.put('name', keyspace, { keyspace });
  };
  await rig.native.put('z', 'native');
  const beforeAll = await copy('n1');
  await fill('m');
  const beforeE = await copy('n1');
  for (const keyspace of ['e', 't']) await fill(keyspace);
  const [newest, current] = [await copy('n1'), await copy('n2')];
  /** Replaces the cluster by the recovered disks. */
  const restart = async (disks: Disks, plan: Plan) => {
    await cluster.settle(Promise.all([...cluster.members.values()].map(({ node }) => node.stop())));
    for (const name of [...cluster.members.keys()]) cluster.kill(name);
    recovered = plan;
    for (const [name, state] of Object.entries(disks)) await cluster.killAndRestart(name, state);
    await cluster.untilReady();
  };
  const list = () => rig.admin((keyspaces, limit) => keyspaces.list(limit), 'n2');
  return { ...rig, beforeAll, beforeE, newest, current, restart, list };
}

/** A copy of the disk, from which these shards have moved away. */
async function without(disk: MemoryState, names: readonly string[]): Promise<MemoryState> {
  const state = disk.clone();
  const engine = engineOf(state);
  const batch = new OverlayBatch(engine);
  for (const replica of (await collectReport(engine)).replicas) {
    if (names.includes(nameOf(replica.meta))) putTombstone(batch, replica);
  }
  await engine.write(batch.operations());
  return state;
}

/** A copy of the older disk, whose shards have the later logs but have not applied them. */
async function withLogsOf(older: MemoryState, later: MemoryState): Promise<MemoryState> {
  const state = older.clone();
  const engine = engineOf(state);
  for (const { meta } of (await collectReport(engine)).replicas) {
    const logAndHardState = { start: logKey(meta.id, 0), end: applyStateKey(meta.id) };
    const records = [...later.records()].filter(({ key }) => rangeContains(logAndHardState, key));
    await engine.write(records.map((record) => ({ type: 'put', ...record })));
  }
  return state;
}

async function planFor(disks: Disks, request: Partial<PlanRequest> = {}): Promise<Plan> {
  const lost = NODES.filter((name) => !(name in disks));
  return makePlan(await reportsOf(disks), { lost, acceptsEmpty: true, now: NOW, ...request });
}

async function recover(disks: Disks, request: Partial<PlanRequest> = {}): Promise<Plan> {
  const plan = await planFor(disks, request);
  for (const state of Object.values(disks)) await applyPlan(engineOf(state), { plan, now: NOW });
  return plan;
}

test('a recovered keyspace keeps its keys, and makes its clients list again', async () => {
  const { current, list, restart, put, call, pairs, watch, cluster } = await start();
  const target = { keyspace: 'm', node: 'n2' };
  const before = await list();
  const { header } = await call(KV.methods.range, ALL, target);
  const lostRevision = await put('lost', 'write', target);
  const disks = { n2: current };
  const plan = await recover(disks, { acceptsEmpty: false });
  const text = describePlan(plan);
  assert.match(text, /^\d+ +keyspace m +n2 +1 of 3 +possible/m);
  assert.match(text, /^\d+ +"c" to \(no end\) +n2 /m);
  assert.doesNotMatch(text, /ffff|LOST WITH/);
  await restart(disks, plan);
  assert.partialDeepStrictEqual(await list(), [LIMITS, LIMITS, LIMITS]);

  const watcher = await watch({ ...ALL, startRevision: lostRevision + 1 }, target);
  await cluster.until(() => watcher.responses.some(({ canceled }) => canceled), 'it is canceled');
  assert.ok((watcher.responses.at(-1)?.compactRevision ?? 0) > FLOOR);
  await assert.rejects(call(KV.methods.range, { ...ALL, revision: lostRevision }, target), {
    failure: 'compacted',
  });
  assert.notEqual((await call(KV.methods.range, ALL, target)).header?.clusterId, header?.clusterId);
  assert.ok((await put('new', 'write', target)) > FLOOR);
  await cluster.run(5000);
  assert.deepEqual(await pairs(target), ['name=m', 'new=write']);
  const idsOf = (all: typeof before) => all.map(({ name, shardId }) => [name, shardId]);
  assert.deepEqual(idsOf(await list()), idsOf(before));
});

for (const [stale, gone] of [
  ['beforeAll', ['native', 'e']],
  ['beforeE', ['e', 'last']],
  [undefined, ['native', 'e', 'last']],
] as const) {
  test(`a cluster serves after the loss of ${gone.join(', ')} (stale disk: ${stale})`, async () => {
    const rig = await start();
    const disks = { ...(stale && { n1: rig[stale] }), n2: await without(rig.current, gone) };
    await assert.rejects(planFor(disks, { acceptsEmpty: false }), {
      code: 'PRECONDITION_FAILED',
      message: /No replica survived for .{0,40}keyspace e.{0,40}: .*--accept-empty/,
    });
    const plan = await recover(disks);
    assert.match(describePlan(plan), /^Keyspaces that are LOST WITH ALL THEIR KEYS: e$/m);
    await rig.restart(disks, plan);

    assert.equal(await rig.cluster.read('n2', 'z'), stale && 'native');
    assert.equal(await rig.cluster.write('n2', 'zz', 'new'), 'done');
    for (const keyspace of ['m', 't'])
      assert.deepEqual(await rig.pairs({ keyspace, node: 'n2' }), [`name=${keyspace}`]);
    const create = (name: string) =>
      rig.admin((keyspaces, limit) => keyspaces.create({ name }, limit), 'n2');
    assert.ok((await create('e')).revision > FLOOR);
    for (const name of ['a', 'x']) await create(name);
    assert.deepEqual(await rig.pairs({ keyspace: 'e', node: 'n2' }), []);
    assert.equal((await rig.list()).map(({ name }) => name).join(), 'a,e,m,t,x');
  });
}

test('a keyspace that no survivor knows is created again above its lost revisions', async () => {
  const { beforeE, restart, admin, put, watch, cluster } = await start();
  const target = { keyspace: 'e', node: 'n1' };
  const lostRevision = await put('lost', 'write', target);
  const disks = { n1: beforeE };
  await restart(disks, await recover(disks, { acceptsEmpty: false }));
  await admin((keyspaces, limit) => keyspaces.create({ name: 'e' }, limit), 'n1');
  assert.ok((await put('new', 'write', target)) > FLOOR);
  const { responses } = await watch({ ...ALL, startRevision: lostRevision + 1 }, target);
  await cluster.until(() => responses.some((one) => one.compactRevision > FLOOR), 'compacted');
});

test('every choice of survivors gives each key a shard of its kind', checkEveryChoice);

async function checkEveryChoice(): Promise<void> {
  const { beforeAll, beforeE, newest, current } = await start();
  const unapplied = [await withLogsOf(beforeAll, newest), await withLogsOf(beforeE, newest)];
  for (const [age, stale] of [undefined, beforeAll, beforeE, ...unapplied].entries()) {
    for (let choice = 0; choice < 2 ** SHARDS.length; choice += 1) {
      const gone = SHARDS.filter((_, at) => (choice >> at) % 2 === 1);
      const what = `disk ${age} without ${gone}`;
      const disks = { ...(stale && { n1: stale.clone() }), n2: await without(current, gone) };
      const before = (await reportsOf(disks)).flatMap(({ replicas }) => replicas);
      // It restarts all shards, so the disks show the result without running.
      const plan = await recover(disks, { copyMark: '0123abcd' });
      assert.doesNotMatch(describePlan(plan), /ffff/, what);

      const shards: ShardMeta[] = [];
      const lost: string[] = [];
      for (const engine of Object.values(disks).map(engineOf)) {
        for (const { meta } of (await collectReport(engine)).replicas) {
          if (meta.id !== PROPHET_SHARD) shards.push(meta);
          if (keyspaceOf(meta) === undefined) continue;
          const machine = new KeyspaceMachine(meta.id, { now: () => 0 });
          await machine.load(engineReader(engine));
          const survivor = before.find((replica) => nameOf(replica.meta) === nameOf(meta));
          if (survivor === undefined) lost.push(nameOf(meta));
          else assert.equal(meta.id, survivor.meta.id, what);
          assert.equal(machine.counters.keys, survivor === undefined ? 0 : 1, what);
          assert.ok(machine.state.compacted > FLOOR, what);
        }
      }
      assert.deepEqual(plan.keyspaces?.lost, lost.sort(), what);
      shards.sort((a, b) => compareBytes(a.start, b.start));
      checkCover(shards);
      assert.deepEqual(shards.slice(2).map(nameOf), SHARDS, what);
    }
  }
}

test('a recovery keeps a finished replacement, and discards an unfinished one', async () => {
  const { admin, list, restart, pairs, cluster } = await start();
  const [finished, unfinished] = [
    replacementOf(admin, 'e', 's'),
    replacementOf(admin, 'm', 's', 2 * FLOOR),
  ];
  for (const replacement of [finished, unfinished]) {
    await replacement.begin();
    await replacement.load(['a']);
  }
  await finished.open();
  await cluster.run(2500);
  const disks = { n2: cluster.member('n2').state.clone() };
  await restart(disks, await recover(disks));
  const [, m] = await list();
  assert.deepEqual([m?.replacement, (m?.revision ?? 0) > 2 * FLOOR], [undefined, true]);
  assert.deepEqual(await pairs({ keyspace: 'e', node: 'n2' }), ['a=s']);
  assert.deepEqual(await pairs({ keyspace: 'm', node: 'n2' }), ['name=m']);
});

test('a recovery opens no keyspace that was closed, and skips revisions above the clock', async (t) => {
  const { admin, create, list, restart, cluster } = await start();
  const [source, revision] = ['copy', 2 * FLOOR];
  await create('loading', { from: { source, revision } });
  const key = { key: utf8('a'), value: EMPTY, lease: 0n, version: 1, createRevision: 7 };
  const content = { name: 'loading', source, leases: [], keys: [{ ...key, modRevision: 7 }] };
  await admin((keyspaces, limit) => keyspaces.load(content, limit));
  // The call times out after the deletion is committed, and before it retires the shard.
  const beginDeletion = (name: string) => {
    const timeOut = () => Promise.reject(new MatrixError('TIMEOUT', 'Injected'));
    t.mock.method(KeyspaceShards.prototype, 'drop', timeOut, { times: 1 });
    const deleted = admin((keyspaces, limit) => keyspaces.delete(name, limit));
    return assert.rejects(deleted, { outcome: 'unknown' });
  };
  await beginDeletion('e');
  await cluster.run(2500);
  await beginDeletion('m');
  const disks = { n2: cluster.member('n2').state.clone() };
  const plan = await recover(disks, { acceptsEmpty: false });
  assert.deepEqual(plan.keyspaces, { lost: [], loading: ['loading'], absent: ['e', 'm'] });
  assert.match(describePlan(plan), /load them again: loading\n.*creation is lost: e, m\n/);
  await restart(disks, plan);
  await cluster.run(3000);
  const [loading, ...others] = await list();
  assert.deepEqual([loading?.phase, loading?.keys, others.length], ['loading', 1, 1]);
  assert.ok((loading?.revision ?? 0) > revision + 1_000_000);
  const again = await admin((keyspaces, limit) => keyspaces.create({ name: 'm' }, limit), 'n2');
  assert.deepEqual([again.keys, again.revision > FLOOR], [0, true]);
});
