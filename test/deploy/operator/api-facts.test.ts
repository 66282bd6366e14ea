// What the operator believes of the API server, asked of the fake, and of a real one when
// KUBE_FACTS names a kubeconfig. A fake alone would only agree with the code that was written from
// the same belief. The real one needs the namespace `kube-facts` and deploy/crds.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { type ApiServer, connectApiServer } from '../../../src/operator/kube/api-server.ts';
import { findCredentials } from '../../../src/operator/kube/credentials.ts';
import { KINDS, type Kind, KubeError } from '../../../src/operator/kube/kube-client.ts';
import { keyOf } from '../../../src/operator/kube/object-key.ts';
import type { KubeObject } from '../../../src/operator/kube/objects.ts';
import { FakeApiServer } from './fake-api-server.ts';

type Fields = Readonly<Record<string, unknown>>;

const kubeconfig = process.env['KUBE_FACTS'];
const clock = new SystemClock();
const run = Date.now().toString(36);
let fake: FakeApiServer | undefined;
let api: ApiServer;
const made: KubeObject[] = [];

describe(`facts about ${kubeconfig === undefined ? 'the fake' : 'a real'} API server`, () => {
  before(async () => {
    if (kubeconfig === undefined) fake = await FakeApiServer.start();
    else process.env['KUBECONFIG'] = kubeconfig;
    api = connectApiServer({
      clock,
      timeoutMs: 10_000,
      credentials: fake?.credentials ?? findCredentials(),
    });
  });

  after(async () => {
    for (const object of made) await remove(object);
    api.close();
    await fake?.close();
  });

  test('an apply that changes nothing keeps the resource version', async () => {
    const map = objectOf(KINDS.configMap, 'same', { data: { a: '1' } });
    const first = await apply(map);
    assert.equal((await apply(map)).metadata.resourceVersion, first.metadata.resourceVersion);
  });

  test('an apply removes the fields that it no longer names, and keeps those of other managers', async () => {
    const map = (data: Fields): KubeObject => objectOf(KINDS.configMap, 'drop', { data });
    const first = await apply(map({ a: '1', b: '1' }));
    await api.replace(KINDS.configMap, {
      ...first,
      data: { a: '1', b: '1', c: '1' },
    } as KubeObject);
    assert.deepEqual(fieldsOf(await apply(map({ a: '2' })))['data'], { a: '2', c: '1' });
    const { data: _, ...bare } = fieldsOf(map({}));
    assert.deepEqual(fieldsOf(await apply(bare as unknown as KubeObject))['data'], { c: '1' });
  });

  test('an apply merges containers, variables and ports by their names', async () => {
    const env = (...names: string[]): Fields[] => names.map((name) => ({ name, value: name }));
    const first = await apply(
      statefulSet('merge', { env: env('A', 'B'), ports: [{ containerPort: 1 }] }),
    );
    const live = containerOf(first);
    const changed = { ...live, env: [...(live['env'] as Fields[]), ...env('C')] };
    await api.replace(KINDS.statefulSet, withContainer(first, changed));
    const after = containerOf(await apply(statefulSet('merge', { env: env('B', 'D') })));
    const names = (after['env'] as Fields[]).map(({ name }) => name).sort();
    assert.deepEqual([names, after['ports']], [['B', 'C', 'D'], undefined]);
  });

  test('a change of an immutable field of a StatefulSet is rejected with 422', async () => {
    await apply(statefulSet('final', {}));
    const spec = { ...specOf(statefulSet('final', {})), serviceName: 'other' };
    const changed = { ...statefulSet('final', {}), spec } as KubeObject;
    await assert.rejects(apply(changed), isRejection(422, 'Invalid'));
  });

  test('the generation increases only when the spec changes', async () => {
    const cluster = (labels: Readonly<Record<string, string>>, replicas: number): KubeObject => {
      const spec = { version: '0.1.0', data: { replicas, storage: { size: '1Gi' } } };
      const object = objectOf(KINDS.cluster, 'grow', { spec });
      return { ...object, metadata: { ...object.metadata, labels } };
    };
    assert.equal((await apply(cluster({}, 4))).metadata.generation, 1);
    assert.equal((await apply(cluster({ a: 'b' }, 4))).metadata.generation, 1);
    const status = objectOf(KINDS.cluster, 'grow', { status: { observedGeneration: 1 } });
    const told = await api.apply(status, { subresource: 'status' });
    assert.deepEqual(fieldsOf(told)['status'], { observedGeneration: 1 });
    assert.equal(told.metadata.generation, 1);
    const grown = await apply({ ...cluster({ a: 'b' }, 5), status: {} } as KubeObject);
    assert.equal(grown.metadata.generation, 2);
    assert.deepEqual(fieldsOf(grown)['status'], { observedGeneration: 1 });
  });

  test('a status update fails if the object does not exist', async () => {
    const status = objectOf(KINDS.cluster, 'absent', { status: { observedGeneration: 1 } });
    await assert.rejects(
      api.apply(status, { subresource: 'status' }),
      isRejection(404, 'NotFound'),
    );
  });

  test('an old version, another uid and a second creation are conflicts', async () => {
    const map = objectOf(KINDS.configMap, 'conflict', { data: { a: '1' } });
    const first = await apply(map);
    const second = await apply(objectOf(KINDS.configMap, 'conflict', { data: { a: '2' } }));
    await assert.rejects(api.replace(KINDS.configMap, first), isRejection(409, 'Conflict'));
    await assert.rejects(api.create(map), isRejection(409, 'AlreadyExists'));
    const { uid = '', resourceVersion } = first.metadata;
    const stale = { ...map, metadata: { ...map.metadata, resourceVersion } } as KubeObject;
    await assert.rejects(apply(stale), isRejection(409, 'Conflict'));
    const other = uid.replace(/^./, (digit) => (digit === '1' ? '2' : '1'));
    const foreign = { ...map, metadata: { ...map.metadata, uid: other } };
    await assert.rejects(apply(foreign), isRejection(422, 'Invalid'));
    assert.equal(await api.delete(KINDS.configMap, keyOf(map), { uid: other }), false);
    assert.deepEqual(await api.get(KINDS.configMap, keyOf(map)), second);
  });

  test('a watch reports an object that no longer matches its selector as deleted', async () => {
    const labelled = (labels: Readonly<Record<string, string>>): KubeObject => {
      const object = objectOf(KINDS.configMap, 'label', {});
      return { ...object, metadata: { ...object.metadata, labels } };
    };
    const where = { namespace: 'kube-facts', labelSelector: `run=${run}` };
    const { resourceVersion } = await api.list(KINDS.configMap, where);
    const controller = new AbortController();
    const events = await api.watch(
      KINDS.configMap,
      { ...where, resourceVersion },
      controller.signal,
    );
    await apply(labelled({ run }));
    await apply(labelled({ run, more: 'yes' }));
    await apply(labelled({ more: 'yes' }));
    const types: string[] = [];
    for await (const { type } of events) {
      types.push(type);
      if (types.length === 3) break;
    }
    assert.deepEqual(types, ['ADDED', 'MODIFIED', 'DELETED']);
  });

  test('a deleted pod on a Node stays until its kubelet has terminated it', async () => {
    const spec = { nodeName: 'none', containers: [{ name: 'node', image: 'none' }] };
    const pod = await apply(objectOf(KINDS.pod, 'bound', { spec }));
    const { uid = '' } = pod.metadata;
    assert.equal(await api.delete(KINDS.pod, keyOf(pod), { uid }), true);
    const left = await api.get(KINDS.pod, keyOf(pod));
    assert.deepEqual(
      [left?.metadata.uid, typeof left?.metadata.deletionTimestamp],
      [uid, 'string'],
    );
    assert.equal(await api.delete(KINDS.pod, keyOf(pod), { uid }), true);
  });

  // A real one has forgotten its first version only once it was started again.
  test('a watch from a compacted resource version gets 410 in its stream', async () => {
    const where = { namespace: 'kube-facts', resourceVersion: '1' };
    const events = await api.watch(KINDS.configMap, where, new AbortController().signal);
    await assert.rejects(
      async () => {
        for await (const _ of events) assert.fail('An event came');
      },
      isRejection(410, 'Expired'),
    );
  });

  test('the time of a Lease needs six fractional digits, and its holder may be absent', async () => {
    const lease = (renewTime: string): KubeObject =>
      objectOf(KINDS.lease, 'time', { spec: { renewTime } });
    await assert.rejects(api.create(lease('2026-12-20T10:00:00.000Z')), isRejection(400));
    made.push(await api.create(lease('2026-12-20T10:00:00.000000Z')));
  });
});

