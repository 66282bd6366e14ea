// Compares the output of `helm template` with golden files, for the sets of values in golden/.
// After a change, `GOLDEN_REWRITE=1 npx node --test test/deploy/chart/chart.test.ts` regenerates
// the files. Review the diff before committing it.

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { cp, mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { must } from '../../../src/lib/kernel/assert.ts';
import { isObject, type JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import { LABELS } from '../../../src/operator/cluster/names.ts';
import { runProgram } from '../../harness/programs.ts';
import { CHART, helm, template } from './rendered-chart.ts';

const ROOT = join(import.meta.dirname, '../../..');
const CRDS = join(ROOT, 'deploy/crds');
const CRD_FILES = readdirSync(CRDS);
const GOLDEN = join(import.meta.dirname, 'golden');
const isRewriting = process.env['GOLDEN_REWRITE'] === '1';

const { skip } = helm;

async function objects(...options: readonly string[]): Promise<readonly JsonObject[]> {
  const documents = parseAllDocuments(await template(...options));
  // Helm accepts a duplicate key, but Flux and Kustomize do not.
  assert.deepEqual(
    documents.flatMap(({ errors }) => errors.map(({ message }) => message)),
    [],
  );
  return documents.map((document): unknown => document.toJS()).filter(isObject);
}

/** The first object of this kind with these values. */
async function objectWith(values: object, kind: string): Promise<JsonObject> {
  const options = Object.entries({ crds: { install: false }, ...values }).map(
    ([name, value]) => `--set-json=${name}=${JSON.stringify(value)}`,
  );
  const found = (await objects(...options)).find((object) => object['kind'] === kind);
  return must(found, `The chart has a ${kind}`);
}

function describe(object: JsonObject): string {
  const { name = '', namespace = '-' } = isObject(object['metadata']) ? object['metadata'] : {};
  return `${object['kind']} ${namespace}/${name}`;
}

test('helm lint passes', { skip }, async () => {
  assert.match(await runProgram(helm, ['lint', '--strict', CHART]), /0 chart\(s\) failed/);
});

for (const file of readdirSync(GOLDEN).filter((name) => name.endsWith('.values.yaml'))) {
  const name = file.replace('.values.yaml', '');
  test(`the objects of ${name} match the golden file`, { skip }, async () => {
    const path = join(GOLDEN, `${name}.yaml`);
    // Versions of Helm differ in the blank lines after a document.
    const actual = (await template('--values', join(GOLDEN, file))).replace(
      /\n+(---\n|$)/g,
      '\n$1',
    );
    if (isRewriting) await writeFile(path, actual);
    assert.equal(actual, await readFile(path, 'utf8'));
  });
}

test('the chart has the same CRDs as deploy/crds', async () => {
  for (const file of CRD_FILES) {
    const copy = await readFile(join(CHART, 'files', file), 'utf8');
    assert.ok(copy === (await readFile(join(CRDS, file), 'utf8')), `${file}: run npm run gen`);
  }
});

test('the CRDs outlive the release, and crds.install=false omits them', { skip }, async () => {
  const isDefinition = (object: JsonObject) => object['kind'] === 'CustomResourceDefinition';
  const texts = await Promise.all(CRD_FILES.map((file) => readFile(join(CRDS, file), 'utf8')));
  const definitions = texts.map((text) => parse(text));
  assert.deepEqual(new Set((await objects()).filter(isDefinition)), new Set(definitions));
  for (const { metadata } of definitions) {
    assert.equal(metadata.annotations['helm.sh/resource-policy'], 'keep');
  }
  assert.deepEqual((await objects('--set', 'crds.install=false')).filter(isDefinition), []);
});

test('the chart has the version of the product', async () => {
  const chart = parse(await readFile(join(CHART, 'Chart.yaml'), 'utf8'));
  const { version } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8'));
  assert.deepEqual([chart.version, chart.appVersion], [version, version]);
});

test('the operator has no permissions outside the namespaces that it watches', {
  skip,
}, async () => {
  const options = ['rbac.readNodes=false', 'rbac.extendUserRoles=false', 'test.cluster=demo'];
  const narrow = ['--set', `watchNamespaces={one,two},${options.join(',')}`];
  const rights = (await objects(...narrow)).map(describe).filter((line) => line.includes('Role'));
  assert.deepEqual(
    rights.filter((line) => line.startsWith('ClusterRole')),
    [],
  );
  const bindings = rights.filter((line) => line.startsWith('RoleBinding'));
  assert.deepEqual([...new Set(bindings.map((line) => line.split(/[ /]/)[1]))].sort(), [
    'matrixkv-system',
    'one',
    'two',
  ]);
});

const SECRET_VERBS: readonly (readonly [value: string, verbs: readonly string[]])[] = [
  ['true', ['get', 'create', 'patch', 'delete']],
  ['false', []],
  // `helm upgrade --reuse-values` does not add the defaults of a newer chart.
  ['null', ['get', 'create', 'patch', 'delete']],
];

for (const [value, verbs] of SECRET_VERBS) {
  test(`rbac.manageSecrets=${value} allows [${verbs}] on Secrets`, { skip }, async () => {
    const only = ['--show-only', 'templates/rbac.yaml', '--set', `rbac.manageSecrets=${value}`];
    const rules: { readonly resources?: string[]; readonly verbs: string[] }[] = (
      await objects(...only)
    ).flatMap((object) => Object(object).rules ?? []);
    const onSecrets = rules.filter(({ resources }) => resources?.includes('secrets'));
    assert.deepEqual(
      onSecrets.flatMap((rule) => rule.verbs),
      verbs,
    );
  });
}

const OPENSHIFT = ['--api-versions', 'security.openshift.io/v1'];
const USER_IDS: readonly (readonly [options: readonly string[], areFixed: boolean])[] = [
  [[], true],
  [OPENSHIFT, false],
  [['--set', 'platformAssignsUserIds=Always'], false],
  [[...OPENSHIFT, '--set', 'platformAssignsUserIds=Never'], true],
];

for (const [options, areFixed] of USER_IDS) {
  const verb = areFixed ? 'fixes' : 'omits';
  test(`the chart ${verb} user IDs with [${options.join(' ')}]`, { skip }, async () => {
    const text = await template(...options);
    assert.equal(/runAsUser|runAsGroup|fsGroup/.test(text), areFixed);
    assert.equal(/PLATFORM_ASSIGNS_USER_IDS\s+value: "true"/.test(text), !areFixed);
    assert.equal(text.match(/runAsNonRoot: true/g)?.length, 2);
  });
}

test('the chart is a conditional subchart, also under an alias', { skip }, async () => {
  await using parent = await mkdtempDisposable(join(tmpdir(), 'matrixkv-parent-'));
  await cp(CHART, join(parent.path, 'charts/matrixkv-operator'), { recursive: true });
  const dependency = { name: 'matrixkv-operator', version: '>=0.0.0-0', alias: 'kvOperator' };
  const dependencies = [{ ...dependency, condition: 'kvOperator.enabled' }];
  const chart = { apiVersion: 'v2', name: 'platform', version: '1.0.0', dependencies };
  await writeFile(join(parent.path, 'Chart.yaml'), JSON.stringify(chart));
  const render = (isEnabled: boolean): Promise<string> => {
    const values = `global.region=eu,kvOperator.enabled=${isEnabled}`;
    return runProgram(helm, ['template', 'all', parent.path, '--set', values]);
  };
  assert.match(await render(true), /^kind: Deployment\nmetadata:\n {2}name: all-kvoperator$/m);
  assert.equal((await render(false)).trim(), '');
});

test("a user's labels and annotations replace the chart's, except in selectors", {
  skip,
}, async () => {
  const own = { 'app.kubernetes.io/part-of': 'platform', 'app.kubernetes.io/version': '' };
  const podLabels = { ...own, 'app.kubernetes.io/name': 'a', 'app.kubernetes.io/instance': 'b' };
  const podAnnotations = { 'prometheus.io/scrape': 'false' };
  const { spec } = Object(await objectWith({ podLabels, podAnnotations }, 'Deployment'));
  assert.partialDeepStrictEqual(spec.template.metadata, {
    labels: { ...own, ...spec.selector.matchLabels, [LABELS.operator]: 'true' },
    annotations: { ...podAnnotations, 'prometheus.io/port': '8080' },
  });
  const monitoring = {
    podMonitors: 'Always',
    prometheusRule: 'Always',
    podMonitorLabels: podLabels,
  };
  const rule = await objectWith({ monitoring }, 'PrometheusRule');
  assert.partialDeepStrictEqual(rule['metadata'], { labels: podLabels });
});

const DIGEST = `sha256:${'0a'.repeat(32)}`;
const APP_VERSION: string = parse(await readFile(join(CHART, 'Chart.yaml'), 'utf8')).appVersion;
const IMAGES: readonly (readonly [values: object, image: string, version: string])[] = [
  [{ tag: '1.2.3-rc.1' }, 'kv:1.2.3-rc.1', '1.2.3-rc.1'],
  [{ tag: `1.2.3@${DIGEST}` }, `kv:1.2.3@${DIGEST}`, '1.2.3'],
  [{ tag: DIGEST }, `kv:${APP_VERSION}@${DIGEST}`, APP_VERSION],
  [{ tag: `@${DIGEST}` }, `kv:${APP_VERSION}@${DIGEST}`, APP_VERSION],
  [{ repository: 'kv@sha256', tag: DIGEST.slice(7) }, `kv@${DIGEST}`, APP_VERSION],
  [{ tag: 'latest' }, 'kv:latest', APP_VERSION],
];

for (const [values, image, version] of IMAGES) {
  test(`helm test runs the operator's image ${image} in every pod`, { skip }, async () => {
    const all = { image: { repository: 'kv', ...values } };
    const [operator] = Object(await objectWith(all, 'Deployment')).spec.template.spec.containers;
    const pod = await objectWith(all, 'Pod');
    assert.deepEqual([operator.image, Object(pod).spec.containers[0].image], [image, image]);
    const repository = { name: 'MATRIXKV_OPERATOR_IMAGE_REPOSITORY', value: 'kv' };
    assert.partialDeepStrictEqual(operator.env, [repository]);
    const node = { template: { spec: { containers: [{ name: 'node', image }] } } };
    assert.partialDeepStrictEqual(testSpecOf(pod), { version, prophet: node, data: node });
  });
}

test("helm test pulls and places its pods like the operator's", { skip }, async () => {
  const terms = [{ matchExpressions: [{ key: 'pool', operator: 'Exists' }] }];
  const nodeAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms },
  };
  const placement = {
    nodeSelector: { 'kubernetes.io/arch': 'arm64' },
    tolerations: [{ key: 'system', operator: 'Exists' }],
    affinity: { nodeAffinity },
  };
  const image = { pullPolicy: 'Always', pullSecrets: [{ name: 'registry' }] };
  const podAntiAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'a' }],
  };
  const affinity = { nodeAffinity, podAntiAffinity };
  const pod = await objectWith({ ...placement, affinity, image, priorityClassName: 'high' }, 'Pod');
  assert.partialDeepStrictEqual(pod['spec'], {
    ...placement,
    priorityClassName: 'high',
    imagePullSecrets: image.pullSecrets,
    containers: [{ imagePullPolicy: 'Always' }],
  });
  const node = { template: { spec: placement } };
  assert.partialDeepStrictEqual(testSpecOf(pod), { image, prophet: node, data: node });
  assert.doesNotMatch(JSON.stringify(pod), /podAntiAffinity/);
});

