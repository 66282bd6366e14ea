import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeApiServer } from '../../../test/deploy/operator/fake-api-server.ts';
import { HandClock } from '../../../test/deploy/operator/hand-clock.ts';
import { until } from '../../../test/harness/until.ts';
import { type ApiServer, connectApiServer, type WatchEvent } from './api-server.ts';
import { KINDS, KubeError } from './kube-client.ts';
import type { KubeObject } from './objects.ts';

const MAP = KINDS.configMap;
const TIMEOUT_MS = 10_000;
const SECOND = { namespace: 'kv', name: 'second' };

test('a call reuses its connection, and four at once need four', async (t) => {
  const { fake, api } = await connect(t);
  for (let call = 0; call < 20; call += 1) await api.get(MAP, SECOND);
  assert.equal(fake.connections, 1);
  await Promise.all(Array.from({ length: 4 }, () => api.get(MAP, SECOND)));
  await Promise.all(Array.from({ length: 4 }, () => api.get(MAP, SECOND)));
  assert.equal(fake.connections, 4);
});

test('get() returns the object, or undefined', async (t) => {
  const { fake, api } = await connect(t);
  const stored = fake.objects.put(configMap('second', { a: '1' }));
  assert.deepEqual(await api.get(MAP, SECOND), stored);
  assert.equal(await api.get(MAP, { namespace: 'kv', name: 'third' }), undefined);
  assert.equal(await api.get(MAP, { namespace: 'other', name: 'second' }), undefined);
});

test('get() returns managedFields only on request', async (t) => {
  const { fake, api } = await connect(t);
  const metadata = { name: 'second', managedFields: [{ manager: 'kubectl' }] };
  const stored = fake.objects.put(configMap('second', {}, metadata));
  assert.deepEqual(await api.get(MAP, SECOND, { withManagedFields: true }), stored);
  assert.doesNotMatch(JSON.stringify(await api.get(MAP, SECOND)), /managedFields/);
});

test('list() reads all pages, with the kind on each object', async (t) => {
  const { fake, api } = await connect(t);
  for (let number = 0; number < 600; number += 1) {
    fake.objects.put(configMap(`map-${1000 + number}`, {}));
  }
  fake.objects.put(configMap('elsewhere', {}, { namespace: 'other' }));
  const { items, resourceVersion } = await api.list(MAP, { namespace: 'kv' });
  assert.equal(items.length, 600);
  assert.equal(items[599]?.kind, 'ConfigMap');
  assert.equal(resourceVersion, `${fake.objects.version}`);
  assert.equal((await api.list(MAP, {})).items.length, 601);
  assert.equal(fake.requests.filter((line) => line.includes('continue=')).length, 4);
});

test('list() falls back to an unpaged request when the continue token has expired', async (t) => {
  const { fake, api } = await connect(t);
  for (let number = 0; number < 300; number += 1) fake.objects.put(configMap(`map-${number}`, {}));
  fake.fault({ on: /continue=/, before: () => fake.forgetChanges() });
  assert.equal((await api.list(MAP, {})).items.length, 300);
});

test('list() passes the label selector', async (t) => {
  const { fake, api } = await connect(t);
  fake.objects.put(configMap('first', {}, { labels: { app: 'matrixkv' } }));
  fake.objects.put(configMap('second', {}));
  const { items } = await api.list(MAP, { labelSelector: 'app=matrixkv' });
  assert.deepEqual(
    items.map(({ metadata }) => metadata.name),
    ['first'],
  );
});

test('apply() creates an object, updates it, and removes the fields that it omits', async (t) => {
  const { fake, api } = await connect(t);
  const made = await api.apply(configMap('second', { a: '1', b: '2' }));
  fake.objects.change(MAP, SECOND, (object) => ({
    ...object,
    data: { ...dataOf(object), c: '3' },
  }));
  const changed = await api.apply(configMap('second', { a: '4' }));
  assert.equal(changed.metadata.uid, made.metadata.uid);
  assert.deepEqual(dataOf(changed), { a: '4', c: '3' });
  const again = await api.apply(configMap('second', { a: '4' }));
  assert.equal(again.metadata.resourceVersion, changed.metadata.resourceVersion);
});

