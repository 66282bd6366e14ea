// Kamaji's own controller runs two control planes on keyspaces, as in docs/operate/platforms.md.

import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { countEtcdKeys } from '../../harness/outside-clients.ts';
import { pause } from '../../harness/until.ts';
import {
  applyExample,
  createBackupVolume,
  createSecrets,
  restoreKeyspace,
  savedMoment,
  VOLUME,
} from '../backups.ts';
import {
  busiestStore,
  createDatabase,
  deleteDatabase,
  destroyWithVolume,
  mkv,
  NAME,
  NAMESPACE,
  untilReplaced,
  untilTrue,
} from '../database.ts';
import { untilControllersWork } from '../hosted-control-plane.ts';
import {
  finishMigrationJob,
  installKamajiCrds,
  startKamaji,
  uninstallKamaji,
} from '../kamaji/controller.ts';
import { createDataStore, TENANTS_NAMESPACE, Tenant } from '../kamaji/tenant.ts';
import { apply, kubectl, readSecret } from '../kubernetes.ts';
import { seconds, withEvidence } from '../load.ts';
import { readNodeAddress } from '../outside.ts';
import { forward } from '../port-forward.ts';
import { needsMachines } from '../session.ts';

const DATA_PODS = 3;
const IN_TENANTS = ['-n', TENANTS_NAMESPACE];
const WAIT_MS = 300_000;
const PACE_MS = 500;

test(
  'Kamaji creates, restores, migrates and deletes two control planes',
  needsMachines(),
  (context) =>
    withEvidence(context, async () => {
      await using work = await mkdtempDisposable(join(tmpdir(), 'matrixkv-kamaji-'));
      const placement = { address: await readNodeAddress(), directory: work.path };
      const red = new Tenant('red', { ...placement, port: 31_441 });
      const blue = new Tenant('blue', { ...placement, port: 31_442 });
      await createDatabase({ prophetPods: 1, dataPods: DATA_PODS, cpu: '300m' });
      await createControlPlanes([red, blue]);
      await checkIsolation(red, blue);
      await loseVolumeDuringWrites(context, [red, blue]);

      await startBackup(red);
      const [saved, neighbors] = [await red.readConfigMaps(), await blue.readConfigMaps()];
      const at = await savedMoment(red.name);
      await red.kubectl('delete', 'configmaps', '--all');
      await red.kubectl('create', 'configmap', 'later');
      await red.scale(0);
      await restoreKeyspace('first', { keyspace: red.name, source: VOLUME, at });
      await red.scale(1);
      assert.deepEqual(await red.readConfigMaps(), saved);
      await untilControllersWork(red, 'restored');

      await deleteAndBringBack(red, at);
      assert.deepEqual(await red.readConfigMaps(), saved);
      assert.deepEqual(await blue.readConfigMaps(), neighbors);

      await migrate(blue, 'green');
      assert.deepEqual(await blue.readConfigMaps(), neighbors);

      await deleteInOrder(red);
      await deleteKeyspaceFirst(blue, 'green');
      await uninstallKamaji();
      await kubectl('delete', 'namespace', TENANTS_NAMESPACE, '--timeout=120s');
      await deleteDatabase();
    }),
);

async function createControlPlanes(tenants: readonly [Tenant, Tenant]): Promise<void> {
  await installKamajiCrds();
  for (const { name } of tenants) await createDataStore(name);
  await startKamaji(tenants[0].name);
  await apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: TENANTS_NAMESPACE } });
  for (const tenant of tenants) {
    await untilTrue("Kamaji's webhook responds", {
      withinMs: WAIT_MS,
      problem: () => tenant.createControlPlane().then(() => ''),
    });
    await tenant.untilReady();
    await tenant.fetchKubeconfig();
    await tenant.readConfigMaps();
    await untilControllersWork(tenant, 'created');
  }
}

/** Each has only its own object, and the certificate that Kamaji signed opens only its keyspace. */
async function checkIsolation(...tenants: readonly Tenant[]): Promise<void> {
  for (const tenant of tenants) await tenant.kubectl('create', 'configmap', tenant.name);
  for (const reader of tenants) {
    assert.deepEqual(namesOf(await reader.readConfigMaps()), [reader.name]);
    const files = await readSecret(`${reader.name}-datastore-certificate`, TENANTS_NAMESPACE);
    const file = (name: string): string => must(files[name], `Kamaji has written ${name}`);
    for (const owner of tenants) {
      await using undo = new AsyncDisposableStack();
      const port = await forward(`${NAME}-data-0`, undo);
      const name = `${owner.name}-etcd.${NAMESPACE}.svc`;
      const count = countEtcdKeys(
        { host: '127.0.0.1', port, ca: file('ca.crt') },
        { name, cert: file('server.crt'), key: file('server.key') },
        { key: utf8(`/${TENANTS_NAMESPACE}_${owner.name}/configmaps/default/${owner.name}`) },
      );
      if (owner === reader) assert.equal(await count, 1);
      else await assert.rejects(count, /permission denied/);
    }
  }
}

