// Installs each artifact of a release outside the checkout, as the manual says. It builds the
// release from HEAD, unless MATRIXKV_ARTIFACTS names a folder that has one.

import assert from 'node:assert/strict';
import { cp, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import manifest from '../../../package.json' with { type: 'json' };
import { ARTIFACTS, CHECKSUMS } from '../../../scripts/release/artifacts.ts';
import { takeFirstSteps } from '../../clients/package/first-steps.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { installChart, OPERATOR_NAMESPACE, purgeChart, RELEASE } from '../chart.ts';
import { run } from '../command.ts';
import { deleteDatabase } from '../database.ts';
import { kubectl } from '../kubernetes.ts';
import { withEvidence } from '../load.ts';
import { needsMachines, readSession } from '../session.ts';

/** Not the session's repository, so that pods can only get their image from the archive. */
const REPOSITORY = 'localhost/matrixkv-release';
const NAMESPACE = 'artifacts';
const TIMEOUT = '--timeout=300s';
/** What install.yaml creates outside its namespace, except the CRDs. */
const GLOBAL_KINDS =
  'validatingadmissionpolicybinding,validatingadmissionpolicy,clusterrolebinding,clusterrole';

let folder: string;

describe('A release', needsMachines(), () => {
  before(async () => {
    folder = await makeDirectory();
    const built = process.env['MATRIXKV_ARTIFACTS'];
    const options = ['--image-repository', REPOSITORY, '--output', folder];
    if (built === undefined) await run(['npm', 'run', 'release', '--', ...options]);
    else await cp(built, folder, { recursive: true });
  });
  after(() => removeDirectory(folder));

  test('has a correct checksum for every file', async () => {
    const files = (await readdir(folder)).filter((file) => file !== CHECKSUMS);
    const report = await inFolder('env', 'LC_ALL=C', 'sha256sum', '--check', CHECKSUMS);
    assert.deepEqual(
      new Set(report.trim().split('\n')),
      new Set(files.map((file) => `${file}: OK`)),
    );
  });

  test('has an SBOM with the installed, bundled and system packages', async () => {
    const { packages }: { readonly packages: readonly { readonly name: string }[] } = JSON.parse(
      await readFile(join(folder, ARTIFACTS.sbom), 'utf8'),
    );
    const names = new Set(packages.map(({ name }) => name));
    const bundled = ['@kubernetes/client-node', 'croner', 'preact', 'uplot'];
    for (const name of [...Object.keys(manifest.dependencies), ...bundled, 'node', 'libc6'])
      assert.ok(names.has(name), `${name} is missing`);
    for (const name of ['typescript', 'benchmarks', 'transport', 'gzip'])
      assert.ok(!names.has(name), `${name} is listed`);
  });

  test('has a package whose `mkv local` serves the client library', async () => {
    const packages = [`./${ARTIFACTS.package}`, `keyv@${manifest.devDependencies.keyv}`];
    await inFolder(
      'npm',
      'install',
      '--prefix',
      '.',
      '--prefer-offline',
      '--no-audit',
      ...packages,
    );
    const { client, get } = await takeFirstSteps(folder);
    assert.deepEqual([client, get], ['hello\n', 'hello']);
  });

  describe('on Kubernetes', () => {
    before(async () => {
      await inFolder('tar', '-xzf', ARTIFACTS.manual);
      const cluster = (await kubectl('config', 'current-context')).trim().replace(/^kind-/, '');
      await inFolder('kind', 'load', 'image-archive', ARTIFACTS.image, '--name', cluster);
      await deleteDatabase();
      await purgeChart();
    });
    after(() => installChart(readSession().image));

    test('runs a cluster from the chart', async (context) => {
      await using undo = new AsyncDisposableStack();
      undo.defer(purgeChart);
      undo.defer(() => deleteNamespace(NAMESPACE));
      await withEvidence(context, async () => {
        const where = ['--namespace', OPERATOR_NAMESPACE, '--create-namespace'];
        await inFolder('helm', 'install', RELEASE, `./${ARTIFACTS.chart}`, ...where);
        await runSmallCluster();
      });
    });

    test('runs a cluster from install.yaml', async (context) => {
      await using undo = new AsyncDisposableStack();
      undo.defer(purgeManifest);
      undo.defer(() => deleteNamespace(NAMESPACE));
      await withEvidence(context, async () => {
        await deleteNamespace(OPERATOR_NAMESPACE);
        await inFolder('kubectl', 'apply', '-f', ARTIFACTS.manifest);
        await runSmallCluster();
      });
    });
  });
});

function inFolder(...command: readonly string[]): Promise<string> {
  return run(command, { directory: folder });
}

async function runSmallCluster(): Promise<void> {
  await kubectl('-n', OPERATOR_NAMESPACE, 'rollout', 'status', `deployment/${RELEASE}`, TIMEOUT);
  await kubectl('create', 'namespace', NAMESPACE);
  await inFolder('kubectl', '-n', NAMESPACE, 'apply', '-f', 'deploy/examples/small.yaml');
  await kubectl('-n', NAMESPACE, 'wait', 'mkv/demo', '--for=condition=Ready', TIMEOUT);
  await kubectl('-n', NAMESPACE, 'exec', 'demo-data-0', '--', 'mkv', 'set', 'greeting', 'hello');
  const get = ['exec', 'demo-data-1', '--', 'mkv', 'get', 'greeting'];
  assert.equal(await kubectl('-n', NAMESPACE, ...get), 'hello');

  const index = JSON.parse(await inFolder('tar', '-xOf', ARTIFACTS.image, 'index.json'));
  const image: string = index.manifests[0].annotations['org.opencontainers.image.ref.name'];
  const list = ['get', 'deployments,statefulsets', '--output=jsonpath={.items[*].spec..image}'];
  for (const namespace of [OPERATOR_NAMESPACE, NAMESPACE]) {
    const images = await kubectl('-n', namespace, ...list);
    assert.deepEqual(new Set(images.split(' ')), new Set([image]));
  }
}

/** Uninstalls as the manual says. Helm refuses to install the session's chart over any leftover. */
async function purgeManifest(): Promise<void> {
  await kubectl('delete', GLOBAL_KINDS, '-l', `app.kubernetes.io/instance=${RELEASE}`);
  await deleteNamespace(OPERATOR_NAMESPACE);
  await inFolder('kubectl', 'delete', '-f', 'deploy/crds', '--ignore-not-found', TIMEOUT);
}

async function deleteNamespace(name: string): Promise<void> {
  await kubectl('delete', 'namespace', name, '--ignore-not-found', TIMEOUT);
}