test('apply() to the status changes no other field', async (t) => {
  const { fake, api } = await connect(t);
  const cluster = {
    apiVersion: KINDS.cluster.apiVersion,
    kind: KINDS.cluster.kind,
    metadata: { namespace: 'kv', name: 'demo' },
  };
  const before = fake.objects.put({ ...cluster, spec: { version: '0.1.0' } } as KubeObject);
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  await api.apply({ ...cluster, status } as KubeObject, { subresource: 'status' });
  const after = fake.objects.get(KINDS.cluster, { namespace: 'kv', name: 'demo' });
  assert.deepEqual({ ...after, metadata: {} }, { ...before, status, metadata: {} });
  assert.equal(after?.metadata.generation, 1);
});

test('apply() with a resource version is rejected if the object has changed since', async (t) => {
  const { fake, api } = await connect(t);
  const { resourceVersion } = fake.objects.put(configMap('second', { a: '1' })).metadata;
  fake.objects.put(configMap('second', { a: '2' }));
  const stale = configMap('second', { a: '3' }, { resourceVersion: `${resourceVersion}` });
  await assert.rejects(api.apply(stale), hasStatus(409, 'Conflict'));
});

test('create() never overwrites an object', async (t) => {
  const { api } = await connect(t);
  const created = await api.create(configMap('second', { a: '1' }));
  await assert.rejects(api.create(configMap('second', {})), hasStatus(409, 'AlreadyExists'));
  assert.deepEqual(await api.get(MAP, SECOND), created);
});

test('patch() merges and removes fields, checks the version, and creates nothing', async (t) => {
  const { api } = await connect(t);
  await assert.rejects(api.patch(MAP, SECOND, {}), hasStatus(404, 'NotFound'));
  const { resourceVersion } = (await api.create(configMap('second', { a: '1', b: '2' }))).metadata;
  const patch = { metadata: { resourceVersion }, data: { a: null, c: '3' } };
  assert.deepEqual(dataOf(await api.patch(MAP, SECOND, patch)), { b: '2', c: '3' });
  await assert.rejects(api.patch(MAP, SECOND, patch), hasStatus(409, 'Conflict'));
});

test('delete() removes the observed object, and not a successor with the same name', async (t) => {
  const { fake, api } = await connect(t);
  const uid = fake.objects.put(configMap('second', {})).metadata.uid ?? '';
  assert.equal(await api.delete(MAP, SECOND, { uid: 'another' }), false);
  assert.equal(await api.delete(MAP, SECOND, { uid }), true);
  assert.equal(await api.delete(MAP, SECOND, { uid }), false);
  const successor = fake.objects.put(configMap('second', {}));
  assert.equal(await api.delete(MAP, SECOND, { uid }), false);
  assert.deepEqual(fake.objects.get(MAP, SECOND), successor);
});

test('delete() reports a conflict that has another cause than the uid', async (t) => {
  const { fake, api } = await connect(t);
  const uid = fake.objects.put(configMap('second', {})).metadata.uid ?? '';
  fake.fault({ on: /^DELETE/, outcome: { status: 409, reason: 'Conflict' } });
  await assert.rejects(api.delete(MAP, SECOND, { uid }), hasStatus(409, 'Conflict'));
});

test('an error includes the message of the API server', async (t) => {
  const { fake, api } = await connect(t);
  fake.fault({ on: /^GET/, outcome: { status: 403, reason: 'Forbidden' } });
  const error = await api.get(MAP, SECOND).catch((reason: unknown) => reason);
  assert.ok(hasStatus(403, 'Forbidden')(error));
  assert.equal(
    error instanceof Error && error.message,
    'GET /api/v1/namespaces/kv/configmaps/second was rejected with status 403: as the test wants it',
  );
});

test('a throttled request is retried after Retry-After', async (t) => {
  const { fake, api, clock } = await connect(t);
  fake.fault({ on: /^GET/, times: 1, outcome: { status: 429, retryAfterSeconds: 1 } });
  const result = api.get(MAP, SECOND);
  await untilTrue('the retry is scheduled', () => clock.nextAlarmMs === 1_000);
  assert.equal(fake.requests.length, 1);
  clock.advance(1_000);
  assert.equal(await result, undefined);
  assert.equal(fake.requests.length, 2);
});

test('a Retry-After beyond the limit is returned to the caller as an error', async (t) => {
  const { fake, api } = await connect(t);
  fake.fault({ on: /^GET/, outcome: { status: 503, retryAfterSeconds: 60 } });
  const error = await api.get(MAP, SECOND).catch((reason: unknown) => reason);
  assert.equal(error instanceof KubeError && error.retryAfterMs, 60_000);
  assert.equal(fake.requests.length, 1);
});

