// deploy/recover.sh against a real API server. There is no kubelet, so each run fails at its first
// `kubectl exec`: this covers the pods that it creates and its advice. test/e2e covers a recovery.

import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { must } from '../../src/lib/kernel/assert.ts';
import type { JsonObject } from '../../src/lib/kernel/json-reader.ts';
import { ApiServer } from '../harness/api-server.ts';
import { findProgram, runProgram } from '../harness/programs.ts';
import { startCommand } from '../harness/started-processes.ts';
import { until } from '../harness/until.ts';

const DEPLOY = join(import.meta.dirname, '../../deploy');
const CORE = '/api/v1/namespaces/default';
const MERGE = 'application/merge-patch+json';
const WAIT_MS_MAX = 30_000;

const ZONE = { key: 'zone', operator: 'In', values: ['a'] };
const POD = {
  serviceAccountName: 'demo',
  imagePullSecrets: [{ name: 'registry' }],
  nodeSelector: { pool: 'storage' },
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchExpressions: [ZONE] }],
      },
    },
  },
  tolerations: [{ operator: 'Exists' }],
  securityContext: { runAsNonRoot: true, runAsUser: 2000, fsGroupChangePolicy: 'OnRootMismatch' },
};
const CONTAINER = {
  image: 'registry.example.com:5000/matrixkv:0.1.0',
  imagePullPolicy: 'Never',
  resources: { limits: { memory: '2Gi' }, requests: { cpu: '500m', memory: '1Gi' } },
  securityContext: { readOnlyRootFilesystem: true },
};

type Fields = Readonly<Record<string, unknown>>;
type PodSpec = Fields & { readonly containers: readonly Fields[] };

const kube = findProgram('kube');
const kubectl = findProgram('kubectl');

suite('recover.sh', { skip: kube.skip || kubectl.skip }, () => {
  let started: ApiServer | undefined;
  const server = (): ApiServer => must(started, 'It was started');
  const environment = (): Record<string, string> => ({
    KUBECONFIG: server().kubeconfig,
    KUBECACHEDIR: join(dirname(server().kubeconfig), 'cache'),
    PATH: `${dirname(must(kubectl.path, 'It was found'))}:${process.env['PATH']}`,
  });

  before(async () => {
    started = await ApiServer.start(kube);
    await runProgram(kubectl, ['create', '--filename', join(DEPLOY, 'crds')], environment());
    for (const [path, body] of clusterObjects()) {
      await until({ what: `${path} accepts an object`, withinMs: WAIT_MS_MAX }, async () => {
        const answer = await server().call({ method: 'POST', path, body });
        return answer.status === 201 ? '' : JSON.stringify(answer.body);
      });
    }
  });

  after(() => started?.close());

  /** Marks the script's pods as ready until it exits, and returns their specs by name. */
  async function recover(
    ...options: readonly string[]
  ): Promise<{ readonly output: string; readonly pods: ReadonlyMap<string, PodSpec> }> {
    const command = [join(DEPLOY, 'recover.sh'), 'demo', '--yes', ...options];
    const script = startCommand(command, { environment: environment() });
    const pods = new Map<string, PodSpec>();
    const ready = { status: { conditions: [{ type: 'Ready', status: 'True' }] } };
    await until({ what: 'the script exits', withinMs: WAIT_MS_MAX }, async () => {
      const { body } = await server().call({ method: 'GET', path: `${CORE}/pods` });
      const { items } = body as { items: { metadata: { name: string }; spec: PodSpec }[] };
      for (const { metadata, spec } of items.filter((pod) => !pods.has(pod.metadata.name))) {
        pods.set(metadata.name, spec);
        const path = `${CORE}/pods/${metadata.name}/status`;
        await server().call({ method: 'PATCH', path, body: ready, contentType: MERGE });
      }
      return script.isRunning() ? script.output() || 'no output' : '';
    });
    return { output: script.output(), pods };
  }

  test('a lost member of Prophet is reported before the cluster is suspended', async () => {
    const { output } = await recover('--lost', 'demo-prophet-4');
    assert.match(output, /annotate pvc data-demo-prophet-4 .*\n.*delete pvc data-demo-prophet-4/);
    assert.doesNotMatch(output, /suspend/i);
  });

  test("each pod has the settings of its volume's StatefulSet", async () => {
    const { output, pods } = await recover('--lost', 'demo-data-1');
    assert.deepEqual([...pods.keys()].sort(), ['demo-data-0-recovery', 'demo-prophet-0-recovery']);
    const data = must(pods.get('demo-data-0-recovery'), output);
    assert.partialDeepStrictEqual(data, { ...POD, containers: [CONTAINER] });
    const prophet = must(pods.get('demo-prophet-0-recovery'), output);
    assert.deepEqual([prophet['securityContext'], prophet['nodeSelector']], [{}, undefined]);
    assert.match(output, /No data was changed.*\n.*To resume it: .*"suspend":false/);
  });

  test('an interrupted plan must be finished, and resuming is not offered', async () => {
    const plan = join(DEPLOY, 'recover.sh');
    const { output } = await recover('--lost', 'demo-data-0,demo-data-1', '--plan', plan);
    assert.match(output, /must stay suspended.*\n.* demo --lost demo-data-0,demo-data-1 --plan /);
    assert.doesNotMatch(output, /was changed|"suspend":false/);
  });
});

/** A cluster with five members of Prophet, as paths and bodies. */
function clusterObjects(): readonly (readonly [path: string, body: JsonObject])[] {
  const labels = { 'app.kubernetes.io/name': 'matrixkv', 'app.kubernetes.io/instance': 'demo' };
  const members = [0, 1, 2, 3, 4].map((n) => `demo-prophet-${n}=demo-prophet-${n}.peers:9080`);
  const set = (name: string, spec: JsonObject): readonly [string, JsonObject] => [
    '/apis/apps/v1/namespaces/default/statefulsets',
    {
      metadata: { name },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    },
  ];
  const claim = (pod: string): readonly [string, JsonObject] => [
    `${CORE}/persistentvolumeclaims`,
    {
      metadata: { name: `data-${pod}`, labels },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    },
  ];
  const sidecar = { name: 'sidecar', image: 'sidecar' };
  return [
    [
      '/apis/matrixkv.io/v1alpha1/namespaces/default/matrixkvclusters',
      {
        apiVersion: 'matrixkv.io/v1alpha1',
        kind: 'MatrixKVCluster',
        metadata: { name: 'demo' },
        spec: { version: '0.1.0', data: { storage: { size: '1Gi' } }, deletionProtection: true },
      },
    ],
    [
      `${CORE}/configmaps`,
      { metadata: { name: 'demo-prophet' }, data: { MATRIXKV_INITIAL_PROPHET: members.join(',') } },
    ],
    set('demo-data', { ...POD, containers: [sidecar, { name: 'node', ...CONTAINER }] }),
    set('demo-prophet', { containers: [{ name: 'node', image: CONTAINER.image }] }),
    ...['demo-data-0', 'demo-data-1', 'demo-prophet-0'].map(claim),
  ];
}