function objectOf({ apiVersion, kind }: Kind, name: string, fields: Fields): KubeObject {
  const metadata = { namespace: 'kube-facts', name: `${name}-${run}` };
  return { apiVersion, kind, metadata, ...fields };
}

function statefulSet(name: string, container: Fields): KubeObject {
  const labels = { app: name };
  const containers = [{ name: 'node', image: 'none', ...container }];
  const template = { metadata: { labels }, spec: { containers } };
  const spec = { serviceName: 'peers', replicas: 0, selector: { matchLabels: labels }, template };
  return objectOf(KINDS.statefulSet, name, { spec });
}

async function apply(object: KubeObject): Promise<KubeObject> {
  const applied = await api.apply(object);
  made.push(applied);
  return applied;
}

async function remove({ apiVersion, kind, metadata }: KubeObject): Promise<void> {
  const found = Object.values(KINDS).find(
    (one) => one.kind === kind && one.apiVersion === apiVersion,
  );
  assert.ok(found !== undefined && metadata.uid !== undefined);
  await api.delete(found, keyOf({ apiVersion, kind, metadata }), { uid: metadata.uid });
}

function fieldsOf(object: KubeObject): Fields {
  return { ...object };
}

function specOf(object: KubeObject): Fields {
  return Object(fieldsOf(object)['spec']);
}

function containerOf(set: KubeObject): Fields {
  return Object(specOf(set)['template']).spec.containers[0];
}

function withContainer(set: KubeObject, container: Fields): KubeObject {
  const template = Object(specOf(set)['template']);
  const spec = { ...template.spec, containers: [container] };
  return { ...set, spec: { ...specOf(set), template: { ...template, spec } } } as KubeObject;
}

function isRejection(status: number, reason?: string): (error: unknown) => boolean {
  return (error) => {
    assert.ok(error instanceof KubeError, String(error));
    assert.deepEqual([error.status, reason && error.reason], [status, reason], error.message);
    return true;
  };
}
