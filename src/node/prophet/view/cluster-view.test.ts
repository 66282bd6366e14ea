import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_POLICY } from '../../../lib/auth/policy.ts';
import { must } from '../../../lib/kernel/assert.ts';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { SeededRandom } from '../../../lib/kernel/random.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type { ShardReport } from '../protocol.ts';
import { CatalogState } from '../state/catalog-state.ts';
import { FIRST_CLUSTER, type StoreRecord } from '../state/records.ts';
import { Setting } from '../testing/prophet-world.ts';
import { type ClusterInfo, shardsOf } from './cluster-info.ts';
import { ClusterView } from './cluster-view.ts';
import { Heartbeats } from './heartbeats.ts';
import { SHARD_CONDITIONS } from './shard-conditions.ts';

const STORES = [1, 2, 3, 4, 5];
const CONFIG = { storeDisconnectedMs: 10_000, storeDownMs: 300_000, prepareMs: 60_000 };

function shardOf(id: number, confVersion = 1): ShardMeta {
  const replicas = [1, 2, 3].map(
    (storeId) => ({ replicaId: id * 10 + storeId, storeId, role: 'voter' }) as const,
  );
  return { id, start: EMPTY, end: EMPTY, epoch: { generation: 1, confVersion }, replicas };
}

function reportOf(shard: ShardMeta, changes: Partial<ShardReport> = {}): ShardReport {
  const leaderReplicaId = shard.id * 10 + 1;
  return { shard, term: 1, leaderReplicaId, health: [], sizeBytes: 1, keys: 1, ...changes };
}

function storeOf(id: number): StoreRecord {
  return {
    id,
    name: `node${id}`,
    address: `node${id}:1`,
    httpAddress: '',
    version: '',
    labels: {},
    isProphetMember: false,
    nonce: EMPTY,
    incarnation: 1,
    state: 'serving',
  };
}

function settingOf(...ids: readonly number[]) {
  const shards = new Map(ids.map((id) => [id, shardOf(id)]));
  const stores = new Map(STORES.map((id) => [id, storeOf(id)]));
  const state = {
    cluster: FIRST_CLUSTER,
    stores,
    shards,
    members: new Map(),
    clusterVersion: 1,
    membership: undefined,
    policy: EMPTY_POLICY,
    catalog: new CatalogState(),
  };
  const onStatusChanged = (id: number): void => view.invalidate(id);
  const heartbeats = new Heartbeats({ startedAt: 0, shards, config: CONFIG, onStatusChanged });
  const view = new ClusterView({ state }, heartbeats, () => 'normal');
  for (const id of ids) view.invalidate(id);
  return { state, heartbeats, view };
}

test('a repeated report re-evaluates no shard', () => {
  const { heartbeats, view } = settingOf(1, 2);
  heartbeats.takeReport(1, reportOf(shardOf(1)));
  const before = view.at(0).shards.get(1);
  heartbeats.takeReport(1, reportOf(shardOf(1)));
  assert.equal(view.at(1).shards.get(1), before);
});

test('a new report re-evaluates only its shard', () => {
  const { heartbeats, view } = settingOf(1, 2);
  heartbeats.takeReport(1, reportOf(shardOf(1)));
  const health = [{ replicaId: 12, downSeconds: 3, isPending: false }];
  for (const changes of [{ sizeBytes: 2 }, { health }, { shard: shardOf(1, 2) }]) {
    const [first, second] = shardsOf(view.at(0), [1, 2]);
    heartbeats.takeReport(1, reportOf(shardOf(1), changes));
    assert.notDeepEqual(view.at(0).shards.get(1), first);
    assert.equal(view.at(0).shards.get(2), second);
  }
});

test('the view has the reported and the persisted shards, and drops a deleted one', () => {
  const { state, heartbeats, view } = settingOf(2, 5);
  heartbeats.takeReport(1, reportOf(shardOf(3)));
  assert.deepEqual(sorted(view.at(0).shards.heldBy(1)), [2, 3, 5]);
  state.shards.delete(2);
  view.invalidate(2);
  assert.deepEqual(sorted(view.at(0).shards.heldBy(1)), [3, 5]);
  assert.deepEqual(sorted(view.at(0).shards.inCondition('leaderless')), [5]);
  assert.equal(view.at(0).shards.size, 2);
});

