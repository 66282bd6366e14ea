// One cluster with TLS and scheduled backups serves native clients and two hosted control planes
// for hours of random faults. docs/internals/endurance.md describes the run and its plots.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { SHARD_BORDERS } from '../../../src/cli/verify/run-id.ts';
import { NODE_EXIT_CODES } from '../../../src/lib/kernel/cluster/node-exit-codes.ts';
import { WORKLOAD_NAMES } from '../../../src/lib/verify/invariants/workload-names.ts';
import type { Seaweed } from '../../cli/backup/seaweed.ts';
import { findProgram } from '../../harness/programs.ts';
import { pause } from '../../harness/until.ts';
import {
  applyExample,
  createSecrets,
  locationOf,
  SKIP_WITHOUT_S3,
  startS3,
  untilStatus,
} from '../backups.ts';
import { installChart } from '../chart.ts';
import { shareCpuByRequests } from '../cpu-shares.ts';
import { unplannedExits } from '../crashes.ts';
import {
  allPods,
  applyDatabase,
  createDatabase,
  deleteDatabase,
  mkv,
  NAME,
  NAMESPACE,
  untilWhole,
} from '../database.ts';
import {
  CERTIFICATE_SECONDS,
  type InjectedFault,
  injectAndRecover,
  planRound,
} from '../endurance/faults.ts';
import {
  findEmptyQueries,
  findRetainedBuffers,
  readFirings,
} from '../endurance/monitoring-checks.ts';
import { Plots } from '../endurance/plots.ts';
import { startPrometheusPod } from '../endurance/prometheus.ts';
import { HostedControlPlane } from '../hosted-control-plane.ts';
import { applyKeyspace } from '../keyspaces.ts';
import { kubectl } from '../kubernetes.ts';
import { finishLoad, startLoad, withEvidence } from '../load.ts';
import { operatorPods } from '../operator-pods.ts';
import { say, step } from '../progress.ts';
import { readSession } from '../session.ts';
import { definePodMonitors } from '../tls-checks.ts';

const KEYSPACES = ['red', 'blue'];
/** Shards split and merge several times in each round. */
const CONFIG = { 'shard-capacity': '4MiB', 'merge-after': '1m' };
/** On two cores, a backup or an API server with an equal request stalls a node for seconds. */
const CPU = '400m';
/** With its default request, starting nodes can starve the operator until it loses its Lease. */
const OPERATOR_CPU = '200m';
/** Longer than a restart, as in production. Otherwise a rollout moves all replicas of each pod. */
const FAILOVER = { downAfter: '60s', replaceAfter: '120s' };
/** Restarts hide leaks, so this last part of a run has no faults. */
const CALM_SHARE = 1 / 6;
const SAMPLE_MS = 30_000;
const WAIT_MS = 300_000;
/** Covers a running backup, the schedule's interval, and the next backup. */
const NEXT_BACKUP_MS = 600_000;
/** A fault may fail a backup, but not several in a row. */
const BACKUP_AGE_MS_MAX = 900_000;

const prometheus = findProgram('prometheus');
const skip = SKIP_WITHOUT_S3 || prometheus.skip;

test('a cluster survives hours of faults', { skip }, async (context) => {
  await using undo = new AsyncDisposableStack();
  const s3 = undo.adopt(await startS3(), (server) => server.close());
  await withEvidence(context, async () => {
    const planes = await step('Starting the cluster and its tenants', () => setUp(s3, undo));
    const plots = new Plots();
    say(`The plots are in ${plots.file}`);
    const faults = await runRounds(context, plots);

    const check = (name: string, act: (context: TestContext) => Promise<unknown>): Promise<void> =>
      context.test(name, (inner) => withEvidence(inner, () => act(inner)));
    for (const plane of planes) {
      await check(`the control plane on ${plane.keyspace} has lost nothing`, (inner) =>
        plane.finishLoad(inner),
      );
    }
    await check('a fault explains every alert', async (inner) => {
      const firings = await readFirings(plots.start, faults);
      for (const { alert, cause } of firings) inner.diagnostic(`${alert}: ${cause}`);
      assert.deepEqual(
        firings.filter(({ cause }) => cause === undefined),
        [],
      );
    });
    await check('every panel and plot has returned data', async () => {
      assert.deepEqual(await findEmptyQueries(plots.start), []);
    });
    await check('no node retains buffers without a reason', async () => {
      assert.deepEqual(await findRetainedBuffers(plots.start), []);
    });
    await check('the last backup restores', () => restoreLastBackup(s3));
    await deleteDatabase();
  });
});

