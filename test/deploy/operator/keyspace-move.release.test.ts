// A MatrixKVKeyspace moves between two clusters, with the real API server, real nodes and the real
// mkv. Its clients are a kube-apiserver, and one with a certificate that is signed as by Kamaji.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, suite, type TestContext, test } from 'node:test';
import { EtcdClient } from '../../../src/cli/keyspace/copy/etcd-client.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { JsonObject } from '../../../src/lib/kernel/json-reader.ts';
import { trustOnly } from '../../../src/lib/wire/tcp/server-trust.ts';
import { LABELS } from '../../../src/operator/cluster/names.ts';
import { applyStatus } from '../../../src/operator/execute/object-writer.ts';
import { type MatrixKVKeyspace, SWITCH_TO } from '../../../src/operator/keyspace/resource.ts';
import { KINDS } from '../../../src/operator/kube/kube-client.ts';
import { conditionOf } from '../../../src/operator/model/world.ts';
import { ApiServer } from '../../harness/api-server.ts';
import { findProgram } from '../../harness/programs.ts';
import { pause, until } from '../../harness/until.ts';
import {
  type Clusters,
  OPERATOR,
  runMovePod,
  startClusters,
  startService,
} from './move-harness.ts';
import { type ControlPlane, Scenario, startControlPlane } from './operator-harness.ts';
import { credentialsIn, signedBy, untilKeyspace } from './tenant-harness.ts';

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';

const kube = findProgram('kube');
let started: ControlPlane | undefined;
const plane = (): ControlPlane => must(started, 'The control plane was started');

suite('Moves of a keyspace', { skip: kube.skip }, () => {
  before(async () => {
    started = await startControlPlane(kube, [KINDS.keyspace, KINDS.backup, KINDS.restore]);
  });
  after(() => started?.server.close());

  test('a control plane keeps its writes and its watches when it moves', moveControlPlane);
  test('a move outlasts a killed Job, lost responses and restarts of the operator', moveWithFaults);
  test('a move keeps its source if the copy is lost, and can return to it', moveWithLostCopy);
});

async function moveControlPlane(t: TestContext): Promise<void> {
  const s = await Scenario.open(t, plane(), 'secure');
  const clusters = await startClusters(t, s, { hasTls: true });
  await s.create(KINDS.keyspace, 'shop', { spec: { cluster: 'demo', quota: '64Mi' } });
  await untilIn(clusters, 'demo');
  const unchanged = await credentialsIn(s, 'shop-etcd');
  const rejects = async (spec: JsonObject, reason: RegExp): Promise<void> => {
    await s.patch(KINDS.keyspace, 'shop', { spec });
    assert.match(await untilMoving(clusters, 'MoveRejected'), reason);
    await untilKeyspace(s, { name: 'shop', reason: 'Available' });
    assert.deepEqual(await credentialsIn(s, 'shop-etcd'), unchanged);
  };
  const addBackup = (cluster: string) => {
    const destination = { persistentVolumeClaim: { claimName: cluster } };
    return s.create(KINDS.backup, cluster, { spec: { cluster, continuous: {}, destination } });
  };
  await addBackup('demo');
  await rejects({ cluster: 'nxet' }, /has no MatrixKVCluster nxet/);
  await rejects({ cluster: 'other/next' }, /only within its namespace/);
  await rejects({ cluster: 'next' }, /set spec.clientAuthority/);
  await rejects({ clientAuthority: true }, /no backup would cover/);
  await addBackup('next');
  await untilMoving(clusters, 'WaitingForClients');

  const address = await startService(t, clusters, 'shop-etcd');
  const files = await clusters.mount('shop-etcd');
  const tenant = await ApiServer.start(kube, {
    'etcd-servers': `https://${address}`,
    'etcd-cafile': join(files, 'ca.crt'),
    'etcd-certfile': join(files, 'tls.crt'),
    'etcd-keyfile': join(files, 'tls.key'),
  });
  t.after(() => tenant.kill().then(() => tenant.close()));
  const maps = startWriter(t, {
    async write(name) {
      const body = { metadata: { name } };
      assert.equal((await tenant.call({ method: 'POST', path: CONFIG_MAPS, body })).status, 201);
    },
    // This list comes from the cache, which only a working watch fills.
    async list() {
      const path = `${CONFIG_MAPS}?resourceVersion=0`;
      const { items } = Object((await tenant.call({ method: 'GET', path })).body);
      return items.map((one: MatrixKVKeyspace) => one.metadata.name);
    },
  });
  const signed = await signedBy(s, 'shop-etcd-ca', 'root');
  const keys = startWriter(t, keysAt(t, { address, secureContext: trustOnly(signed.ca, signed) }));
  await Promise.all([maps.untilWritten(), keys.untilWritten()]);
  assert.deepEqual(await s.names(KINDS.job), []);

  await s.patch(KINDS.keyspace, 'shop', { metadata: { annotations: { [SWITCH_TO]: 'next' } } });
  await runMovePod(clusters);
  await untilIn(clusters, 'next');
  t.diagnostic(`kube-apiserver: ${await maps.verify()}; etcd client: ${await keys.verify()}`);
  assert.equal((await clusters.demo.mkv('keyspace', 'show', 'shop')).code, 1);
  const shown = JSON.parse((await clusters.next.mkv('keyspace', 'show', 'shop')).out);
  assert.deepEqual([shown.quotaBytes, shown.owner.released], [2 ** 26, false]);
  const resource: MatrixKVKeyspace = await s.get(KINDS.keyspace, 'shop');
  assert.equal(conditionOf(resource, 'BackedUp')?.reason, 'AwaitingFirstBackup');
  const last = await credentialsIn(s, 'shop-etcd');
  assert.equal(last.ca, (await credentialsIn(s, 'next-node')).ca);
  await keysAt(t, { address, secureContext: trustOnly(last.ca, last) }).write('last');

  // The confirmation of one move does not count for the next.
  await s.patch(KINDS.keyspace, 'shop', {
    metadata: { annotations: { [SWITCH_TO]: 'demo' } },
    spec: { cluster: 'demo' },
  });
  await untilMoving(clusters, 'WaitingForClients');
  await s.patch(KINDS.keyspace, 'shop', { spec: { cluster: 'next' } });
  await untilIn(clusters, 'next');
  await s.untilEqual(async () => (await credentialsIn(s, 'shop-etcd')).ca, last.ca);
  await s.untilEqual(async () => /shop/.test((await clusters.demo.mkv('user', 'list')).out), false);
}