test('after any changes, the view equals one that is built from scratch', () => {
  const ids = [1, 2, 3, 4, 5, 6];
  const contentOf = ({ shards }: ClusterInfo) => ({
    shards: ids.map((id) => shards.get(id)),
    stores: STORES.map((id) => [sorted(shards.heldBy(id)), sorted(shards.ledBy(id))]),
    conditions: [...SHARD_CONDITIONS.keys()].map((name) => sorted(shards.inCondition(name))),
  });
  const random = new SeededRandom(1);
  const setting = settingOf(1, 2, 3);
  let now = 0;
  for (let step = 1; step <= 3_000; step += 1) {
    now += random.below(100) === 0 ? CONFIG.storeDownMs : random.below(500);
    changeSomething(setting, { random, now, step });
    if (random.below(3) === 0) continue;
    const fresh = new ClusterView(setting, setting.heartbeats, () => 'normal');
    for (const id of ids) fresh.invalidate(id);
    assert.deepEqual(contentOf(setting.view.at(now)), contentOf(fresh.at(now)), `Step ${step}`);
  }
});

function changeSomething(
  { state, heartbeats, view }: ReturnType<typeof settingOf>,
  { random, now, step }: { random: SeededRandom; now: number; step: number },
): void {
  const oneOf = <const Value>(...values: Value[]) =>
    must(values[random.below(values.length)], 'A value');
  const store = oneOf(...state.stores.values());
  const shardId = 1 + random.below(6);
  const replicaIdOn = (storeId: number) => shardId * 10 + storeId;
  const edit = (changes: Partial<StoreRecord>) =>
    state.stores.set(store.id, { ...store, ...changes });
  const heartbeat = () => {
    const request = new Setting().heartbeatOf(store.id, {
      diskLevel: oneOf('roomy', 'roomy', 'crowded', 'full'),
      damagedReplicas: oneOf([], [{ shardId, replicaId: replicaIdOn(store.id) }]),
      isComplete: random.below(8) === 0,
    });
    heartbeats.takeStore(request, now);
    view.afterHeartbeat(store, now);
  };
  const report = () => {
    const replicas = STORES.filter((id) => id === store.id || random.below(2) === 0).map((id) => ({
      replicaId: replicaIdOn(id),
      storeId: id,
      role: oneOf('voter', 'voter', 'voter', 'voter', 'learner'),
    }));
    const health = [{ replicaId: replicaIdOn(oneOf(...STORES)), downSeconds: 1, isPending: false }];
    const changes = { health, leaderReplicaId: replicaIdOn(store.id) };
    heartbeats.takeReport(store.id, reportOf({ ...shardOf(shardId, step), replicas }, changes));
  };
  oneOf<() => unknown>(
    heartbeat,
    heartbeat,
    heartbeat,
    report,
    report,
    () => edit({ state: oneOf('serving', 'serving', 'serving', 'draining', 'removed') }),
    () => edit({ labels: { ...store.labels, [oneOf('zone', 'host')]: oneOf('', '', 'a', 'b') } }),
    () => Object.assign(state, { cluster: { ...state.cluster, maxReplicas: oneOf(2, 3, 3) } }),
  )();
}

function sorted(ids: Iterable<number>): number[] {
  return [...ids].sort((a, b) => a - b);
}

test('an unreachable store is not the leader of any shard', () => {
  const { heartbeats, view } = settingOf(1);
  heartbeats.takeReport(1, reportOf(shardOf(1)));
  assert.equal(view.at(9_999).shards.get(1)?.leader?.storeId, 1);
  assert.equal(view.at(10_000).shards.get(1)?.leader, undefined);
  heartbeats.noteStore(1, 10_000);
  assert.equal(view.at(10_000).shards.get(1)?.leader?.storeId, 1);
});

test('stores at one address share a host, unless a label says otherwise', () => {
  const { state, view } = settingOf(1);
  const changes = [
    { address: '10.0.0.1:9080' },
    { address: '10.0.0.1:9081' },
    { address: '[fd00::1]:9080' },
    { address: '10.0.0.1:9082', labels: { host: 'other' } },
  ];
  changes.forEach((change, at) => {
    state.stores.set(at + 1, { ...storeOf(at + 1), ...change });
  });
  const { stores, shards } = view.at(0);
  assert.deepEqual(
    [1, 2, 3, 4].map((id) => stores.get(id)?.host),
    ['10.0.0.1', '10.0.0.1', 'fd00::1', 'other'],
  );
  assert.deepEqual(shards.inCondition('colocated').window({ round: 0, size: 9 }), [1]);
});