async function setUp(
  s3: Seaweed,
  undo: AsyncDisposableStack,
): Promise<readonly HostedControlPlane[]> {
  await installChart(readSession().image, { set: [`resources.requests.cpu=${OPERATOR_CPU}`] });
  await definePodMonitors(undo);
  await createDatabase({
    tls: { certificateDuration: `${CERTIFICATE_SECONDS}s` },
    config: CONFIG,
    cpu: CPU,
    failover: FAILOVER,
  });
  for (const name of KEYSPACES) {
    await applyKeyspace(name, NAMESPACE, { quota: '512Mi', retention: '0s' });
  }
  await startPrometheusPod(prometheus, undo);
  await createSecrets(NAMESPACE);
  await applyExample('schedule', NAMESPACE, {
    destination: locationOf(s3),
    schedule: '*/3 * * * *',
    keep: 3,
  });
  await kubectl(
    'wait',
    'mkvkeyspace',
    '--all',
    '-n',
    NAMESPACE,
    '--for=condition=Ready',
    `--timeout=${WAIT_MS}ms`,
  );
  const planes = await Promise.all(KEYSPACES.map(HostedControlPlane.start));
  for (const plane of planes) await plane.startLoad({ paceMs: 1_000 });
  return planes;
}

async function runRounds(context: TestContext, plots: Plots): Promise<readonly InjectedFault[]> {
  const { enduranceMs } = readSession();
  const faults: InjectedFault[] = [];
  const observe = async (): Promise<void> => {
    await plots.update(faults);
    await assertNoCrash(faults);
    const { lastBackup } = await untilStatus(NAMESPACE, 'backups/nightly', () => true);
    const backedUpAt =
      lastBackup === undefined ? plots.start * 1_000 : Date.parse(lastBackup.completedAt);
    assert.ok(Date.now() - backedUpAt < BACKUP_AGE_MS_MAX, 'The scheduled backups keep failing');
  };
  const calmAt = Date.now() + enduranceMs * (1 - CALM_SHARE);
  while (Date.now() < calmAt) {
    await underNativeLoad(context, async () => {
      for (const fault of await planRound()) {
        await shareCpuByRequests();
        faults.push(await injectAndRecover(fault));
        await observe();
        if (Date.now() >= calmAt) return;
      }
    });
  }
  say(`Injected ${faults.length} faults. The load continues without faults`);
  await shareCpuByRequests();
  const endAt = Date.now() + enduranceMs * CALM_SHARE;
  await underNativeLoad(context, async () => {
    do await pause(SAMPLE_MS).then(observe);
    while (Date.now() < endAt);
  });
  return faults;
}

/** Deletes the checked keys of the previous round first, so that the native data does not grow. */
async function underNativeLoad(context: TestContext, act: () => Promise<void>): Promise<void> {
  await mkv('delete', '--prefix=marker/', '--timeout=60s');
  // A watched shard merges only after an hour, so the first border separates the markers.
  for (const border of ['mkv-verify/', ...SHARD_BORDERS])
    await mkv('shards', 'split', border, '--timeout=60s');
  const load = await startLoad('https', {
    verifyOptions: ['--clients=2', ...WORKLOAD_NAMES.map((name) => `--workload=${name}`)],
  });
  await act();
  await step('Checking the native load', () => finishLoad(load, { context }));
}

async function assertNoCrash(faults: readonly InjectedFault[]): Promise<void> {
  const pods = [...(await allPods()), ...(await operatorPods())];
  for (const { pod, exitCode } of unplannedExits(pods)) {
    // A Prophet member that has lost its volume exits until it is replaced.
    const isWiped = faults.some(({ wiped }) => wiped === pod);
    assert.ok(
      isWiped && exitCode === NODE_EXIT_CODES.forgottenMember,
      `${pod} has exited with ${exitCode}`,
    );
  }
}

/** The load has ended, so the next scheduled backup must contain everything that it wrote. */
async function restoreLastBackup(s3: Seaweed): Promise<void> {
  const since = Date.now();
  const before = await readDigests();
  await untilStatus(
    NAMESPACE,
    'backups/nightly',
    ({ lastBackup }) => Date.parse(lastBackup?.takenAt ?? '') > since,
    NEXT_BACKUP_MS,
  );
  await deleteDatabase();
  await applyDatabase({
    prophetPods: 1,
    dataPods: 3,
    config: CONFIG,
    cpu: CPU,
    failover: FAILOVER,
    awaitRestore: true,
  });
  await createSecrets(NAMESPACE);
  await applyExample('restore', NAMESPACE, { source: locationOf(s3) });
  await untilStatus(NAMESPACE, `restores/${NAME}`, ({ restored }) => restored);
  await untilWhole(WAIT_MS);
  assert.deepEqual(await readDigests(), before);
}

/** Hashes in the pod, because `kubectl exec` may truncate a long output. Fails without a key. */
async function readDigests(): Promise<readonly string[]> {
  const objects = KEYSPACES.flatMap((name) =>
    ['configmaps', 'secrets'].map(
      (plural) => `--keyspace=${name} --prefix=/registry/${plural}/default/`,
    ),
  );
  const digests: string[] = [];
  for (const selection of ['--prefix=marker/', ...objects]) {
    const script = `set -o pipefail; mkv export --timeout=60s ${selection} | grep '^{"key"' | sha256sum`;
    digests.push(
      await kubectl('exec', '-n', NAMESPACE, `${NAME}-prophet-0`, '--', 'sh', '-c', script),
    );
  }
  return digests;
}