test('a call fails if the server does not respond, disconnects or is unreachable', async (t) => {
  const { fake, api, clock } = await connect(t);
  fake.fault({ on: /^GET/, outcome: 'silence' });
  const unanswered = api.get(MAP, SECOND);
  await untilTrue('the request arrives', () => fake.requests.length === 1);
  clock.advance(TIMEOUT_MS);
  await assert.rejects(unanswered, hasStatus(0, ''));
  fake.fault({ on: /^GET/, outcome: 'cut' });
  await assert.rejects(api.get(MAP, SECOND), hasStatus(0, ''));
  assert.equal(await api.get(MAP, SECOND), undefined);
  await fake.close();
  await assert.rejects(api.get(MAP, SECOND), hasStatus(0, ''));
});

test('watch() reports every change after a version, and ends when the server closes it', async (t) => {
  const { fake, api } = await connect(t);
  const resourceVersion = `${fake.objects.version}`;
  fake.objects.put(configMap('second', { a: '1' }));
  const events = await api.watch(MAP, { resourceVersion }, new AbortController().signal);
  fake.objects.put(configMap('second', { a: '2' }));
  fake.objects.put(configMap('second', { a: 'é'.repeat(100_000) }));
  fake.objects.delete(MAP, SECOND);
  fake.watches.sendBookmarks();
  fake.watches.end();
  assert.deepEqual(await typesOf(events), ['ADDED', 'MODIFIED', 'MODIFIED', 'DELETED', 'BOOKMARK']);
});

test('watch() fails with 410 when its version is too old, at once or later', async (t) => {
  const { fake, api } = await connect(t);
  const { signal } = new AbortController();
  const resourceVersion = `${fake.objects.version}`;
  const current = await api.watch(MAP, { resourceVersion }, signal);
  fake.watches.expire();
  await assert.rejects(typesOf(current), hasStatus(410, 'Expired'));
  fake.forgetChanges();
  const old = await api.watch(MAP, { resourceVersion }, signal);
  await assert.rejects(typesOf(old), hasStatus(410, 'Expired'));
  fake.fault({ on: /watch=true/, outcome: { status: 410, reason: 'Gone' } });
  await assert.rejects(api.watch(MAP, { resourceVersion }, signal), hasStatus(410, 'Gone'));
});

test('watch() fails if the stream breaks within a line, and ends when its signal aborts', async (t) => {
  const { fake, api } = await connect(t);
  const controller = new AbortController();
  const resourceVersion = `${fake.objects.version}`;
  const cut = await api.watch(MAP, { resourceVersion }, controller.signal);
  fake.watches.cut();
  await assert.rejects(typesOf(cut), hasStatus(0, ''));
  const unwanted = await api.watch(MAP, { resourceVersion }, controller.signal);
  controller.abort(new Error('enough'));
  await assert.rejects(typesOf(unwanted), /enough/);
});

interface Cleanup {
  after(end: () => Promise<void>): void;
}

async function connect(
  t: Cleanup,
): Promise<{ fake: FakeApiServer; api: ApiServer; clock: HandClock }> {
  const fake = await FakeApiServer.start();
  const { credentials } = fake;
  const clock = new HandClock();
  const api = connectApiServer({ clock, timeoutMs: TIMEOUT_MS, credentials });
  t.after(async () => {
    api.close();
    await fake.close();
  });
  return { fake, api, clock };
}

async function untilTrue(what: string, holds: () => boolean): Promise<void> {
  await until({ what, withinMs: 60_000, pollMs: 2 }, () => (holds() ? '' : what));
}

function configMap(
  name: string,
  data: Readonly<Record<string, string>>,
  metadata: Partial<KubeObject['metadata']> = {},
): KubeObject & { readonly data: unknown } {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'kv', name, ...metadata },
    data,
  };
}

function dataOf(object: KubeObject): object {
  return 'data' in object && typeof object.data === 'object' ? { ...object.data } : {};
}

function hasStatus(status: number, reason: string): (error: unknown) => boolean {
  return (error) =>
    error instanceof KubeError && error.status === status && error.reason === reason;
}

async function typesOf(events: AsyncIterable<WatchEvent>): Promise<readonly string[]> {
  const types: string[] = [];
  for await (const { type } of events) types.push(type);
  return types;
}
