import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_POLICY } from '../../../auth/policy.ts';
import { EMPTY } from '../../../kernel/bytes.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import type { ShardReport } from '../protocol.ts';
import { FIRST_CLUSTER, type StoreRecord } from '../state/records.ts';
import { ClusterView } from './cluster-view.ts';
import { Heartbeats } from './heartbeats.ts';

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
    ...{ id, name: `node${id}`, address: `node${id}:1`, httpAddress: '', version: '', labels: {} },
    ...{ isProphetMember: false, nonce: EMPTY, incarnation: 1, state: 'serving' },
  };
}

function settingOf(...ids: readonly number[]) {
  const shards = new Map(ids.map((id) => [id, shardOf(id)]));
  const stores = new Map([1, 2, 3].map((id) => [id, storeOf(id)]));
  const state = {
    cluster: FIRST_CLUSTER,
    stores,
    shards,
    members: new Map(),
    clusterVersion: 1,
    membership: undefined,
    policy: EMPTY_POLICY,
  };
  const heartbeats = new Heartbeats({ startedAt: 0, shards, config: CONFIG });
  return { shards, heartbeats, view: new ClusterView({ state }, heartbeats) };
}

test('as long as nothing changes, all shards are the same objects, whoever repeats them', () => {
  const { heartbeats, view } = settingOf(1, 2);
  heartbeats.takeReport(1, reportOf(shardOf(1)));
  const { shards } = view.at(0);
  heartbeats.takeReport(1, reportOf(shardOf(1)));
  assert.equal(view.at(1).shards, shards);
});

test('what was reported anew is seen, and all others stay as they are', () => {
  const { heartbeats, view } = settingOf(1, 2);
  heartbeats.takeReport(1, reportOf(shardOf(1)));
  const before = view.at(0).shards;
  const health = [{ replicaId: 12, downSeconds: 3, isPending: false }];
  for (const changes of [{ sizeBytes: 2 }, { health }, { shard: shardOf(1, 2) }]) {
    const { shards } = view.at(0);
    heartbeats.takeReport(1, reportOf(shardOf(1), changes));
    const after = view.at(0).shards;
    assert.notEqual(after.get(1), shards.get(1));
    assert.equal(after.get(2), before.get(2));
  }
  assert.equal(before.get(1)?.sizeBytes, 1, 'An earlier view stays as it was');
});

test('shards come and go in the order of their ids', () => {
  const { shards, heartbeats, view } = settingOf(2, 5);
  heartbeats.takeReport(1, reportOf(shardOf(3)));
  shards.set(1, shardOf(1));
  assert.deepEqual([...view.at(0).shards.keys()], [1, 2, 3, 5]);
  shards.delete(2);
  assert.deepEqual([...view.at(0).shards.keys()], [1, 3, 5]);
});

test('a silent store leads nothing', () => {
  const { heartbeats, view } = settingOf(1);
  heartbeats.takeReport(1, reportOf(shardOf(1)));
  assert.equal(view.at(9_999).shards.get(1)?.leader?.storeId, 1);
  assert.equal(view.at(10_000).shards.get(1)?.leader, undefined);
  heartbeats.noteStore(1, 10_000);
  assert.equal(view.at(10_000).shards.get(1)?.leader?.storeId, 1);
});
