import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from '../lib/kernel/clock.ts';
import type { Fetch } from './database/database-client.ts';
import { KubeError } from './kube/kube-client.ts';
import type { KubeObject } from './kube/objects.ts';
import { runSmokeTest, type SmokeTest } from './smoke-test.ts';

const META = { namespace: 'kv', name: 'trial', uid: 'u1', generation: 1 };
const CLAIM = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data-0' } };

/** Whoever waits gets the time at once. */
class LeapClock implements Clock {
  #now = 0;
  now(): number {
    return this.#now;
  }
  wallNow(): number {
    return this.#now;
  }
  after(delayMs: number, callback: () => void) {
    const handle = setImmediate(() => {
      this.#now += delayMs;
      callback();
    });
    return { cancel: () => clearImmediate(handle) };
  }
  soon(callback: () => void): void {
    setImmediate(callback);
  }
}

/** A cluster that works once it was looked at a few times, or never. */
class World {
  cluster: KubeObject | undefined;
  claims: readonly KubeObject[] = [];
  readonly keys = new Map<string, string>();
  readonly log: string[] = [];
  readonly #looksUntilReady: number;
  #looks = 0;

  constructor(looksUntilReady: number) {
    this.#looksUntilReady = looksUntilReady;
  }

  options(more: Partial<SmokeTest> = {}): SmokeTest {
    return {
      namespace: 'kv',
      name: 'trial',
      timeoutMs: 60_000,
      clock: new LeapClock(),
      signal: new AbortController().signal,
      spec: { version: '1' },
      kube: {
        get: async () => this.#look(),
        list: async () => ({ items: this.claims, resourceVersion: '1' }),
        apply: async (object) => {
          this.claims = [CLAIM];
          this.cluster = { ...object, metadata: META };
          return this.cluster;
        },
        delete: async () => {
          this.claims = [];
          this.cluster = undefined;
          return true;
        },
      },
      fetch: async (url, request) => this.#answer(new URL(url).pathname, request),
      log: (text) => this.log.push(text),
      ...more,
    };
  }

  #look(): KubeObject | undefined {
    this.#looks += 1;
    const status = this.#looks > this.#looksUntilReady ? 'True' : 'False';
    const ready = { type: 'Ready', status, reason: 'Why', message: 'so', observedGeneration: 1 };
    const found = { ...this.cluster, status: { conditions: [ready] } };
    return this.cluster === undefined ? undefined : { ...this.cluster, ...found };
  }

  #answer(path: string, { method, body = '' }: Parameters<Fetch>[1]): Awaited<ReturnType<Fetch>> {
    if (path === '/metrics') return { status: 200, text: 'matrixkv_store_leaders 1\n' };
    if (method === 'PUT') this.keys.set(path, body);
    const value = this.keys.get(path);
    if (method === 'DELETE') this.keys.delete(path);
    return { status: value === undefined ? 404 : 200, text: value ?? '' };
  }
}

test('runSmokeTest() creates a cluster, uses it, and deletes it with its volumes', async () => {
  const world = new World(3);
  await runSmokeTest(world.options());
  assert.deepEqual(
    world.log.filter((line) => line.startsWith('ok')),
    [
      'ok: create the cluster kv/trial',
      'ok: wait for the cluster to become ready',
      'ok: write and read a key',
      'ok: delete the key',
      'ok: read the metrics',
      'ok: delete the cluster and its volumes',
    ],
  );
  assert.deepEqual([world.cluster, world.claims, world.keys.size], [undefined, [], 0]);
});

test('runSmokeTest() leaves an existing cluster unchanged', async () => {
  const world = new World(0);
  world.cluster = { apiVersion: '', kind: '', metadata: META };
  await runSmokeTest(world.options({ spec: undefined }));
  assert.notEqual(world.cluster, undefined);
});

test('runSmokeTest() says why a cluster is not ready in time, and removes it', async () => {
  const world = new World(Number.POSITIVE_INFINITY);
  await assert.rejects(runSmokeTest(world.options()), /the cluster to become ready: Why: so/);
  assert.deepEqual([world.cluster, world.claims], [undefined, []]);
});

test('runSmokeTest() removes its cluster when it is stopped', async () => {
  const world = new World(Number.POSITIVE_INFINITY);
  const stop = new AbortController();
  const log = (text: string) => (text.includes('Why') ? stop.abort() : undefined);
  await assert.rejects(runSmokeTest(world.options({ signal: stop.signal, log })), /Aborted while/);
  assert.deepEqual([world.cluster, world.claims], [undefined, []]);
});

test('runSmokeTest() does not retry a request that the API server rejects as invalid', async () => {
  const options = new World(0).options();
  let calls = 0;
  const apply = async () => {
    calls += 1;
    throw new KubeError('spec.version is wrong', { status: 422, reason: 'Invalid' });
  };
  await assert.rejects(
    runSmokeTest({ ...options, kube: { ...options.kube, apply } }),
    /spec.version/,
  );
  assert.equal(calls, 1);
});
