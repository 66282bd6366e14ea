// One of two hosted control planes returns to the moment before a namespace was deleted, as in
// docs/operate/kubernetes-backup.md. The other one is under load meanwhile.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { Seaweed } from '../../cli/backup/seaweed.ts';
import { countEtcdKeys } from '../../harness/outside-clients.ts';
import {
  applyExample,
  createBackupVolume,
  createSecrets,
  locationOf,
  restoreKeyspace,
  SKIP_WITHOUT_S3,
  savedMoment,
  startS3,
  untilReason,
  untilStatus,
  untilVerified,
  VOLUME,
} from '../backups.ts';
import {
  changeCluster,
  createDatabase,
  deleteDatabase,
  mkv,
  NAME,
  NAMESPACE,
  untilTrue,
} from '../database.ts';
import { HostedControlPlane, untilControllersWork } from '../hosted-control-plane.ts';
import { applyKeyspace, untilKeyspaceReady } from '../keyspaces.ts';
import { apply, kubectl, podsOf, readSecret, readText } from '../kubernetes.ts';
import { seconds, withEvidence } from '../load.ts';
import { forward } from '../port-forward.ts';
import { readEtcdCredentials } from '../tls-checks.ts';

const KEYSPACES = ['tenant', 'neighbor'];
const TEAM = 'team-a';
const WAIT_MS = 240_000;

test('one resource brings a deleted namespace back, and the neighbor sees no error', {
  skip: SKIP_WITHOUT_S3,
}, async (context) => {
  const s3 = await startS3();
  context.after(() => s3.close());
  await withEvidence(context, async () => {
    await createDatabase({ prophetPods: 1, dataPods: 3 });
    await createKeyspaces();
    await createSecrets(NAMESPACE);
    await applyExample('continuous', NAMESPACE, { destination: locationOf(s3) });
    const [tenant, neighbor] = await Promise.all([
      HostedControlPlane.start('tenant'),
      HostedControlPlane.start('neighbor'),
    ]);
    await untilFollowing();
    await untilReason(NAMESPACE, 'keyspaces/tenant', { BackedUp: 'ContinuousBackup' });
    await untilReason(NAMESPACE, 'keyspaces/neighbor', { BackedUp: 'NoBackup' });
    await untilVerified(NAMESPACE, 'tenant');
    await neighbor.startLoad({ paceMs: 200 });
    await neighbor.untilScaled();
    const secret = await readSecret('tenant-etcd', NAMESPACE);

    await untilCompactorHasRun();
    await fillShop(tenant);
    const objects = await readShop(tenant);
    const spec = { source: locationOf(s3), at: await savedMoment('tenant') };
    await tenant.kubectl('delete', 'namespace', 'shop', '--timeout=120s');
    assert.deepEqual(await readShop(tenant), []);

    const start = performance.now();
    assert.equal(await restoreKeyspace('first', spec), 'Restored');
    // The garbage collector remembers deleted owners, so it may delete their dependents once more.
    await untilShopHas(
      tenant,
      objects.filter((line) => !/^(ReplicaSet|Pod) /.test(line)),
    );
    context.diagnostic(`the objects are back after ${seconds(performance.now() - start)}`);
    await untilControllersWork(tenant, 'later');

    // A GitOps tool may delete the resource and create it again.
    await kubectl('delete', 'mkvrestore', 'first', '-n', NAMESPACE);
    assert.equal(await restoreKeyspace('first', spec), 'RestoredEarlier');
    await tenant.kubectl('get', 'namespace', 'later');

    await tenant.stopControllers();
    assert.equal(await restoreKeyspace('second', spec), 'Restored');
    await tenant.startControllers();
    await untilControllersWork(tenant, 'later');
    await untilShopHas(tenant, objects);

    assert.deepEqual(await readSecret('tenant-etcd', NAMESPACE), secret);
    assert.equal(await tenant.restartsOf('kube-apiserver'), 0);
    const { failures, lastFailure } = await neighbor.finishLoad(context);
    assert.equal(failures, 0, lastFailure);
    await backUpTenants(s3);
    await kubectl('delete', 'mkvkeyspace', ...KEYSPACES, '-n', NAMESPACE, '--timeout=60s');
    await deleteDatabase();
  });
});

async function createKeyspaces(): Promise<void> {
  for (const name of KEYSPACES) await applyKeyspace(name);
  for (const name of KEYSPACES) await untilKeyspaceReady(name);
}

