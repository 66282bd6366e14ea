// Runs etcd's robustness validation in rounds. Each has a new keyspace, traffic and faults.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { after, type TestContext, test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { describeFault } from '../../chaos/faults/fault.ts';
import { drawRound, type PlannedFault } from '../../chaos/faults/plan.ts';
import {
  keepRunDirectory,
  makeRunDirectory,
  removeRunDirectory,
} from '../../chaos/run-directory.ts';
import { startCommand } from '../../harness/started-processes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { GO_MODULE, go } from './go-tests.ts';
import { type FaultyCluster, NODES, prepareCluster } from './robustness/faulty-cluster.ts';

interface Round {
  readonly traffic: string;
  readonly faults: readonly PlannedFault[];
}

const { ETCD_MINUTES: minutes = '30', ETCD_SEED: seed = '1' } = process.env;
assert.ok(Number(minutes) > 0, `ETCD_MINUTES must be a positive number, but is ${minutes}`);
const TRAFFICS = ['EtcdPutDeleteLease', 'Kubernetes', 'EtcdPut', 'KubernetesCreateDelete'];
const KINDS = ['kill', 'pause', 'partition'] as const;
const TRAFFIC_START_MS = 300_000;

const buildDirectory = await makeDirectory();
after(() => removeDirectory(buildDirectory));
const program = join(buildDirectory, 'round');
await go(
  'test',
  '-C',
  GO_MODULE,
  '-c',
  '-vet=off',
  '-ldflags=-s -w',
  '-o',
  program,
  './robustness',
);

test('the validation detects a planted watch bug', async (t) => {
  await withCluster(t, { hasWatchBug: true }, async (cluster) => {
    const round = runRound(cluster, { traffic: 'EtcdPut', faults: [] });
    await assert.rejects(round, /watch: Failure: broke (?:Resumable|Reliable)/);
  });
});

test(`keyspaces pass etcd's robustness validation for ${minutes} minutes`, async (t) => {
  const random = new SeededRandom(Number(seed));
  await withCluster(t, { hasWatchBug: false }, async (cluster) => {
    const endMs = performance.now() + Number(minutes) * 60_000;
    for (let number = 0; performance.now() < endMs; number += 1) {
      const traffic = must(TRAFFICS[number % TRAFFICS.length], 'The index is in range');
      const faults = drawRound({ random, nodes: NODES, fillable: [], wipeable: [] }, KINDS, 0);
      const name = `${traffic}: ${faults.map(({ fault }) => describeFault(fault)).join(', ')}`;
      const round = runRound(cluster, { traffic, faults });
      await t.test(name, async (subtest) => subtest.diagnostic(await round));
      // A failed round ends the test, and its files are kept.
      await round;
    }
  });
});

/** Keeps the data, the logs and the history if `use` fails. */
async function withCluster(
  t: TestContext,
  { hasWatchBug }: { readonly hasWatchBug: boolean },
  use: (cluster: FaultyCluster) => Promise<void>,
): Promise<void> {
  const directory = await makeRunDirectory();
  const random = new SeededRandom(Number(seed));
  const cluster = await prepareCluster({ directory, random, hasWatchBug });
  try {
    await cluster.start();
    await use(cluster);
    assert.deepEqual(await cluster.findProblems(), []);
  } catch (error) {
    t.diagnostic([`The files are in ${directory}`, ...(await cluster.findProblems())].join('\n'));
    await cluster.close();
    await keepRunDirectory(directory);
    throw error;
  }
  await cluster.close();
  await removeRunDirectory(directory);
}

/** Returns the summary of a valid round. */
async function runRound(cluster: FaultyCluster, { traffic, faults }: Round): Promise<string> {
  const { urls, directory, commandsDirectory } = cluster;
  const report = join(directory, 'history');
  const flags = [`-traffic=${traffic}`, `-commands=${commandsDirectory}`, `-report=${report}`];
  const round = startCommand([program, '-test.timeout=20m', ...flags], {
    environment: { MATRIXKV_ENDPOINTS: urls.join(',') },
    outputFile: join(directory, 'rounds.log'),
  });
  try {
    await until({ what: 'the traffic', withinMs: TRAFFIC_START_MS }, () =>
      !round.isRunning() || round.output().includes('Ready for faults') ? '' : 'its first writes',
    );
    await cluster.inject(faults);
    round.signal('SIGUSR1');
    assert.ok((await round.ended).code === 0, round.output());
    return must(/^Validated .*/m.exec(round.output())?.[0], 'A round prints its summary');
  } finally {
    round.signal('SIGKILL');
  }
}
