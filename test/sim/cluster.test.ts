// A smoke test of the simulator with real nodes. cluster.sim.test.ts runs more seeds.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCluster } from './cluster-run.ts';

test('a simulated cluster is linearizable under faults, and a seed reproduces its run', async () => {
  const report = await runCluster(1);
  assert.ok(report.succeeded > 0, `No operation succeeded: ${JSON.stringify(report)}`);
  assert.deepEqual(await runCluster(1), report);
});
