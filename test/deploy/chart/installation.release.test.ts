// The chart as its users meet it: installed, upgraded and removed by helm on a real API server.
// Nothing runs there, so this is about what the server takes, and about what is left when the chart
// is gone.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { parse } from 'yaml';
import { must } from '../../../src/lib/kernel/assert.ts';
import { type ApiResponse, ApiServer, type Call } from '../../harness/api-server.ts';
import { findProgram, runProgram } from '../../harness/programs.ts';
import { until } from '../../harness/until.ts';

const DEPLOY = join(import.meta.dirname, '../../../deploy');
const CHART = join(DEPLOY, 'helm/matrixkv-operator');
const RELEASE = 'matrixkv-operator';
const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const CLUSTERS = '/apis/matrixkv.io/v1alpha1/namespaces/default/matrixkvclusters';
const SERVED_MS_MAX = 20_000;

const kube = findProgram('kube');
const helmProgram = findProgram('helm');

suite('The chart on an API server', { skip: kube.skip || helmProgram.skip }, () => {
  let started: ApiServer | undefined;
  const server = (): ApiServer => must(started, 'It was started');
  const call = (request: Call): Promise<ApiResponse> => server().call(request);

  before(async () => {
    started = await ApiServer.start(kube);
  });

  after(async () => {
    await started?.close();
  });

  async function helm(command: string, ...options: readonly string[]): Promise<string> {
    const where = ['--namespace', 'matrixkv-system', '--kubeconfig', server().kubeconfig];
    return await runProgram(helmProgram, [command, RELEASE, ...options, ...where]);
  }

  test('helm adopts a CRD that kubectl created, with --take-ownership', async () => {
    const definition = parse(await readFile(join(DEPLOY, 'crds/matrixkvclusters.yaml'), 'utf8'));
    // Of an older version: helm would not mind what is as it wants it.
    definition.spec.versions[0].additionalPrinterColumns.pop();
    const path = `${DEFINITIONS}?fieldManager=kubectl-create`;
    assert.equal((await call({ method: 'POST', path, body: definition })).status, 201);
    await assert.rejects(
      helm('install', CHART, '--create-namespace'),
      /invalid ownership metadata/,
    );
    const takeOver = ['--take-ownership', '--force-conflicts'];
    const notes = await helm('upgrade', CHART, '--install', '--create-namespace', ...takeOver);
    assert.match(notes, /kubectl apply -n default /);
    assert.match(notes, /\/console\/.*kubectl port-forward/s);
    assert.match(notes, /--set monitoring\.podMonitorLabels\.release=/);
  });

  test('a protected cluster cannot be deleted until its protection is lifted', async () => {
    const spec = { version: '0.1.0', data: { storage: { size: '1Gi' } }, deletionProtection: true };
    const head = { apiVersion: 'matrixkv.io/v1alpha1', kind: 'MatrixKVCluster' };
    const body = { ...head, metadata: { name: 'precious' }, spec };
    assert.equal((await call({ method: 'POST', path: CLUSTERS, body })).status, 201);
    const path = `${CLUSTERS}/precious`;
    await until({ what: 'the policy is in force', withinMs: SERVED_MS_MAX }, async () => {
      const { status } = await call({ method: 'DELETE', path: `${path}?dryRun=All` });
      return status === 422 ? '' : `deletion answers ${status}`;
    });
    assert.equal((await call({ method: 'DELETE', path })).status, 422);
    const lifted = { spec: { deletionProtection: false } };
    const contentType = 'application/merge-patch+json';
    assert.equal((await call({ method: 'PATCH', path, body: lifted, contentType })).status, 200);
    assert.equal((await call({ method: 'DELETE', path: `${path}?dryRun=All` })).status, 200);
  });

  test('the release upgrades without further options, and an uninstall keeps all clusters', async () => {
    await helm('upgrade', CHART, '--set', 'replicas=3');
    await helm('uninstall');
    assert.equal((await call({ method: 'GET', path: `${CLUSTERS}/precious` })).status, 200);
    await helm('install', CHART);
  });
});
