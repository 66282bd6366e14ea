// A hosted Kubernetes moves to another cluster under load, as in
// docs/operate/kubernetes-keyspaces.md.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  applyExample,
  createBackupVolume,
  createSecrets,
  untilReason,
  VOLUME,
} from '../backups.ts';
import {
  applyDatabase,
  createDatabase,
  deleteDatabase,
  mkv,
  NAME,
  NAMESPACE,
} from '../database.ts';
import { HostedControlPlane } from '../hosted-control-plane.ts';
import { applyKeyspace, untilKeyspaceReady } from '../keyspaces.ts';
import { kubectl } from '../kubernetes.ts';
import { seconds, withEvidence } from '../load.ts';

const TARGET = 'next';
const SIZE = { prophetPods: 1, dataPods: 3 };
const TENANT = ['mkvkeyspace', 'tenant', '-n', NAMESPACE];
const OUTAGE_MS_MAX = 15_000;

test('a hosted Kubernetes moves to another cluster, whose backup covers it', (context) =>
  withEvidence(context, async () => {
    await createDatabase(SIZE);
    await applyDatabase({ ...SIZE, name: TARGET });
    await kubectl('wait', 'mkv', TARGET, '-n', NAMESPACE, '--for=condition=Ready', '--timeout=5m');
    await applyKeyspace('tenant');
    await untilKeyspaceReady('tenant');
    await createSecrets(NAMESPACE);
    await createBackupVolume();
    await backUp(NAME);
    const hosted = await HostedControlPlane.startApiServer({
      keyspace: 'tenant',
      namespace: NAMESPACE,
    });
    await untilReason(NAMESPACE, 'keyspaces/tenant', { BackedUp: 'ContinuousBackup' });

    const patch = JSON.stringify({ spec: { cluster: TARGET, clientAuthority: true } });
    await kubectl('patch', ...TENANT, '--type=merge', `--patch=${patch}`);
    await untilReason(NAMESPACE, 'keyspaces/tenant', { Moving: 'MoveRejected' });
    await backUp(TARGET);
    await untilReason(NAMESPACE, 'keyspaces/tenant', { Moving: 'WaitingForClients' });
    await hosted.restartApiServer();
    await hosted.startControllers();
    await hosted.startLoad({ paceMs: 200, mayRelist: true });
    await hosted.untilScaled();

    await kubectl('annotate', ...TENANT, `matrixkv.io/switch-to=${TARGET}`);
    await kubectl('wait', ...TENANT, `--for=jsonpath={.status.cluster}=${TARGET}`, '--timeout=5m');
    await hosted.untilScaled();
    const { longestOutageMs } = await hosted.finishLoad(context);
    assert.ok(longestOutageMs <= OUTAGE_MS_MAX, `Writes failed for ${seconds(longestOutageMs)}`);
    assert.doesNotMatch(await mkv('keyspace', 'list'), /tenant/);
    await untilReason(NAMESPACE, 'keyspaces/tenant', {
      Ready: 'Available',
      BackedUp: 'ContinuousBackup',
    });
    context.diagnostic(await kubectl('get', ...TENANT, '-o=wide'));

    await kubectl('delete', ...TENANT, '--timeout=60s');
    await deleteDatabase();
  }));

/** Follows all keyspaces of the cluster. */
function backUp(cluster: string): Promise<void> {
  const destination = { persistentVolumeClaim: { ...VOLUME.persistentVolumeClaim, path: cluster } };
  const spec = { cluster, keyspace: undefined, destination };
  return applyExample('continuous', NAMESPACE, spec, cluster);
}
