// What the operator reports about continuous backups, with the real API server and Job controller.
// No container runs there, so the test runs the pods' commands as processes beside a real node,
// with a temporary folder in place of /mnt.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { EPOCH_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import type { MatrixKVBackup } from '../../../src/operator/backup/resources.ts';
import { KINDS, type Kind } from '../../../src/operator/kube/kube-client.ts';
import type { KubeObject } from '../../../src/operator/kube/objects.ts';
import { conditionOf } from '../../../src/operator/model/world.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { findProgram } from '../../harness/programs.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { Scenario, startControlPlane } from './operator-harness.ts';
import { SMALL, shrink } from './operator-tls-scenarios.ts';

interface Bench {
  readonly s: Scenario;
  readonly node: MkvNode;
  readonly mounts: string;
}

const kube = findProgram('kube');

test("tenants' own backups share a pod, and report what is saved and intact", {
  skip: kube.skip,
}, async (t) => {
  const { team, ...bench } = await start(t);
  const { s, mounts } = bench;
  const backedUp = (name: string, reason: string) =>
    untilReason(team, { kind: KINDS.keyspace, name, type: 'BackedUp', reason });
  const backup = (name: string, type: string, reason: string) =>
    untilReason(s, { kind: KINDS.backup, name, type, reason });
  for (const name of ['a', 'b']) {
    await team.create(KINDS.keyspace, name, { spec: { cluster: 'kv/demo' } });
    await untilReason(team, { kind: KINDS.keyspace, name, type: 'Ready', reason: 'Available' });
    await backedUp(name, 'NoBackup');
    const destination = { persistentVolumeClaim: { claimName: 'backups', path: name } };
    const spec = { cluster: 'demo', keyspace: `team/${name}`, continuous: {}, destination };
    await s.create(KINDS.backup, name, { spec: { ...spec, encryptionKey: { secretName: name } } });
    await backup(name, 'Verified', 'AwaitingFirstBackup');
  }
  await s.untilEqual(() => s.names(KINDS.networkPolicy), ['demo-continuous-backups', 'demo-nodes']);

  // The Secret of b is missing.
  const key = randomBytes(32).toString('base64');
  for (const path of ['targets/a', 'encryption']) {
    await mkdir(join(mounts, path), { recursive: true });
    await writeFile(join(mounts, path, 'key'), key);
  }
  await runPool(t, bench, '4ns-team-a');
  const failed = await backup('b', 'Ready', 'BackupFailed');
  assert.match(conditionOf(failed, 'Ready')?.message ?? '', /Cannot use the key file/);
  await backedUp('b', 'AwaitingFirstBackup');
  const { status: saved } = await backup('a', 'Ready', 'Following');
  const { status: shown } = await backedUp('a', 'ContinuousBackup');
  assert.equal(shown?.restorable?.from, must(saved?.restorable, 'The backup has a period').from);
  assert.doesNotMatch(JSON.stringify(shown), /backups|team-b/);

  const chunks = await readdir(join(mounts, 'backups/a/chunks'), {
    recursive: true,
    withFileTypes: true,
  });
  const chunk = must(
    chunks.find((entry) => entry.isFile()),
    'The backup has a chunk',
  );
  const path = join(chunk.parentPath, chunk.name);
  const intact = await readFile(path);
  await writeFile(path, intact.subarray(1));
  await runVerification(bench);
  const { status: damaged } = await backup('a', 'Verified', 'Damaged');
  assert.deepEqual(damaged?.lastVerification?.damagedKeyspaces, ['4ns-team-a']);
  await backedUp('a', 'BackupDamaged');
  await writeFile(path, intact);
  await s.delete(KINDS.job, 'a-verify');
  await runVerification(bench);
  await backup('a', 'Verified', 'Intact');
  await backedUp('a', 'ContinuousBackup');

  for (const name of ['a', 'b']) await s.delete(KINDS.backup, name);
  await s.untilEqual(() => s.names(KINDS.deployment), []);
  assert.equal((await backedUp('a', 'NoBackup')).status?.restorable, undefined);
});

