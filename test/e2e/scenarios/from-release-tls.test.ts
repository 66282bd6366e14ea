// An installation of the last release, with TLS, a hosted control plane and its backup, follows
// the changelog's upgrade steps. from-release.test.ts covers a cluster without TLS.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  applyExample,
  createBackupVolume,
  createSecrets,
  restoreKeyspace,
  untilReason,
  untilVerified,
  VOLUME,
} from '../backups.ts';
import { installChart } from '../chart.ts';
import {
  allPods,
  changeCluster,
  deleteDatabase,
  mkv,
  NAMESPACE,
  untilTrue,
  untilWhole,
} from '../database.ts';
import { HostedControlPlane } from '../hosted-control-plane.ts';
import { applyKeyspace, untilKeyspaceReady } from '../keyspaces.ts';
import { kubectl, readSecret } from '../kubernetes.ts';
import { withEvidence } from '../load.ts';
import { installRelease, needsHistory, upgradeOperator } from '../previous-release.ts';
import { incarnationsOf, rollOut } from '../rollout.ts';
import { needsMachines, readSession } from '../session.ts';

const WAIT_MS = 240_000;

test('a protected cluster with a tenant is upgraded from the last release', {
  ...needsMachines(),
  ...(await needsHistory()),
}, async (context) => {
  const { image } = readSession();
  // The scenarios that follow need the current operator, even after a failure.
  context.after(() => installChart(image));
  await withEvidence(context, async () => {
    await installRelease({ prophetPods: 3, dataPods: 3, tls: {} });
    await applyKeyspace('tenant');
    await untilKeyspaceReady('tenant');
    const tenant = await HostedControlPlane.start('tenant');
    const at = await backUpMarker();
    await restoreKeyspace('copy', { source: VOLUME, at, replace: undefined, as: 'copy' });
    const source = { persistentVolumeClaim: { claimName: 'missing' } };
    await applyExample('restore-keyspace', NAMESPACE, { source, at }, 'waiting');
    await mkv('set', 'marker', 'new', '--keyspace=tenant');
    await tenant.startLoad({ paceMs: 200 });
    await tenant.untilScaled();
    const pods = incarnationsOf(await allPods());
    const secret = await readSecret('tenant-etcd', NAMESPACE);

    await upgradeOperator(image);
    await untilReason(NAMESPACE, 'keyspaces/tenant', { Protected: 'AuthenticationRequired' });
    await untilWhole(WAIT_MS);
    assert.deepEqual(incarnationsOf(await allPods()), pods);
    await untilReason(NAMESPACE, 'restores/waiting', { Expiring: 'NoPodRuns' });
    await kubectl('delete', 'mkvrestore', 'waiting', '-n', NAMESPACE);

    const { repository, version } = image;
    context.diagnostic(await rollOut(() => changeCluster({ version, image: { repository } })));
    await untilWhole(WAIT_MS);
    await tenant.untilScaled();
    await tenant.finishLoad(context);
    assert.deepEqual(await readSecret('tenant-etcd', NAMESPACE), secret);
    assert.equal(await readMarker('tenant'), 'new');

    await applyKeyspace('copy');
    await untilReason(NAMESPACE, 'keyspaces/copy', { Ready: 'KeyspaceRetained' });
    await applyKeyspace('copy', NAMESPACE, { adoptExisting: true });
    await untilKeyspaceReady('copy');
    assert.equal(await readMarker('copy'), 'old');

    // The backup continues by itself, and what the last release saved can still be restored.
    await untilReason(NAMESPACE, 'keyspaces/tenant', { BackedUp: 'ContinuousBackup' });
    await untilVerified(NAMESPACE, 'tenant');
    await tenant.stopControllers();
    await restoreKeyspace('back', { source: VOLUME, at });
    assert.equal(await readMarker('tenant'), 'old');

    await kubectl('delete', 'mkvkeyspace', '--all', '-n', NAMESPACE, '--timeout=60s');
    await deleteDatabase();
  });
});

/** Returns a time that the backup covers, at which the key `marker` is `old`. */
async function backUpMarker(): Promise<string> {
  await mkv('set', 'marker', 'old', '--keyspace=tenant');
  await createSecrets(NAMESPACE);
  await createBackupVolume();
  await applyExample('continuous', NAMESPACE, { destination: VOLUME });
  await untilReason(NAMESPACE, 'backups/tenant', { Ready: 'Following' });
  // The last release does not report what it covers.
  const follower = ['exec', 'deployment/tenant-backup', '-n', NAMESPACE, '--'];
  const restore = ['mkv', 'restore', '/mnt/backups', '--key-file=/mnt/encryption/key', '--dry-run'];
  let at = '';
  await untilTrue('the backup covers a moment', {
    withinMs: WAIT_MS,
    problem: async () => {
      at = new Date(Date.now() - 10_000).toISOString();
      await kubectl(...follower, ...restore, '--keyspace=tenant', '--replace', `--at=${at}`);
      return '';
    },
  });
  return at;
}

async function readMarker(keyspace: string): Promise<string> {
  return (await mkv('get', 'marker', `--keyspace=${keyspace}`)).trim();
}