async function loseVolumeDuringWrites(
  context: TestContext,
  tenants: readonly Tenant[],
): Promise<void> {
  const repaired = new AbortController();
  const writers = tenants.map(async (tenant) => {
    const acknowledged: string[] = [];
    let attempts = 0;
    for (; !repaired.signal.aborted; attempts += 1) {
      const name = `written-${attempts}`;
      await tenant.kubectl('create', 'configmap', name).then(
        () => acknowledged.push(name),
        (error: Error) => context.diagnostic(`${tenant.name}: ${error.message}`),
      );
      await pause(PACE_MS);
    }
    context.diagnostic(`${tenant.name}: ${acknowledged.length} of ${attempts} writes succeeded`);
    return { tenant, acknowledged };
  });
  try {
    const lost = await busiestStore();
    await destroyWithVolume(lost.name);
    const tookMs = await untilReplaced(lost, DATA_PODS);
    context.diagnostic(`the volume's replicas are back after ${seconds(tookMs)}`);
  } finally {
    repaired.abort();
  }
  for (const { tenant, acknowledged } of await Promise.all(writers)) {
    assert.ok(acknowledged.length > 0);
    await tenant.kubectl('create', 'configmap', 'repaired');
    const stored = new Set(namesOf(await tenant.readConfigMaps()));
    assert.deepEqual(new Set(acknowledged).difference(stored), new Set());
  }
}

async function startBackup({ name }: Tenant): Promise<void> {
  await createSecrets(NAMESPACE);
  await createBackupVolume();
  await applyExample('continuous', NAMESPACE, { keyspace: name, destination: VOLUME }, name);
}

/** The old kubeconfig and the token of a service account work again. */
async function deleteAndBringBack(tenant: Tenant, at: string): Promise<void> {
  const token = (await tenant.kubectl('create', 'token', 'default')).trim();
  const names = ['ca', 'sa-certificate', 'front-proxy-ca-certificate'];
  const secrets = await Promise.all(
    names.map(async (suffix) => {
      const metadata = { name: `${tenant.name}-${suffix}`, namespace: TENANTS_NAMESPACE };
      const stringData = await readSecret(metadata.name, metadata.namespace);
      return { apiVersion: 'v1', kind: 'Secret', metadata, stringData };
    }),
  );
  await deleteControlPlane(tenant);
  await restoreKeyspace('second', { keyspace: tenant.name, source: VOLUME, at });
  for (const secret of secrets) await apply(secret);
  await tenant.createControlPlane();
  await tenant.untilReady();
  await tenant.readConfigMaps();
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token } };
  const { status } = await tenant.create<{ status: { authenticated?: boolean } }>(review);
  assert.equal(status.authenticated, true);
}

/** Kamaji copies with plain puts. Its own watches must then see that it may lift the freeze. */
async function migrate(tenant: Tenant, target: string): Promise<void> {
  await createDataStore(target);
  const patch = JSON.stringify({ spec: { dataStore: target } });
  await kubectl('patch', 'tcp', tenant.name, ...IN_TENANTS, '--type=merge', `--patch=${patch}`);
  await finishMigrationJob();
  await untilTrue(`${tenant.name} has left its DataStore`, {
    withinMs: WAIT_MS,
    problem: () => kubectl('delete', 'datastore', tenant.name).then(() => ''),
  });
  await tenant.untilReady();
  await kubectl('delete', 'mkvkeyspace', tenant.name, '-n', NAMESPACE, '--timeout=60s');
  await untilTrue('the freeze is lifted', {
    withinMs: WAIT_MS,
    problem: () => tenant.kubectl('get', 'validatingwebhookconfigurations', '-o=name'),
  });
  await untilControllersWork(tenant, 'migrated');
}

async function deleteControlPlane({ name }: Tenant): Promise<void> {
  await kubectl('delete', 'tcp', name, ...IN_TENANTS, '--timeout=120s');
  await untilObjectsAreGone(name);
}

async function deleteInOrder(tenant: Tenant): Promise<void> {
  const { name } = tenant;
  await kubectl('delete', 'mkvbackup', name, '-n', NAMESPACE);
  await deleteControlPlane(tenant);
  const key = `/${TENANTS_NAMESPACE}_${name}/configmaps/default/${name}`;
  await assert.rejects(mkv('get', key, '--keyspace', name), /not found/i);
  await kubectl('delete', 'datastore', name);
  await kubectl('delete', 'mkvkeyspace', name, '-n', NAMESPACE, '--timeout=60s');
}

/** Kamaji then cannot remove its user and keys, and keeps its finalizers. */
async function deleteKeyspaceFirst({ name }: Tenant, store: string): Promise<void> {
  await kubectl('delete', 'mkvkeyspace', store, '-n', NAMESPACE, '--timeout=60s');
  await assert.rejects(kubectl('delete', 'tcp', name, ...IN_TENANTS, '--timeout=15s'), /timed out/);
  const patch = ['--type=merge', '--patch={"metadata":{"finalizers":null}}'];
  await kubectl('patch', `tcp/${name}`, `secret/${name}-datastore-config`, ...IN_TENANTS, ...patch);
  await untilObjectsAreGone(name);
  await kubectl('delete', 'datastore', store);
}

async function untilObjectsAreGone(name: string): Promise<void> {
  const selector = `--selector=kamaji.clastix.io/name=${name}`;
  await untilTrue(`the objects of ${name} are gone`, {
    withinMs: WAIT_MS,
    problem: () => kubectl('get', 'pods,secrets,services', ...IN_TENANTS, selector, '-o=name'),
  });
}

function namesOf(configMaps: readonly string[]): readonly string[] {
  return configMaps.map((line) => line.replace(/ .*/, ''));
}
