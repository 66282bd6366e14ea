// Kamaji's own controller and chart, unchanged, from the Go module that go.mod pins.

import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { TestAuthority } from '../../../src/lib/tls/testing/test-authority.ts';
import { nameOf } from '../chart.ts';
import { run, succeeds } from '../command.ts';
import { apply, kubectl } from '../kubernetes.ts';
import { step } from '../progress.ts';
import type { ScenarioName } from '../scenarios.ts';

const KAMAJI_NAMESPACE = 'kamaji-system';
const MODULE = 'github.com/clastix/kamaji';
const IMAGE = { repository: 'localhost/kamaji', version: 'v1.0.0' };
const POLICY = join(import.meta.dirname, 'local-images.yaml');

interface Manifest {
  readonly apiVersion: string;
  readonly webhooks?: readonly { readonly clientConfig: object }[];
}

/** Returns the names of the images that these scenarios need, and builds the missing one. */
export async function buildKamajiImages(
  scenarios: readonly ScenarioName[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (!scenarios.includes('kamaji')) return [];
  const name = nameOf(IMAGE);
  if (await succeeds(['docker', 'image', 'inspect', name])) return [name];
  await step(`Building ${name}`, async () => {
    await using work = await mkdtempDisposable(join(tmpdir(), 'matrixkv-kamaji-'));
    const flags = ['-trimpath', '-buildvcs=false', '-ldflags=-s -w', '-o', work.path];
    const environment = { CGO_ENABLED: '0' };
    await run(['go', 'build', '-C', import.meta.dirname, ...flags, MODULE], {
      signal,
      environment,
    });
    const directory = work.path;
    await run(['tar', '-cf', 'image.tar', 'kamaji'], { directory });
    await run(['docker', 'import', '--change=USER 65532', 'image.tar', name], { directory });
  });
  return [name];
}

export async function installKamajiCrds(): Promise<void> {
  await kubectl('apply', '--server-side', '-f', join(await findChart(), 'crds'));
  await kubectl('wait', '--for=condition=Established', '-f', join(await findChart(), 'crds'));
}

/** The controller starts only if its default DataStore exists. */
export async function startKamaji(defaultDataStore: string): Promise<void> {
  const namespace = KAMAJI_NAMESPACE;
  await apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  await kubectl('apply', '--server-side', '-f', POLICY);
  // The chart leaves the certificate of its webhooks to cert-manager.
  const host = `kamaji-webhook-service.${namespace}.svc`;
  const authority = await TestAuthority.create();
  const { cert, key, ca } = await authority.issue(`https://${host}`, { hosts: [host] });
  const metadata = { name: 'kamaji-webhook-server-cert', namespace };
  const stringData = { 'tls.crt': cert, 'tls.key': key, 'ca.crt': ca };
  await apply({ apiVersion: 'v1', kind: 'Secret', metadata, stringData });
  const items = (await renderChart(defaultDataStore)).map((manifest) => ({
    ...manifest,
    webhooks: manifest.webhooks?.map((webhook) => ({
      ...webhook,
      clientConfig: { ...webhook.clientConfig, caBundle: btoa(ca) },
    })),
  }));
  await apply({ apiVersion: 'v1', kind: 'List', items });
  const deployment = ['deployment/kamaji', '-n', namespace];
  await kubectl('rollout', 'status', ...deployment, '--timeout=180s');
  assert.match(await kubectl('logs', ...deployment), /Telemetry enabled: false/);
}

/** Kamaji 1.0.0 expects `Complete` as the first condition, which Kubernetes 1.34 puts second. */
export async function finishMigrationJob(): Promise<void> {
  const jobs = ['jobs', '-n', KAMAJI_NAMESPACE, '--selector=kamaji.clastix.io/component=migrate'];
  await kubectl('wait', ...jobs, '--for=create', '--timeout=120s');
  await kubectl('wait', ...jobs, '--for=condition=Complete', '--timeout=180s');
  const job = (await kubectl('get', ...jobs, '-o=name')).trim();
  const swap = [{ op: 'move', from: '/status/conditions/1', path: '/status/conditions/0' }];
  const patch = ['--subresource=status', '--type=json', `--patch=${JSON.stringify(swap)}`];
  await kubectl('patch', job, '-n', KAMAJI_NAMESPACE, ...patch);
}

export async function uninstallKamaji(): Promise<void> {
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: await renderChart('any') });
  await run(['kubectl', 'delete', '-f', '-'], { input });
  await kubectl('delete', '-f', POLICY, '-f', join(await findChart(), 'crds'));
  await kubectl('delete', 'namespace', KAMAJI_NAMESPACE, '--timeout=120s');
}

async function renderChart(defaultDataStore: string): Promise<readonly Manifest[]> {
  const values = [
    'etcd.deploy=false',
    'datastore.enabled=false',
    `datastore.nameOverride=${defaultDataStore}`,
    'telemetry.disabled=true',
    'resources.limits=null',
    `image.repository=${IMAGE.repository}`,
    `image.tag=${IMAGE.version}`,
    'image.pullPolicy=Never',
    `extraArgs={--migrate-image=${nameOf(IMAGE)}}`,
  ];
  const chart = ['kamaji', await findChart(), '-n', KAMAJI_NAMESPACE];
  const text = await run(['helm', 'template', ...chart, '--set', values.join()]);
  return parseAllDocuments(text)
    .map((document): Manifest => document.toJS())
    .filter(({ apiVersion }) => !apiVersion.startsWith('cert-manager.io/'));
}

async function findChart(): Promise<string> {
  const download = ['go', 'mod', 'download', '-C', import.meta.dirname, '-json', MODULE];
  return join(JSON.parse(await run(download)).Dir, 'charts/kamaji');
}
