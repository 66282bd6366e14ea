// The chart's admission policies on a real API server with its controllers, and with no operator.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { isObject, type JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import { type ApiResponse, ApiServer } from '../../harness/api-server.ts';
import { findProgram, runProgram } from '../../harness/programs.ts';
import { until } from '../../harness/until.ts';

const DEPLOY = join(import.meta.dirname, '../../../deploy');
const CHART = join(DEPLOY, 'helm/matrixkv-operator');
const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const POLICIES = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies';
const MERGE = 'application/merge-patch+json';
/** The API server refreshes its list of kinds every 30 s. */
const WAIT_MS_MAX = 60_000;
const SPEC = { version: '0.1.0', data: { storage: { size: '1Gi' } } };

const REJECTED_RESOURCES: readonly (readonly [spec: JsonObject, message: RegExp])[] = [
  [
    data({ resources: { requests: { cpu: 1.5 }, limits: { cpu: '900m' } } }),
    /spec.data.resources.requests.cpu is 1.5, above its limit of 900m/,
  ],
  [
    { prophet: { resources: { requests: { memory: '1Gi' }, limits: { memory: 1e9 } } } },
    /spec.prophet.resources.requests.memory is 1Gi, above its limit/,
  ],
  [
    data({ resources: { limits: { memroy: '1Gi' } } }),
    /spec.data.resources.limits.memroy is not a container resource/,
  ],
  [
    sidecar('containers', { limits: { memory: '200MB' } }),
    /spec.data.template.spec.containers\[extra\].resources.limits.memory is 200MB: use a non-negative quantity/,
  ],
  [
    sidecar('initContainers', { requests: { cpu: -1 } }),
    /initContainers\[extra\].resources.requests.cpu is -1: use a non-negative quantity/,
  ],
];

const ACCEPTED_RESOURCES: readonly JsonObject[] = [
  data({ resources: { requests: { cpu: 0.5, memory: ' 1e9' }, limits: { cpu: '500m' } } }),
  data({ resources: { limits: { 'hugepages-2Mi': '4Mi', 'example.com/gpu': 1, memory: '1Gi' } } }),
  sidecar('containers', { requests: { cpu: null }, limits: null }),
  sidecar('containers', null),
];

const kube = findProgram('kube');
const kubectlProgram = findProgram('kubectl');
const helmProgram = findProgram('helm');
const skip = kube.skip || kubectlProgram.skip || helmProgram.skip;

let started: ApiServer | undefined;
const server = (): ApiServer => must(started, 'It was started');

before(async () => {
  if (skip) return;
  started = await ApiServer.start(kube);
  await kubectl('create', '--filename', join(DEPLOY, 'crds'));
  await until({ what: 'the CRD is served', withinMs: WAIT_MS_MAX }, async () =>
    messageOf(await createCluster('default', 'probe', {}, '?dryRun=All')),
  );
  await Promise.all([
    server().startControllers(kube),
    helm('install', CHART, '--create-namespace', '--take-ownership', '--force-conflicts'),
  ]);
  await create('/api/v1/namespaces', { metadata: { name: 'kv' } });
  await createCluster('kv', 'scratch', {});
  await createCluster('kv', 'demo', { deletionProtection: true });
  await createClaim('kv', 'data-demo-data-0', 'demo');
  // Each policy takes effect on its own.
  const paths = ['/api/v1/namespaces/kv', `${clusters('kv')}/demo`, claims('kv'), CRDS];
  for (const path of paths) await untilRejected(path);
  for (const [spec] of REJECTED_RESOURCES.slice(0, 2)) {
    await until({ what: 'resources are validated', withinMs: WAIT_MS_MAX }, async () =>
      messageOf(await createCluster('kv', 'new', spec, '?dryRun=All')) === '' ? 'accepted' : '',
    );
  }
});

after(() => started?.close());

suite('Resources of containers', { skip }, () => {
  for (const [spec, message] of REJECTED_RESOURCES) {
    test(`rejects ${JSON.stringify(spec)}`, async () => {
      assert.match(messageOf(await createCluster('kv', 'new', spec, '?dryRun=All')), message);
    });
  }

  for (const spec of ACCEPTED_RESOURCES) {
    test(`accepts ${JSON.stringify(spec)}`, async () => {
      assert.equal(messageOf(await createCluster('kv', 'new', spec, '?dryRun=All')), '');
    });
  }

  test('a new cluster is accepted with a warning unless it sets data resources', async () => {
    const attempt = (spec: JsonObject) => createCluster('kv', 'new', spec, '?dryRun=All');
    await until({ what: 'the default causes a warning', withinMs: WAIT_MS_MAX }, async () =>
      (await attempt({})).warnings === '' ? 'no warning' : '',
    );
    const resources = { requests: { memory: '1Gi' } };
    for (const spec of [{}, { prophet: { resources } }, sidecar('containers', resources)]) {
      const { status, warnings } = await attempt(spec);
      assert.equal(status, 201);
      assert.match(warnings, /spec.data.resources is not set.*256Mi.*1Gi/);
    }
    const template = { spec: { containers: [{ name: 'node', resources }] } };
    for (const spec of [data({ resources }), data({ template })]) {
      const { status, warnings } = await attempt(spec);
      assert.deepEqual([status, warnings], [201, '']);
    }
  });

  test('an update is checked too', async () => {
    const spec = data({ resources: { requests: { cpu: 2 }, limits: { cpu: 1 } } });
    assert.match(messageOf(await patch(`${clusters('kv')}/scratch`, { spec })), /above its limit/);
  });
});

