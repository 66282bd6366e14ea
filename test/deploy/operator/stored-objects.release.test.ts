// What the operator writes, where the real API server stores something else or rejects it:
// defaults, rounded values, the changes of webhooks, and foreign text.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, suite, type TestContext, test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SUPPORTED_CLUSTER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import type { MatrixKVBackup } from '../../../src/operator/backup/resources.ts';
import { applyStatus, hasStatus } from '../../../src/operator/execute/object-writer.ts';
import { KINDS, type Kind } from '../../../src/operator/kube/kube-client.ts';
import { conditionOf } from '../../../src/operator/model/world.ts';
import { EventRecorder } from '../../../src/operator/runtime/event-recorder.ts';
import { findProgram } from '../../harness/programs.ts';
import { BACKUP } from '../crds/backup-definition-cases.ts';
import { startWebhook } from './mutating-webhook.ts';
import { type ControlPlane, Scenario, startControlPlane } from './operator-harness.ts';

const CONTINUOUS = { ...BACKUP, schedule: undefined, continuous: {} };
/** Every UTF-16 code unit but the surrogates, some between spaces, and one surrogate pair. */
const CHARACTERS = Array.from({ length: 0x10000 }, (_, code) => String.fromCharCode(code))
  .filter((character) => character.isWellFormed())
  .concat(' \u0085 ', ' \u2028 ', ' \u2029 ', '\u{1f4a5}')
  .join('');

const kube = findProgram('kube');
let started: ControlPlane | undefined;
const plane = (): ControlPlane => must(started, 'The control plane was started');
let namespaces = 0;

suite('Objects on a control plane', { skip: kube.skip, concurrency: true }, () => {
  before(async () => {
    started = await startControlPlane(kube, [KINDS.backup, KINDS.restore, KINDS.keyspace]);
  });
  after(() => started?.server.close());

  test('pods lose a ServiceAccount that the spec no longer names', dropAccounts);
  test('a backup whose Deployment is mutated comes to rest, and drift is repaired', mutateBackup);
  test("a keyspace's Service that is mutated comes to rest", mutateService);
  test('a status and an event hold any text', writeAnyText);
  test('a crash log with control characters reaches the status', reportCrash);
});

async function dropAccounts(t: TestContext): Promise<void> {
  const s = await open(t);
  const untilAccount = (kind: Kind, name: string, account: string): Promise<void> =>
    s.untilEqual(async () => {
      const text = JSON.stringify(Object(await s.get(kind, name)).spec);
      return /"serviceAccountName":"(.*?)"/.exec(text)?.[1] ?? 'default';
    }, account);
  for (const [name, spec, kind] of [
    ['nightly', BACKUP, KINDS.cronJob],
    ['always', CONTINUOUS, KINDS.deployment],
  ] as const) {
    const change = (s3: JsonObject): Promise<void> =>
      s.patch(KINDS.backup, name, { spec: { destination: { s3 } } });
    await s.create(KINDS.backup, name, { spec });
    await untilAccount(kind, `${name}-backup`, 'default');
    await change({ serviceAccountName: 'writer', credentialsSecret: null });
    await untilAccount(kind, `${name}-backup`, 'writer');
    await change({ serviceAccountName: null, credentialsSecret: 's3' });
    await untilAccount(kind, `${name}-backup`, 'default');
  }
  for (const serviceAccountName of ['nodes', '']) {
    await s.changeSpec({ prophet: { template: { spec: { serviceAccountName } } } });
    await untilAccount(KINDS.statefulSet, 'demo-prophet', serviceAccountName || 'default');
  }
}

async function mutateBackup(t: TestContext): Promise<void> {
  const s = await open(t);
  const labels = { app: 'a' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'a', image: 'a' }] } };
  const spec = { selector: { matchLabels: labels }, template };
  const webhook = await startWebhook(t, {
    server: plane().server,
    scenario: s,
    sample: sampleOf(KINDS.deployment, spec),
    mutate: () => [
      { op: 'add', path: '/spec/template/spec/tolerations', value: [{ operator: 'Exists' }] },
      { op: 'add', path: '/spec/template/spec/containers/0/imagePullPolicy', value: 'Always' },
    ],
  });
  s.follower = await serveLag(t);
  const pod = { resources: { requests: { cpu: '0.0001', memory: '0.1Gi' } } };
  await s.create(KINDS.backup, 'always', { spec: { ...CONTINUOUS, pod } });
  await runPod(s, { state: { running: { startedAt: '2020-01-01T00:00:00Z' } } });
  await s.untilEqual(async () => (await readyOf(s))?.reason, 'Following');
  await assertAtRest(s, { kind: KINDS.backup, name: 'always', webhook });
  await s.patch(KINDS.deployment, 'always-backup', { spec: { replicas: 0 } });
  await s.untilEqual(
    async () => Object(await s.get(KINDS.deployment, 'always-backup')).spec.replicas,
    1,
  );
}