async function moveWithFaults(t: TestContext): Promise<void> {
  const s = await Scenario.open(t, plane(), 'plain');
  const clusters = await startClusters(t, s, { hasTls: false });
  await s.create(KINDS.keyspace, 'shop', { spec: { cluster: 'demo' } });
  await untilIn(clusters, 'demo');
  const address = await startService(t, clusters, 'shop-etcd');
  const keys = startWriter(t, keysAt(t, { address, secureContext: undefined }));
  const moveTo = (cluster: string) => s.patch(KINDS.keyspace, 'shop', { spec: { cluster } });
  await clusters.next.mkv('keyspace', 'create', 'shop');
  await moveTo('next');
  assert.match(await untilMoving(clusters, 'MoveRejected'), /already has a keyspace shop/);
  await clusters.next.mkv('keyspace', 'delete', 'shop', '--yes');
  const seen = new Set<string>();
  s.losesResponse = (request) => !request.startsWith('GET') && seen.size < seen.add(request).size;

  await runMovePod(clusters, { isKilled: true });
  await untilMoving(clusters, 'MoveFailed');
  assert.ok(seen.has('POST demo/v1/keyspaces/shop/configure'), 'The source was read-only');
  await keys.untilWritten();
  assert.equal((await clusters.next.mkv('keyspace', 'show', 'shop')).code, 1);

  // The user changes the spec back too late, so the keyspace moves twice.
  await s.delete(KINDS.job, 'shop-move');
  await s.untilEqual(() => s.names(KINDS.job), ['shop-move']);
  await s.stopOperator();
  await runMovePod(clusters);
  await moveTo('demo');
  const restart = () => s.stopOperator().then(() => s.startOperator(OPERATOR));
  await s.untilEqual(async () => {
    await restart().then(() => pause(500));
    const { status } = await s.get<MatrixKVKeyspace>(KINDS.keyspace, 'shop');
    return [status?.cluster, status?.movingTo];
  }, ['next', 'demo']);
  await keys.untilWritten();
  await runMovePod(clusters);
  await untilIn(clusters, 'demo');
  await keys.verify();

  await moveTo('next');
  await s.untilEqual(() => s.names(KINDS.job), ['shop-move']);
  await s.delete(KINDS.keyspace, 'shop');
  await s.untilEqual(
    async () => [await s.names(KINDS.keyspace), await s.names(KINDS.job)],
    [[], []],
  );
  const kept = JSON.parse((await clusters.demo.mkv('keyspace', 'show', 'shop')).out);
  assert.deepEqual([kept.readOnly, kept.owner.released], [false, true]);
}