suite('Deletion protection', { skip }, () => {
  test('the namespace of a protected cluster cannot be deleted', async () => {
    assert.match(
      messageOf(await remove('/api/v1/namespaces/kv')),
      /kubectl patch mkv demo -n kv --type merge -p '{"spec":{"deletionProtection":false}}'/,
    );
  });

  test('its PVCs cannot be deleted, one by one or as a collection', async () => {
    for (const path of [`${claims('kv')}/data-demo-data-0`, claims('kv')]) {
      assert.match(
        messageOf(await remove(path)),
        /kubectl annotate pvc data-demo-data-0 -n kv matrixkv.io\/allow-deletion=true/,
      );
    }
  });

  test('the garbage collector and the namespace controller cannot delete them', async () => {
    for (const name of ['generic-garbage-collector', 'namespace-controller']) {
      const answer = await remove(`${claims('kv')}/data-demo-data-0`, `kube-system:${name}`);
      assert.match(messageOf(answer), /deletionProtection is true/);
    }
  });

  test('deleting the owner of PVCs deletes only those of unprotected clusters', async () => {
    const owner = await create('/api/v1/namespaces/kv/configmaps', { metadata: { name: 'owner' } });
    const { uid } = await metadataOf(owner);
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid }];
    const kept = await createClaim('kv', 'data-demo-data-2', 'demo');
    const collected = await createClaim('kv', 'data-scratch-data-2', 'scratch');
    await remove(owner);
    for (const path of [kept, collected]) await patch(path, { metadata: { ownerReferences } });
    await until({ what: 'the unprotected PVC is gone', withinMs: WAIT_MS_MAX }, async () =>
      (await metadataOf(collected))['uid'] === undefined ? '' : 'it exists',
    );
    const { name, deletionTimestamp } = await metadataOf(kept);
    assert.deepEqual([name, deletionTimestamp], ['data-demo-data-2', undefined]);
  });

  test('the operator of this or another release can delete them', async () => {
    const role = '--clusterrole=matrixkv-operator.matrixkv-system';
    await kubectl('create', 'rolebinding', 'other', '-n', 'kv', role, '--serviceaccount=ops:other');
    for (const account of ['matrixkv-system:matrixkv-operator', 'ops:other']) {
      await untilAllowed(`${claims('kv')}/data-demo-data-0`, account);
    }
  });

  test('an annotation releases one PVC', async () => {
    const path = await createClaim('kv', 'data-demo-data-1', 'demo');
    await patch(path, { metadata: { annotations: { 'matrixkv.io/allow-deletion': 'true' } } });
    assert.equal(messageOf(await remove(path)), '');
  });

  test('other PVCs and namespaces can be deleted', async () => {
    const paths = [
      await createClaim('kv', 'data-scratch-data-0', 'scratch'),
      await createClaim('kv', 'unrelated', undefined),
      await createClaim('default', 'data-demo-data-0', 'demo'),
      await create('/api/v1/namespaces', { metadata: { name: 'empty' } }),
    ];
    for (const path of paths) assert.equal(messageOf(await remove(path)), '', path);
  });

  test('the CRD cannot be deleted, by name or as a collection', async () => {
    for (const path of [`${CRDS}/matrixkvclusters.matrixkv.io`, CRDS]) {
      assert.match(messageOf(await remove(path)), /deletes every MatrixKVCluster.*helm uninstall/);
    }
  });

  test('a cluster that should retain its PVCs cannot be deleted while it owns them', async () => {
    const path = `${clusters('kv')}/scratch`;
    const setOwned = (volumesDeletedWithCluster: boolean): Promise<ApiResponse> =>
      patch(`${path}/status`, { status: { volumesDeletedWithCluster } });
    const tryRemove = async (query = ''): Promise<string> =>
      messageOf(await remove(`${path}?dryRun=All${query}`));
    await setOwned(false);
    assert.equal(await tryRemove(), '');
    await setOwned(true);
    assert.match(await tryRemove(), /whenDeleted is Retain.*operator is running/);
    assert.equal(await tryRemove('&propagationPolicy=Orphan'), '');
    for (const whenDeleted of ['Delete', 'Retain']) {
      await patch(path, { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted } } });
      assert.equal((await tryRemove()) === '', whenDeleted === 'Delete');
    }
  });

  test('without protection, nothing blocks the deletion of the namespace', async () => {
    await patch(`${clusters('kv')}/demo`, { spec: { deletionProtection: false } });
    await untilAllowed('/api/v1/namespaces/kv');
    assert.equal(messageOf(await remove('/api/v1/namespaces/kv')), '');
    for (const path of [clusters('kv'), claims('kv')]) {
      await untilAllowed(path, 'kube-system:namespace-controller');
    }
  });

  test('while the CRD is unknown, only PVCs of MatrixKV cannot be deleted', async () => {
    const ours = await createClaim('default', 'data-old-data-0', 'old');
    for (const name of ['namespace', 'volume']) {
      const path = `${POLICIES}/matrixkv-operator.matrixkv-system.${name}-protection`;
      await patch(path, { spec: { paramKind: { kind: 'NotInstalled' } } });
    }
    await untilRejected(ours);
    assert.equal(messageOf(await remove(await createClaim('default', 'other', undefined))), '');
    assert.equal(messageOf(await remove('/api/v1/namespaces/matrixkv-system')), '');
  });

  test('after the chart is uninstalled, the CRD and the remaining PVCs can be deleted', async () => {
    await helm('uninstall');
    await untilAllowed(`${CRDS}/matrixkvclusters.matrixkv.io`);
    await untilAllowed(`${claims('default')}/data-old-data-0`);
  });
});