async function mutateService(t: TestContext): Promise<void> {
  const s = await open(t);
  const webhook = await startWebhook(t, {
    server: plane().server,
    scenario: s,
    sample: sampleOf(KINDS.service, { ports: [{ port: 1 }] }),
    mutate: () => [{ op: 'add', path: '/spec/ports/0/appProtocol', value: 'grpc' }],
  });
  await s.create(KINDS.keyspace, 'app', { spec: { cluster: 'demo' } });
  await s.untilEqual(async () => (await s.names(KINDS.service)).includes('app-etcd'), true);
  await assertAtRest(s, { kind: KINDS.keyspace, name: 'app', webhook });
}

async function writeAnyText(t: TestContext): Promise<void> {
  const s = await Scenario.open(t, plane(), 'text');
  const about = await s.create(KINDS.backup, 'always', { spec: CONTINUOUS });
  const read = (): Promise<MatrixKVBackup> => s.get(KINDS.backup, 'always');
  const ports = { clock: new SystemClock(), random: new SeededRandom(1), observer: NOOP_OBSERVER };
  const events = new EventRecorder({ ...ports, api: s.admin, identity: 'test' });
  const storable = must(CHARACTERS.match(/.{1,8000}/gsu) ?? undefined, 'There are characters');
  const others = ['half a pair: \ud83d', `a${'\u{1f4a5}'.repeat(40_000)}`];
  for (const message of [...storable, ...others]) {
    const lastFailure = { job: 'a', time: '2020-01-01T00:00:00Z', reason: 'Failed', message };
    const status = { observedGeneration: 1, lastFailure };
    await applyStatus(s.admin, await read(), status);
    const stored = await read();
    assert.ok(hasStatus(stored, status), 'The status would be written again');
    if (storable.includes(message)) assert.ok(stored.status?.lastFailure?.message === message);
    events.record({ about, type: 'Warning', reason: 'Failed', message });
  }
  await events.close();
  assert.equal((await s.list(KINDS.event)).length, storable.length + others.length);
}

async function reportCrash(t: TestContext): Promise<void> {
  const s = await open(t);
  await s.create(KINDS.backup, 'always', { spec: CONTINUOUS });
  const terminated = { exitCode: 5, message: `${'\u{1f4a5}'.repeat(900)}\x7fELF\x9b!` };
  await runPod(s, { state: { waiting: {} }, lastState: { terminated } });
  await s.untilEqual(async () => (await readyOf(s))?.message?.includes('\x7fELF\x9b!'), true);
}

async function open(t: TestContext): Promise<Scenario> {
  const s = await Scenario.open(t, plane(), `objects-${++namespaces}`);
  s.clusterVersion = SUPPORTED_CLUSTER_VERSION;
  await s.createCluster();
  await s.startOperator({ withBackups: true, withKeyspaces: true });
  await s.untilReason('AllHealthy');
  return s;
}

/** Reports a keyspace that is saved, in place of the pod's metrics port. Returns its URL. */
async function serveLag(t: TestContext): Promise<string> {
  const server = createServer(({ url }, response) => {
    response.statusCode = url === '/metrics' ? 200 : 404;
    response.end('matrixkv_backup_follow_lag_seconds{keyspace="app"} 0\n');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${Object(server.address()).port}`;
}

function sampleOf({ apiVersion, kind }: Kind, spec: JsonObject) {
  return { apiVersion, kind, metadata: { name: 'sample' }, spec };
}

/** Reconciles the resource repeatedly. After the first times, the webhook must see no write. */
async function assertAtRest(
  s: Scenario,
  { kind, name, webhook }: { kind: Kind; name: string; webhook: { readonly calls: number } },
): Promise<void> {
  const calls: number[] = [];
  for (let round = 0; round < 4; round++) {
    // The operator corrects this status, which shows that it has reconciled.
    await s.patch(kind, `${name}/status`, { status: { observedGeneration: 0 } });
    await s.untilEqual(async () => Object(await s.get(kind, name)).status.observedGeneration, 1);
    calls.push(webhook.calls);
  }
  assert.equal(calls.at(-1), calls.at(-3));
}

async function readyOf(s: Scenario): Promise<ReturnType<typeof conditionOf>> {
  return conditionOf(await s.get<MatrixKVBackup>(KINDS.backup, 'always'), 'Ready');
}

/** Runs the pod of the continuous backup, in place of the Deployment controller and a kubelet. */
async function runPod(s: Scenario, states: JsonObject): Promise<void> {
  await s.untilEqual(() => s.names(KINDS.deployment), ['always-backup']);
  const { template } = Object(await s.get(KINDS.deployment, 'always-backup')).spec;
  await s.create(KINDS.pod, 'always', template);
  const container = { name: 'mkv', image: 'mkv', imageID: '', ready: false, restartCount: 0 };
  const status = {
    phase: 'Running',
    podIP: '127.0.0.1',
    containerStatuses: [{ ...container, ...states }],
  };
  await s.patch(KINDS.pod, 'always/status', { status });
}