async function moveWithLostCopy(t: TestContext): Promise<void> {
  const s = await Scenario.open(t, plane(), 'lost');
  const clusters = await startClusters(t, s, { hasTls: false });
  await s.create(KINDS.keyspace, 'shop', { spec: { cluster: 'demo' } });
  await untilIn(clusters, 'demo');
  await s.patch(KINDS.keyspace, 'shop', { spec: { cluster: 'next' } });
  await s.untilEqual(() => s.names(KINDS.job), ['shop-move']);
  await s.stopOperator();
  await runMovePod(clusters);

  // The operator stops right after its commit, and the target loses its data meanwhile.
  const resource: MatrixKVKeyspace = await s.get(KINDS.keyspace, 'shop');
  const place = { cluster: 'next', movingFrom: 'demo', movingTo: undefined };
  await applyStatus(s.admin, resource, { ...resource.status, ...place });
  await clusters.next.mkv('keyspace', 'delete', 'shop', '--yes');
  await s.startOperator(OPERATOR);
  await untilKeyspace(s, { name: 'shop', reason: 'KeyspaceLost' });
  const unfreeze = await clusters.demo.mkv('keyspace', 'set', 'shop', '--no-read-only');
  assert.equal(unfreeze.code, 0, unfreeze.notes);

  await s.patch(KINDS.keyspace, 'shop', { spec: { cluster: 'demo' } });
  await untilIn(clusters, 'demo');
  const service = await s.get(KINDS.service, 'shop-etcd');
  assert.equal(Object(service).spec.selector[LABELS.instance], 'demo');
  assert.deepEqual(await s.names(KINDS.job), []);
}

interface Store {
  write(name: string): Promise<void>;
  list(): Promise<readonly string[]>;
}

function keysAt(
  t: TestContext,
  target: Pick<ConstructorParameters<typeof EtcdClient>[0], 'address' | 'secureContext'>,
): Store {
  const client = new EtcdClient({ ...target, user: undefined, keyspace: 'shop' }, 10_000);
  t.after(() => client[Symbol.dispose]());
  const rest = { value: EMPTY, lease: 0n, createRevision: 0, modRevision: 0, version: 0 };
  return {
    write: (name) => client.put([{ key: utf8(name), ...rest }]),
    list: async () =>
      (await Array.fromAsync(client.pages())).flatMap(({ keys }) =>
        keys.map(({ key }) => Buffer.from(key).toString()),
      ),
  };
}

function startWriter(t: TestContext, { write, list }: Store) {
  const acknowledged: string[] = [];
  let [isRunning, longestMs, failure] = [true, 0, ''];
  const ended = (async () => {
    for (let [count, lastAt] = [0, performance.now()]; isRunning; count += 1) {
      try {
        await write(`key-${count}`);
        acknowledged.push(`key-${count}`);
        [longestMs, lastAt] = [Math.max(longestMs, performance.now() - lastAt), performance.now()];
      } catch (error) {
        failure = `${error}`;
      }
      await pause(50);
    }
  })();
  const stop = (): Promise<void> => {
    isRunning = false;
    return ended;
  };
  t.after(stop);
  const untilWritten = async (): Promise<void> => {
    const goal = acknowledged.length + 20;
    await until({ what: 'the client writes', withinMs: 60_000 }, () =>
      acknowledged.length >= goal ? '' : `${acknowledged.length} of ${goal}: ${failure}`,
    );
  };
  /** Checks that no acknowledged write is lost, and describes the longest pause. */
  const verify = async (): Promise<string> => {
    await untilWritten().then(stop);
    await until({ what: 'all writes are listed', withinMs: 60_000 }, async () =>
      [...new Set(acknowledged).difference(new Set(await list()))].join(),
    );
    return `${acknowledged.length} writes, and none for ${Math.round(longestMs)} ms`;
  };
  return { untilWritten, verify };
}

/** Waits for a reason of the condition Moving of the current spec, and returns its message. */
async function untilMoving({ s, mountNodeSecrets }: Clusters, reason: string): Promise<string> {
  let message = '';
  await s.untilEqual(async () => {
    await mountNodeSecrets();
    const { metadata, status } = await s.get<MatrixKVKeyspace>(KINDS.keyspace, 'shop');
    const moving = status?.conditions?.find(({ type }) => type === 'Moving');
    message = moving?.message ?? '';
    const isCurrent = moving?.observedGeneration === metadata.generation;
    return isCurrent && moving?.reason === reason ? reason : status;
  }, reason);
  return message;
}

async function untilIn({ s, mountNodeSecrets }: Clusters, cluster: string): Promise<void> {
  await s.untilEqual(async () => {
    await mountNodeSecrets();
    const resource: MatrixKVKeyspace = await s.get(KINDS.keyspace, 'shop');
    const isSettled = resource.status?.state === 'Available' && !conditionOf(resource, 'Moving');
    return isSettled ? resource.status?.cluster : resource.status;
  }, cluster);
}