test('a backup outlives its MatrixKVKeyspace, and then its keyspace, without a lag', {
  skip: kube.skip,
}, async (t) => {
  const bench = await start(t);
  const { s, node, mounts } = bench;
  const backup = (type: string, reason: string) =>
    untilReason(s, { kind: KINDS.backup, name: 'own', type, reason });
  await s.create(KINDS.keyspace, 'own', { spec: { cluster: 'demo' } });
  await untilReason(s, { kind: KINDS.keyspace, name: 'own', type: 'Ready', reason: 'Available' });
  const destination = { persistentVolumeClaim: { claimName: 'backups' } };
  const spec = { cluster: 'demo', keyspace: 'own', continuous: {}, destination };
  await s.create(KINDS.backup, 'own', { spec });
  await backup('Ready', 'Starting');
  await s.delete(KINDS.keyspace, 'own');
  await backup('Orphaned', 'AdminCertificate');
  await mkdir(join(mounts, 'targets'));
  await runPool(t, bench, 'own');
  await backup('Ready', 'Following');

  await node.ok(['keyspace', 'delete', 'own', '--yes']);
  const read = async (path: string): Promise<string> => (await fetch(s.follower + path)).text();
  await s.untilEqual(async () => (await read('/coverage')).includes('isMissing'), true);
  assert.match(await read('/metrics'), /lag_seconds\{keyspace="own"\} 0$/m);
  // A change spares the test the minute until the next poll.
  await s.patch(KINDS.backup, 'own', { metadata: { labels: { poll: 'now' } } });
  const { status } = await backup('Stale', 'KeyspaceDeleted');
  assert.ok(status?.restorable);
});

test('a backup stays with its tenant when another one gets the name', {
  skip: kube.skip,
}, async (t) => {
  const { s, team } = await start(t);
  const moveIn = async (): Promise<string | undefined> => {
    const spec = { cluster: 'kv/demo', reclaimPolicy: 'Delete' };
    const { metadata } = await team.create(KINDS.keyspace, 'a', { spec });
    await untilReason(team, {
      kind: KINDS.keyspace,
      name: 'a',
      type: 'Ready',
      reason: 'Available',
    });
    return metadata.uid;
  };
  const owners = async (): Promise<unknown> => {
    const workloads = JSON.stringify([await s.list(KINDS.cronJob), await s.list(KINDS.deployment)]);
    return Array.from(workloads.matchAll(/first-?owner\W+([\w-]{36})/gi), ([, uid]) => uid);
  };
  const annotate = async (annotations: JsonObject): Promise<void> => {
    for (const name of ['nightly', 'always'])
      await s.patch(KINDS.backup, name, { metadata: { annotations } });
  };
  const first = await moveIn();
  const destination = { persistentVolumeClaim: { claimName: 'backups' } };
  const spec = { cluster: 'demo', keyspace: 'team/a', destination };
  await s.create(KINDS.backup, 'nightly', { spec: { ...spec, schedule: '0 0 1 1 *' } });
  await s.create(KINDS.backup, 'always', { spec: { ...spec, continuous: {} } });
  await s.untilEqual(owners, [first, first]);

  await team.delete(KINDS.keyspace, 'a');
  await team.untilEqual(() => team.names(KINDS.keyspace), []);
  const second = await moveIn();
  await annotate({ poll: 'now' });
  for (const name of ['nightly', 'always'])
    await untilReason(s, { kind: KINDS.backup, name, type: 'Ready', reason: 'KeyspaceReplaced' });
  await untilReason(team, {
    kind: KINDS.keyspace,
    name: 'a',
    type: 'BackedUp',
    reason: 'NoBackup',
  });
  assert.deepEqual(await owners(), [first, first]);
  await annotate({ 'matrixkv.io/first-owner': null });
  await s.untilEqual(owners, [second, second]);
});