/** The spec of the cluster that the pod of `helm test` creates. */
function testSpecOf(pod: JsonObject): unknown {
  return JSON.parse(Object(pod).spec.containers[0].args.at(-1).replace('--make=', ''));
}

const MISTAKES: readonly (readonly [mistake: string, complaint: RegExp])[] = [
  ['image.repository=r.example/matrixkv:0.1.0', /put it in image.tag/],
  ['replica=1', /replica/],
  ['image.repo=matrixkv', /repo/],
  ['replicas=two', /replicas/],
  ['watchNamespaces=kv', /watchNamespaces/],
  ['watchNamespaces={Kv}', /watchNamespaces/],
  ['monitoring.podMonitors=true', /podMonitors/],
  ['monitoring.prometheusRule=true', /prometheusRule/],
  ['monitoring.alerts.HotShard.enabled=false', /no alert HotShard.+MatrixKVHotShard/],
  ['monitoring.alerts.MatrixKVHotShard.disabled=true', /disabled/],
  ['monitoring.alertLabels.my-team=storage', /my-team/],
  ['crds.install=maybe', /install/],
];

for (const [mistake, complaint] of MISTAKES) {
  test(`the chart rejects ${mistake}`, { skip }, async () => {
    await assert.rejects(template('--set', mistake), complaint);
  });
}