function data(fields: JsonObject): JsonObject {
  return { data: { ...SPEC.data, ...fields } };
}

function sidecar(list: string, resources: JsonObject | null): JsonObject {
  return data({ template: { spec: { [list]: [{ name: 'extra', image: 'extra', resources }] } } });
}

function clusters(namespace: string): string {
  return `/apis/matrixkv.io/v1alpha1/namespaces/${namespace}/matrixkvclusters`;
}

function claims(namespace: string): string {
  return `/api/v1/namespaces/${namespace}/persistentvolumeclaims`;
}

function kubectl(...args: readonly string[]): Promise<string> {
  return runProgram(kubectlProgram, ['--kubeconfig', server().kubeconfig, '--cache-dir=', ...args]);
}

function helm(command: string, ...options: readonly string[]): Promise<string> {
  const where = ['--namespace', 'matrixkv-system', '--kubeconfig', server().kubeconfig];
  return runProgram(helmProgram, [command, 'matrixkv-operator', ...options, ...where]);
}

/** Returns the path of the new object. */
async function create(
  path: string,
  body: JsonObject & { readonly metadata: JsonObject },
): Promise<string> {
  assert.equal(messageOf(await server().call({ method: 'POST', path, body })), '');
  return `${path}/${body.metadata['name']}`;
}

function createCluster(
  namespace: string,
  name: string,
  spec: JsonObject,
  query = '',
): Promise<ApiResponse> {
  const head = { apiVersion: 'matrixkv.io/v1alpha1', kind: 'MatrixKVCluster' };
  const body = { ...head, metadata: { name }, spec: { ...SPEC, ...spec } };
  return server().call({ method: 'POST', path: clusters(namespace) + query, body });
}

function createClaim(
  namespace: string,
  name: string,
  cluster: string | undefined,
): Promise<string> {
  const ours = { 'app.kubernetes.io/name': 'matrixkv', 'app.kubernetes.io/instance': cluster };
  return create(claims(namespace), {
    metadata: { name, labels: cluster === undefined ? {} : ours },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
}

async function metadataOf(path: string): Promise<JsonObject> {
  const { body } = await server().call({ method: 'GET', path });
  return isObject(body) && isObject(body['metadata']) ? body['metadata'] : {};
}

function patch(path: string, body: JsonObject): Promise<ApiResponse> {
  return server().call({ method: 'PATCH', path, body, contentType: MERGE });
}

/** As the administrator, or as the service account `NAMESPACE:NAME`. */
function remove(path: string, account?: string): Promise<ApiResponse> {
  const headers = account ? { 'impersonate-user': `system:serviceaccount:${account}` } : {};
  return server().call({ method: 'DELETE', path, headers });
}

async function untilRejected(path: string): Promise<void> {
  await until({ what: `deleting ${path} is rejected`, withinMs: WAIT_MS_MAX }, async () => {
    const message = messageOf(await remove(`${path}?dryRun=All`));
    return message.includes('ValidatingAdmissionPolicy') ? '' : message || 'it is allowed';
  });
}

async function untilAllowed(path: string, account?: string): Promise<void> {
  await until({ what: `deleting ${path} is allowed`, withinMs: WAIT_MS_MAX }, async () =>
    messageOf(await remove(`${path}?dryRun=All`, account)),
  );
}

/** Empty on success. */
function messageOf({ status, body }: ApiResponse): string {
  if (status < 300) return '';
  return String(isObject(body) ? body['message'] : body);
}