async function start(t: TestContext): Promise<Bench & { readonly team: Scenario }> {
  const [node, mounts] = await Promise.all([MkvNode.start(), makeDirectory()]);
  t.after(() => node.close());
  const plane = await startControlPlane(kube, [KINDS.backup, KINDS.restore, KINDS.keyspace]);
  const [s, team] = [await Scenario.open(t, plane, 'kv'), await Scenario.open(t, plane, 'team')];
  t.after(() => plane.server.close());
  shrink(s);
  s.clusterVersion = EPOCH_VERSION;
  s.keyspaceNode = node.url;
  s.otherNamespaces = ['team'];
  await s.createCluster({ ...SMALL, allowedNamespaces: [{ name: 'team' }], tls: {} });
  await s.startOperator({ withBackups: true, withKeyspaces: true });
  await s.untilReason('AllHealthy');
  return { s, team, node, mounts };
}

async function runPool(
  t: TestContext,
  { s, node, mounts }: Bench,
  keyspace: string,
): Promise<void> {
  await node.ok(['set', 'key', 'value', '--keyspace', keyspace]);
  const [deployment, ...others] = await s.list(KINDS.deployment);
  assert.deepEqual(others, []);
  const { template } = Object(deployment).spec;
  const targets: string = template.metadata.annotations['matrixkv.io/targets'];
  await writeFile(join(mounts, 'targets/targets.json'), targets.replaceAll('/mnt/', `${mounts}/`));
  const address = `127.0.0.1:${await findFreePorts(1)}`;
  const follower = node.spawn([...argsOf(template, mounts), `--metrics-listen=${address}`]);
  t.after(async () => {
    follower.signal('SIGKILL');
    await follower.ended;
    await removeDirectory(mounts);
  });
  await untilOutput(follower, /Created backup/);
  s.follower = `http://${address}`;
  await setState(s, await s.create(KINDS.pod, 'pool', template), {
    phase: 'Running',
    state: { running: {} },
  });
}

async function runVerification({ s, node, mounts }: Bench): Promise<void> {
  const where = { namespace: s.namespace, labelSelector: 'batch.kubernetes.io/job-name=a-verify' };
  let pod: KubeObject | undefined;
  await s.untilEqual(async () => {
    const { items } = await s.admin.list(KINDS.pod, where);
    pod = items.find((one) => Object(one).status.phase === 'Pending');
    return pod !== undefined;
  }, true);
  const file = join(mounts, 'result');
  const pending = must(pod, 'The Job has a pod');
  const { code } = await node.mkv([...argsOf(pending, mounts), `--result-file=${file}`]);
  const terminated = { exitCode: code, message: await readFile(file, 'utf8') };
  await setState(s, pending, { phase: code === 0 ? 'Succeeded' : 'Failed', state: { terminated } });
}

/** Without the last one, which says where the command reports. */
function argsOf(pod: object, mounts: string): readonly string[] {
  const args: readonly string[] = Object(pod).spec.containers[0].args;
  return args.slice(0, -1).map((arg) => arg.replace('/mnt/', `${mounts}/`));
}

function setState(s: Scenario, pod: KubeObject, { phase, state }: JsonObject): Promise<void> {
  const container = {
    name: 'mkv',
    image: 'mkv',
    imageID: '',
    ready: false,
    restartCount: 0,
    state,
  };
  const status = { phase, podIP: '10.0.0.2', containerStatuses: [container] };
  return s.patch(KINDS.pod, `${pod.metadata.name}/status`, { status });
}

/** The status of a keyspace has a part of the fields of a backup's. */
async function untilReason(
  s: Scenario,
  { kind, name, type, reason }: { kind: Kind; name: string; type: string; reason: string },
): Promise<MatrixKVBackup> {
  let resource: MatrixKVBackup | undefined;
  await s.untilEqual(async () => {
    resource = await s.get<MatrixKVBackup>(kind, name);
    return conditionOf(resource, type)?.reason === reason ? reason : resource.status;
  }, reason);
  return must(resource, 'The resource was read');
}