/** Three backups of a keyspace in another namespace: to S3, without its Secret, and to a volume. */
async function backUpTenants(s3: Seaweed): Promise<void> {
  await apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: TEAM } });
  await changeCluster({ allowedNamespaces: [{ name: TEAM }] });
  await applyKeyspace('tenant', TEAM);
  await untilKeyspaceReady('tenant', TEAM);
  const team = ['--keyspace', '6ns-team-a-tenant'];
  await mkv('set', 'key', 'saved', ...team);
  await createBackupVolume();
  const encryptionKey = { secretName: 'backup-key' };
  await applyExample('tenant', NAMESPACE, { destination: locationOf(s3, 'broken') }, 'broken');
  await applyExample('tenant', NAMESPACE, { destination: locationOf(s3, TEAM), encryptionKey });
  await applyExample('tenant', NAMESPACE, { destination: VOLUME, encryptionKey }, 'volume');
  await untilReason(NAMESPACE, 'backups/broken', { Ready: 'BackupFailed' });
  for (const name of [TEAM, 'volume']) await untilVerified(NAMESPACE, name);
  await untilReason(TEAM, 'keyspaces/tenant', { BackedUp: 'ContinuousBackup' });
  const pools = await kubectl(
    'get',
    'deployments',
    '-n',
    NAMESPACE,
    '-o=name',
    '-l',
    'app.kubernetes.io/component=backup-pool',
  );
  assert.equal(pools.trim().split('\n').length, 2);

  const { restorable } = await untilStatus(NAMESPACE, 'backups/volume', (one) => one.restorable);
  await mkv('set', 'key', 'lost', ...team);
  const spec = { keyspace: `${TEAM}/tenant`, source: VOLUME, at: restorable?.until };
  assert.equal(await restoreKeyspace('team', spec), 'Restored');
  assert.match(await mkv('get', 'key', ...team), /^saved/);
  await kubectl('delete', 'mkvbackup', 'broken', TEAM, 'volume', '-n', NAMESPACE);
  await untilReason(TEAM, 'keyspaces/tenant', { BackedUp: 'NoBackup' });
  await kubectl('delete', 'namespace', TEAM, '--timeout=120s');
}

async function untilFollowing(): Promise<void> {
  await untilReason(NAMESPACE, 'backups/tenant', { Ready: 'Following' });
  const [pod] = await podsOf(NAMESPACE, 'app.kubernetes.io/component=backup');
  const path = `/api/v1/namespaces/${NAMESPACE}/pods/${pod?.metadata.name}:9090/proxy/metrics`;
  await untilTrue('the pod reports its lag', {
    withinMs: WAIT_MS,
    problem: async () => {
      const metrics = await readText(path);
      return metrics.includes('lag_seconds{keyspace="tenant"}') ? '' : metrics;
    },
  });
}

/** A kube-apiserver panics if a restore removes this key (kubernetes/kubernetes#139252). */
async function untilCompactorHasRun(): Promise<void> {
  const { ca, cert, key } = await readEtcdCredentials('tenant');
  const client = { name: `tenant-etcd.${NAMESPACE}.svc`, cert, key };
  await untilTrue('the API server has written compact_rev_key', {
    withinMs: WAIT_MS,
    problem: async () => {
      await using undo = new AsyncDisposableStack();
      const entrance = { host: '127.0.0.1', port: await forward(`${NAME}-data-0`, undo), ca };
      const count = await countEtcdKeys(entrance, client, { key: utf8('compact_rev_key') });
      return count === 1 ? '' : 'the key';
    },
  });
}

async function fillShop(tenant: HostedControlPlane): Promise<void> {
  await tenant.kubectl('create', 'namespace', 'shop');
  const create = (...args: string[]): Promise<string> =>
    tenant.kubectl('create', '-n', 'shop', ...args);
  await create('configmap', 'prices', '--from-literal=apple=3');
  await create('secret', 'generic', 'payment', '--from-literal=account=42');
  await create('deployment', 'web', '--image=none', '--replicas=2');
  await untilTrue('the Deployment has its pods', {
    withinMs: WAIT_MS,
    problem: async () => {
      const pods = (await readShop(tenant)).filter((line) => line.startsWith('Pod '));
      return pods.length === 2 ? '' : `${pods.length} pods`;
    },
  });
}

/** The uid shows that an object was restored, and not created again by a controller. */
async function readShop(tenant: HostedControlPlane): Promise<readonly string[]> {
  const kinds = 'configmaps,secrets,deployments,replicasets,pods';
  const output =
    '-o=jsonpath={range .items[*]}{.kind} {.metadata.name} {.metadata.uid} {.data}|{end}';
  return (await tenant.kubectl('get', kinds, '-n', 'shop', output)).split('|').slice(0, -1);
}

function untilShopHas(tenant: HostedControlPlane, objects: readonly string[]): Promise<number> {
  return untilTrue('the objects are back', {
    withinMs: WAIT_MS,
    problem: async () => {
      const found = await readShop(tenant);
      return objects.filter((line) => !found.includes(line)).join();
    },
  });
}
