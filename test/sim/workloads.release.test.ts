// Each workload of the simulator passes random runs, and produces the events that it is meant to
// check. In the gate, the targeted scenarios of the planted bugs run these workloads.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { runCluster, runManualSplits } from './cluster-run.ts';
import type { Additions } from './faults/reduction.ts';
import { READ_KINDS } from './reads/read-clients.ts';

const FROM = 1;
const SPLIT_SEEDS = 10;
/** Fewer runs may lack an event that their tests require. */
const AUTH_SEEDS = 10;
const BACKUP_SEEDS = 5;
const RESTORE_SEEDS = 5;
const WATCH_SEEDS = 8;
const READ_SEEDS = 4;
const KEYSPACE_SEEDS = 4;

/** Runs seeds, and returns the kinds of events that they counted. */
async function eventsOf(additions: Additions, seeds: number): Promise<ReadonlySet<string>> {
  const seen = new Set<string>();
  for (let seed = FROM; seed < FROM + seeds; seed += 1) {
    const { faults } = await runCluster(seed, additions);
    for (const event of Object.keys(faults)) seen.add(event);
  }
  return seen;
}

describe('a simulated cluster of real nodes', () => {
  test('is linearizable and recovers while an administrator splits shards', async () => {
    for (let seed = FROM; seed < FROM + SPLIT_SEEDS; seed += 1) await runManualSplits(seed);
  });

  test('enforces permissions and revocations, and rejects a peer of another cluster', async () => {
    const seen = await eventsOf({ auth: true }, AUTH_SEEDS);
    assert.ok(seen.has('served with a token'));
    assert.ok(seen.has('denied outside the prefix'));
    assert.ok(seen.has('denied after a revocation'));
    assert.ok(seen.has('foreign peer rejected'));
  });

  test('creates backups that are the state of one instant', async () => {
    const seen = await eventsOf({ backups: true }, BACKUP_SEEDS);
    assert.ok(seen.has('backup of several shards'));
    assert.ok(seen.has('backup that skipped a shard'));
    assert.ok(seen.has('backup killed'));
  });

  test('serves only the complete backup after a restore, with new versions', async () => {
    const seen = await eventsOf({ restores: true }, RESTORE_SEEDS);
    assert.ok(seen.has('restore: resumed'));
    assert.ok(seen.has('late call of a command'));
  });

  test('reports each change to watchers, and ends TTLs and leases, but never early', async () => {
    const seen = await eventsOf({ watches: true }, WATCH_SEEDS);
    assert.ok(seen.has('watch saw a delete'));
    assert.ok(seen.has('put with a TTL'));
    assert.ok(seen.has('lease revoked'));
    assert.ok(seen.has('lock acquired'));
    assert.ok(seen.has('watch saw an expiry'));
    assert.ok(seen.has('put that keeps a TTL'));
    assert.ok(seen.has('put that keeps a lease'));
    assert.ok(seen.has('touch'));
  });

  test('reads several keys at one point in time, while shards split and merge', async () => {
    const seen = await eventsOf({ reads: true, merges: true }, READ_SEEDS);
    for (const kind of READ_KINDS) assert.ok(seen.has(`atomic ${kind}`), kind);
  });

  test('serves the etcd API linearizably, while keyspaces are created and deleted', async () => {
    const seen = await eventsOf({ keyspaces: true }, KEYSPACE_SEEDS);
    assert.ok(seen.has('keyspace created during the faults'));
    assert.ok(seen.has('keyspace deleted'));
    assert.ok(seen.has('keyspace watch progress'));
  });

  test('repeats a backup and a restore exactly with the same seed', async () => {
    // Such a run includes the backups of the first cluster.
    const first = await runCluster(FROM, { restores: true });
    assert.deepEqual(await runCluster(FROM, { restores: true }), first);
  });
});
