import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import type { LocalShard } from '../../core/store/local-store.ts';
import { ShardReports } from './shard-reports.ts';

function shardWith(downMs: number): LocalShard {
  const replica = { replicaId: 11, storeId: 1, role: 'voter' } as const;
  const epoch = { generation: 1, confVersion: 1 };
  return {
    meta: { id: 1, start: EMPTY, end: EMPTY, epoch, replicas: [replica] },
    isLeader: true,
    term: 1,
    replicaId: 11,
    leaderReplicaId: 11,
    leaderlessMs: 0,
    sizeBytes: 0,
    keys: 0,
    health: [{ replicaId: 12, downMs, isPending: false }],
  };
}

test('a recovered member is reported, even if the report of its failure was not acknowledged', () => {
  const reports = new ShardReports({ completeEveryMs: 10_000 });
  reports.taken(reports.next([shardWith(0)], 0), 0);
  assert.equal(reports.next([shardWith(0)], 1_000).reports.length, 0);
  // Prophet took this one, but its answer was lost.
  assert.equal(reports.next([shardWith(500)], 2_000).reports.length, 1);
  assert.equal(reports.next([shardWith(0)], 3_000).reports.length, 1);
});
