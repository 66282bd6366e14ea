// The real node in simulated clusters: crashes that lose unsynced writes, partitions, message loss
// and reordering, stalled disks and processes, splits, snapshots, moves; every key linearizable,
// all disks alike in the end. SIM_SEEDS and SIM_FROM widen the search; `npm run sim -- --seed N`
// tells the story of one seed.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { runCluster, runManualSplits } from './cluster-run.ts';
import type { Additions } from './faults/reduction.ts';

const SEEDS = Number(process.env['SIM_SEEDS'] ?? 10);
const FROM = Number(process.env['SIM_FROM'] ?? 1);
/** A failing seed is easier to find among few. */
const SEEDS_PER_TEST = 10;
/** Independent of SIM_SEEDS, because fewer runs may lack an event that their tests require. */
const AUTH_SEEDS = 10;
const BACKUP_SEEDS = 5;
const RESTORE_SEEDS = 5;
const WATCH_SEEDS = 3;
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
  for (let first = FROM; first < FROM + SEEDS; first += SEEDS_PER_TEST) {
    const last = Math.min(first + SEEDS_PER_TEST, FROM + SEEDS) - 1;
    test(`is linearizable and recovers with the seeds ${first} to ${last}`, async () => {
      for (let seed = first; seed <= last; seed += 1) {
        const report = await runCluster(seed);
        assert.ok(report.succeeded > 0, `Nothing was ever served: ${JSON.stringify(report)}`);
      }
    });
  }

  test('is linearizable and recovers while an administrator splits shards', async () => {
    for (let seed = FROM; seed < FROM + SEEDS_PER_TEST; seed += 1) await runManualSplits(seed);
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

  test('repeats a run with the same seed, and differs with another', async () => {
    const digests = new Set<string>();
    for (const seed of [FROM, FROM + 1, FROM + 2]) {
      const first = await runCluster(seed);
      assert.deepEqual(await runCluster(seed), first);
      digests.add(first.digest);
    }
    assert.equal(digests.size, 3);
  });
});
