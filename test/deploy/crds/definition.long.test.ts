// Tests the CRD on a real API server: its defaults, its validation and its error messages. Each
// message must tell the user how to correct the field.

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { parse } from 'yaml';
import { must } from '../../../src/lib/kernel/assert.ts';
import { isObject, type JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import { type ApiResponse, ApiServer } from '../../harness/api-server.ts';
import { findProgram } from '../../harness/programs.ts';
import { until } from '../../harness/until.ts';

const DEPLOY = join(import.meta.dirname, '../../../deploy');
const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const CLUSTERS = '/apis/matrixkv.io/v1alpha1/namespaces/default/matrixkvclusters';
const SERVED_MS_MAX = 20_000;
const MERGE = 'application/merge-patch+json';

const SMALLEST = { version: '0.1.0', data: { replicas: 4, storage: { size: '1Gi' } } };

/** What is laid over the smallest spec, and the complaint about it. */
const REFUSED: readonly (readonly [over: JsonObject, complaint: RegExp])[] = [
  [{ version: 'v0.1.0' }, /spec.version.*a full version such as 0.1.0, without a leading v/],
  [{ version: 0.1 }, /spec.version.*a version with three parts, such as 0.1.0/],
  [{ version: 1 }, /spec.version.*a version with three parts, such as 0.1.0/],
  [{ clusterID: 'demo 1' }, /spec.clusterID.*copy it from `mkv recover`/],
  [{ replication: 2 }, /spec.replication.*supported values: "?1"?, "?3"?, "?5"?/i],
  [{ replication: 5 }, /spec.data.replicas.*must be at least spec.replication/],
  [{ data: { replicas: 2 } }, /spec.data.replicas.*must be at least spec.replication/],
  [{ data: { storage: { size: '20Gb' } } }, /spec.data.storage.size.*at least 64Mi, such as 20Gi/],
  [{ data: { storage: { size: '0' } } }, /spec.data.storage.size.*at least 64Mi, such as 20Gi/],
  [{ data: { storage: { size: 20 } } }, /spec.data.storage.size.*at least 64Mi, such as 20Gi/],
  [
    { prophet: { storage: { size: '-1Gi' } } },
    /spec.prophet.storage.size.*at least 64Mi, such as 20Gi/,
  ],
  [{ data: { storage: { storageClassName: 'Fast SSD' } } }, /spec.data.storage.storageClassName/],
  [{ data: { template: { metadata: { labels: { team: 'a b' } } } } }, /metadata.labels.team/],
  [{ data: { config: { '--ballast': 0 } } }, /spec.data.config.*without the leading dashes/],
  [{ data: { config: { 'cluster-id': 'a' } } }, /spec.data.config.*options that the operator sets/],
  [{ prophet: { config: { 'max-replicas': 5 } } }, /spec.prophet.config.*use spec.replication/],
  [{ data: { config: { 'tls-dir': '/tls' } } }, /spec.data.config.*use spec.tls/],
  [{ prophet: { config: { auth: 'true' } } }, /spec.prophet.config.*use spec.tls/],
  [{ data: { config: { 'await-restore': 'true' } } }, /spec.data.config.*use spec.awaitRestore/],
  [{ tls: { mode: 'Off' } }, /spec.tls.mode.*supported values/],
  [{ tls: { hosts: ['https://kv.example.com'] } }, /spec.tls.hosts.*without a scheme or port/],
  [{ tls: { certificateDuration: '90d' } }, /spec.tls.certificateDuration.*from 10m to 8760h/],
  [{ tls: { certificateDuration: '10m', issuerRef: { name: 'a' } } }, /at least 1h with issuerRef/],
  [
    { tls: { issuerRef: { name: 'a', kind: 'ClusterIssuer' } } },
    /spec.tls.sharedIssuer.*must be true/,
  ],
  [{ tls: { networkPolicy: { clients: [{}] } } }, /spec.tls.networkPolicy.clients.*either ipBlock/],
  [
    { tls: { mode: 'Disabled' }, allowedNamespaces: [{ name: 'a' }] },
    /spec.allowedNamespaces.*mode Require/,
  ],
  [{ tls: { mode: 'Prefer' }, allowedNamespaces: [{ name: 'a' }] }, /mode Require/],
  [{ tls: {}, allowedNamespaces: [{ name: '*' }] }, /must be the name of a namespace/],
  [{ tls: {}, allowedNamespaces: [{ name: 'a', maxQuota: '1GB' }] }, /maxQuota.*64Ki to 8Gi/],
  [{ failover: { downAfter: '5s' } }, /spec.failover.downAfter.*must be a duration .*such as 90s/],
  [
    { failover: { downAfter: '5 minutes' } },
    /spec.failover.downAfter.*must be a duration .*such as 90s/,
  ],
  [{ failover: { downAfter: '1h' } }, /spec.failover.replaceAfter.*shorter than downAfter/],
  [
    { failover: { replaceAfter: 'never' } },
    /spec.failover.replaceAfter.*must be a duration .*such as 90s/,
  ],
  [{ deletionProtection: 'yes' }, /spec.deletionProtection.*boolean/],
];

const ACCEPTED: readonly JsonObject[] = [
  { version: '1.2.3-rc.1', clusterID: 'demo-1a2b3c4d-recovered-1' },
  { replication: 1, prophet: { replicas: 1 }, data: { replicas: 1 } },
  { prophet: { storage: { storageClassName: 'fast' } } },
  { data: { config: { 'shard-capacity': '64MiB', ballast: 0 } } },
  { data: { resources: { requests: { cpu: 2, memory: '8Gi' } } } },
  { data: { storage: { size: 1e10 } }, prophet: { storage: { size: '1.5e9' } } },
  { data: { template: { spec: { tolerations: [{ operator: 'Exists' }], hostNetwork: true } } } },
  { tls: {}, data: { config: { unprotected: 'true', 'auth-max-age': '2h' } } },
  { tls: { hosts: ['*.example.com', '10.0.0.1', '::1'], certificateDuration: '10m' } },
  { tls: { issuerRef: { name: 'a', kind: 'ClusterIssuer' }, sharedIssuer: true } },
  { tls: { mode: 'Disabled' } },
  { allowedNamespaces: [{ name: 'a' }] },
  { awaitRestore: true },
  { failover: { mode: 'Manual', downAfter: '1m30s', replaceAfter: '1h' } },
];

/** A pod is the reference for which of these are valid. */
const QUANTITIES: readonly unknown[] = [
  0,
  2,
  0.5,
  0.0001,
  1e3,
  1e12,
  -1,
  -0.5,
  true,
  [],
  ['1'],
  {},
  { value: 1 },
  '0.5',
  '.5',
  '5.',
  '+1',
  ' 1Gi ',
  '007',
  '1e3',
  '1E+3',
  '1e-3',
  '1.5Gi',
  '-1',
  '-1Mi',
  ...['n', 'u', 'm', 'k', 'M', 'G', 'T', 'P', 'E', 'Ki', 'Mi', 'Ti', 'Pi', 'Ei'].map(
    (s) => `1${s}`,
  ),
  '',
  '200MB',
  '1K',
  '1ki',
  '1gi',
  '1 Gi',
  '1,5',
  '1.2.3',
  '1e',
  '1e1.5',
  '1e3Mi',
  'much',
];

/** These can be corrected until the cluster is in use. */
const FIXED: readonly (readonly [change: JsonObject, complaint: RegExp])[] = [
  [{ awaitRestore: true }, /spec.awaitRestore.*only until the first write/],
  [{ replication: 1 }, /spec.replication.*restore the previous value, or create/],
  [{ clusterID: 'other' }, /spec.clusterID.*must equal status.clusterID/],
];

const kube = findProgram('kube');

suite('MatrixKVCluster on an API server', { skip: kube.skip }, () => {
  let started: ApiServer | undefined;
  const server = (): ApiServer => must(started, 'It was started');

  before(async () => {
    started = await ApiServer.start(kube);
    const definition = parse(await readFile(join(DEPLOY, 'crds/matrixkvclusters.yaml'), 'utf8'));
    const { status, body } = await server().call({
      method: 'POST',
      path: DEFINITIONS,
      body: definition,
    });
    assert.equal(status, 201, complaintIn(body));
    await until({ what: 'clusters are served', withinMs: SERVED_MS_MAX }, async () => {
      const answer = await make('first', SMALLEST, '?dryRun=All');
      return answer.status === 201 ? '' : `it answers ${answer.status}`;
    });
  });

  after(async () => {
    await started?.close();
  });

  function make(name: string, spec: unknown, query = ''): Promise<ApiResponse> {
    const head = { apiVersion: 'matrixkv.io/v1alpha1', kind: 'MatrixKVCluster' };
    const body = { ...head, metadata: { name }, spec };
    return server().call({ method: 'POST', path: `${CLUSTERS}${query}`, body });
  }

  test('the API server fills in every default', async () => {
    const { status, body } = await make('first', SMALLEST, '?dryRun=All');
    assert.equal(status, 201, String(body));
    assert.deepEqual(isObject(body) && body['spec'], {
      ...SMALLEST,
      image: { pullPolicy: 'IfNotPresent' },
      replication: 3,
      prophet: { replicas: 3, storage: { size: '2Gi' } },
      failover: { mode: 'Automatic', downAfter: '5m', replaceAfter: '15m' },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Delete' },
      deletionProtection: false,
      suspend: false,
      paused: false,
    });
  });

  for (const [over, complaint] of REFUSED) {
    test(`rejects ${JSON.stringify(over)}`, async () => {
      const { status, body } = await make('first', overlay(SMALLEST, over), '?dryRun=All');
      assert.match(complaintIn(body), complaint);
      assert.equal(status, 422);
    });
  }

  for (const over of ACCEPTED) {
    test(`accepts ${JSON.stringify(over)}`, async () => {
      const { status, body } = await make('first', overlay(SMALLEST, over), '?dryRun=All');
      assert.equal(status, 201, complaintIn(body));
    });
  }

  test('resources accept exactly the quantities that a container accepts', async () => {
    for (const [index, memory] of QUANTITIES.entries()) {
      const component = index % 2 === 0 ? 'data' : 'prophet';
      const list = index % 4 < 2 ? 'requests' : 'limits';
      const resources = { [list]: { memory } };
      const containers = [{ name: 'node', image: 'matrixkv', resources }];
      const pod = await server().call({
        method: 'POST',
        path: '/api/v1/namespaces/default/pods?dryRun=All',
        body: { metadata: { name: 'reference' }, spec: { containers } },
      });
      const spec = overlay(SMALLEST, { [component]: { resources } });
      const { status, body } = await make('first', spec, '?dryRun=All');
      const what = `${JSON.stringify(memory)}: ${complaintIn(body)}`;
      assert.equal(status, pod.status === 201 ? 201 : 422, what);
      if (status === 201) continue;
      assert.ok(complaintIn(body).includes(`spec.${component}.resources.${list}.memory`), what);
      if (typeof memory === 'string') assert.match(what, /such as 0.5, 500m or 200Mi/);
      if (['string', 'number'].includes(typeof memory)) assert.doesNotMatch(what, /<nil>/);
    }
  });

  for (const name of ['1st', 'a.b', 'orders-peers', 'a'.repeat(41)]) {
    test(`rejects the name ${name}`, async () => {
      assert.match(complaintIn((await make(name, SMALLEST, '?dryRun=All')).body), /metadata.name/);
    });
  }

  test('mutable fields can be changed, and a change of an immutable one is rejected with the reason', async () => {
    assert.equal((await make('changing', SMALLEST)).status, 201);
    const path = `${CLUSTERS}/changing`;
    const change = (spec: JsonObject, query = '') =>
      server().call({ method: 'PATCH', path: path + query, body: { spec }, contentType: MERGE });
    const accepts = async (spec: JsonObject): Promise<void> =>
      assert.equal(complaintIn((await change(spec, '?dryRun=All')).body), '');
    const report = async (type: string, status: string, reason: string): Promise<void> => {
      const condition = { type, status, reason, message: '', lastTransitionTime: new Date(0) };
      const body = { status: { clusterID: 'id', clusterVersion: 2, conditions: [condition] } };
      await server().call({ method: 'PATCH', path: `${path}/status`, body, contentType: MERGE });
    };
    for (const [spec] of FIXED) await accepts(spec);
    await report('Restored', 'False', 'Empty');
    await accepts({ awaitRestore: true, clusterID: 'other' });
    await report('Available', 'True', 'QuorumHealthy');
    for (const [spec, complaint] of FIXED) {
      assert.match(complaintIn((await change(spec)).body), complaint);
    }
    await accepts({ clusterID: 'id' });
    for (const storageClassName of ['slow', 'fast', null]) {
      assert.equal((await change({ data: { storage: { storageClassName } } })).status, 200);
    }
    for (const replicas of [5, 1, 3]) {
      assert.equal((await change({ prophet: { replicas } })).status, 200);
    }
    assert.match(
      complaintIn((await change({ prophet: { replicas: 2 } })).body),
      /spec.prophet.replicas/,
    );
    // A size typed too large must not be final, and smaller volumes are the operator's business.
    for (const size of ['10Ti', '1Gi']) {
      assert.equal((await change({ data: { storage: { size } } })).status, 200);
    }
  });

  test('a move from Prefer to Require needs a decision about the NetworkPolicy', async () => {
    assert.equal((await make('moving', { ...SMALLEST, tls: { mode: 'Prefer' } })).status, 201);
    const change = (networkPolicy: JsonObject) =>
      server().call({
        method: 'PATCH',
        path: `${CLUSTERS}/moving?dryRun=All`,
        contentType: MERGE,
        body: { spec: { tls: { mode: 'Require', networkPolicy } } },
      });
    assert.match(complaintIn((await change({})).body), /blocks other namespaces/);
    assert.equal((await change({ clients: [] })).status, 200);
    assert.equal((await change({ enabled: false })).status, 200);
  });

  test('kubectl scale changes the data nodes, within the same bounds', async () => {
    assert.equal((await make('scaling', SMALLEST)).status, 201);
    const path = `${CLUSTERS}/scaling/scale`;
    const scale = (replicas: number) =>
      server().call({ method: 'PATCH', path, body: { spec: { replicas } }, contentType: MERGE });
    assert.equal((await scale(6)).status, 200);
    assert.match(complaintIn((await scale(2)).body), /must be at least spec.replication/);
  });

  test('a misspelled field is named in a warning', async () => {
    const { status, warnings } = await make(
      'first',
      overlay(SMALLEST, { data: { replcas: 5 } }),
      '?dryRun=All&fieldValidation=Warn',
    );
    assert.deepEqual([status, /unknown field .*spec.data.replcas/.test(warnings)], [201, true]);
  });

  for (const file of readdirSync(join(DEPLOY, 'examples')).filter((one) => one.endsWith('.yaml'))) {
    test(`accepts ${file}`, async () => {
      const { metadata, spec } = parse(await readFile(join(DEPLOY, 'examples', file), 'utf8'));
      const answer = await make(metadata.name, spec, '?dryRun=All&fieldValidation=Strict');
      assert.equal(answer.status, 201, complaintIn(answer.body));
    });
  }
});

function complaintIn(body: unknown): string {
  return isObject(body) && typeof body['message'] === 'string' ? body['message'] : '';
}

function overlay(base: JsonObject, over: JsonObject): JsonObject {
  const joined = Object.entries(over).map(([name, value]) => {
    const below = base[name];
    return [name, isObject(below) && isObject(value) ? overlay(below, value) : value];
  });
  return { ...base, ...Object.fromEntries(joined) };
}
