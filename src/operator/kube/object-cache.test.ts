import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeApiServer } from '../../../test/deploy/operator/fake-api-server.ts';
import { HandClock } from '../../../test/deploy/operator/hand-clock.ts';
import { until } from '../../../test/harness/until.ts';
import { NOOP_OBSERVER } from '../../lib/kernel/observer.ts';
import { SeededRandom } from '../../lib/kernel/random.ts';
import { connectApiServer } from './api-server.ts';
import { KINDS, type Prune } from './kube-client.ts';
import { IDLE_TIMEOUT_MS, ObjectCache, RELIST_MS } from './object-cache.ts';
import type { Pod } from './objects.ts';

const MINUTE_MS = 60_000;

test('a cache holds the listed objects, and reports every change', async (t) => {
  const world = await World.open(t);
  world.put('a');
  await world.cache.start();
  assert.ok(world.cache.isSynced);
  assert.deepEqual(world.cache.get({ namespace: 'kv', name: 'a' }), world.put('a'));
  world.put('b');
  world.put('b', { phase: 'Running' });
  world.remove('a');
  await world.hears(['set a', 'set b', 'set b', 'gone a']);
  assert.equal(Object(world.cache.get({ namespace: 'kv', name: 'b' })).status.phase, 'Running');
  assert.equal(world.cache.list('kv').length, 1);
  assert.equal(world.cache.list('other').length, 0);
});

test('a watch that the server closes resumes at once, without a relist', async (t) => {
  const world = await World.open(t);
  await world.start();
  world.clock.advance(MINUTE_MS);
  world.fake.watches.sendBookmarks();
  await world.until('bookmark', () => world.cache.lastActivityAt === world.clock.now());
  world.fake.watches.end();
  world.put('a');
  await world.hears(['set a']);
  assert.equal(world.lists(), 1);
  assert.equal(world.restarts, 0);
});

test('a watch that breaks within a line misses nothing', async (t) => {
  const world = await World.open(t);
  await world.start();
  world.put('a');
  await world.hears(['set a']);
  world.fake.watches.cut();
  world.put('b');
  world.remove('a');
  await world.passUntilHeard(['set a', 'set b', 'gone a']);
  assert.equal(world.lists(), 1);
  assert.equal(world.restarts, 1);
});

test('a watch that gets 410 causes a relist, which reports the deleted objects', async (t) => {
  const world = await World.open(t);
  world.put('a');
  await world.start();
  world.fake.watches.expire();
  world.remove('a');
  world.put('b');
  world.fake.forgetChanges();
  await world.passUntilHeard(['set a', 'set b', 'gone a']);
  assert.equal(world.lists(), 2);
});

test('a watch whose resource version was compacted causes a relist', async (t) => {
  const world = await World.open(t);
  await world.start();
  world.fake.watches.cut();
  world.put('a');
  world.fake.forgetChanges();
  await world.passUntilHeard(['set a']);
  assert.equal(world.lists(), 2);
});

test('a stalled watch is restarted', async (t) => {
  const world = await World.open(t);
  await world.start();
  world.fake.watches.silence();
  world.put('a');
  world.clock.advance(IDLE_TIMEOUT_MS - 1);
  assert.equal(world.fake.watches.count(), 1);
  assert.equal(world.cache.lastActivityAt, 0);
  await world.passUntilHeard(['set a']);
  assert.ok(world.cache.lastActivityAt >= IDLE_TIMEOUT_MS);
  assert.equal(world.lists(), 1);
});

test('a quiet watch without bookmarks is renewed, and counts as no failure', async (t) => {
  const world = await World.open(t);
  await world.start();
  const watches = (): readonly string[] =>
    world.fake.requests.filter((line) => line.includes('watch=true'));
  for (let round = 1; round <= 3; round += 1) {
    const timeoutMs = Number(/timeoutSeconds=(\d+)/.exec(watches().at(-1) ?? '')?.[1]) * 1_000;
    world.clock.advance(timeoutMs);
    world.fake.watches.end();
    await world.until(
      'renewal',
      () => world.restarts > 0 || world.cache.lastActivityAt === world.clock.now(),
    );
    assert.deepEqual([world.restarts, watches().length], [0, round + 1]);
  }
  assert.equal(world.lists(), 1);
});

test('a cache keeps only the pruned form of listed and watched objects', async (t) => {
  const world = await World.open(t, ({ apiVersion, kind, metadata }) => ({
    apiVersion,
    kind,
    metadata,
  }));
  world.put('a', { phase: 'Running' });
  await world.start();
  world.put('b', { phase: 'Running' });
  await world.hears(['set a', 'set b']);
  assert.deepEqual(
    world.cache.list().map((pod: Pod) => pod.status),
    [undefined, undefined],
  );
});

test('a relist every ten minutes repairs what a watch has missed', async (t) => {
  const world = await World.open(t);
  world.put('a');
  await world.start();
  world.fake.watches.silence();
  world.remove('a');
  world.put('b');
  world.fake.watches.speak();
  for (let minute = 0; minute < RELIST_MS / MINUTE_MS; minute += 1) {
    assert.deepEqual(world.heard, ['set a']);
    world.clock.advance(MINUTE_MS);
    world.fake.watches.sendBookmarks();
    await world.until('bookmark', () => world.cache.lastActivityAt === world.clock.now());
  }
  await world.hears(['set a', 'set b', 'gone a']);
  assert.equal(world.lists(), 2);
});

test('a replaced object is reported as deleted before its successor is reported', async (t) => {
  const world = await World.open(t);
  const first = world.put('a');
  await world.start();
  world.fake.watches.expire();
  world.remove('a');
  const second = world.put('a');
  world.fake.forgetChanges();
  await world.passUntilHeard(['set a', 'gone a', 'set a']);
  assert.deepEqual(
    world.uids,
    [first, first, second].map((pod) => pod.metadata.uid),
  );
});

test('a listener that throws harms neither the cache nor the other listeners', async (t) => {
  const world = await World.open(t);
  world.cache.onChange(() => {
    throw new Error('a bug');
  });
  const heard: string[] = [];
  world.cache.onChange((pod) => heard.push(pod.metadata.name));
  await world.start();
  world.put('a');
  world.put('b');
  await world.hears(['set a', 'set b']);
  assert.deepEqual(heard, ['a', 'b']);
});

test('a cache keeps retrying, and honors Retry-After', async (t) => {
  const world = await World.open(t);
  world.put('a');
  const busy = { status: 429, retryAfterSeconds: 120 };
  world.fake.fault({ on: /^GET/, outcome: { status: 500 } });
  world.fake.fault({ on: /^GET/, outcome: busy });
  const synced = world.cache.start();
  await world.until('first refusal', () => world.clock.alarms === 1);
  world.clock.advance(2_000);
  await world.until('second refusal', () => world.lists() === 2 && world.clock.alarms === 1);
  world.clock.advance(119_999);
  assert.equal(world.lists(), 2);
  assert.equal(world.cache.isSynced, false);
  world.clock.advance(1);
  await synced;
  assert.deepEqual(world.heard, ['set a']);
});

test('watches that end at once are restarted with a growing backoff', async (t) => {
  const world = await World.open(t);
  world.fake.fault({ on: /watch=true/, times: 1000, outcome: 'cut' });
  await world.start();
  for (let second = 0; second < 120; second += 1) {
    await world.until('pause', () => world.clock.alarms === 1);
    world.clock.advance(1_000);
  }
  const tries = world.fake.requests.length;
  assert.ok(tries > 6 && tries < 16, `${tries} tries in two minutes`);
});

test('a cache without permission reports the error, and does not treat it as an empty list', async (t) => {
  const world = await World.open(t);
  world.put('a');
  const answer = { status: 403, reason: 'Forbidden' };
  world.fake.fault({ on: /GET .*pods/, outcome: answer });
  await world.cache.start();
  assert.deepEqual([world.cache.isForbidden, world.cache.isSynced], [true, false]);
  await world.passUntilHeard(['set a']);
  assert.deepEqual([world.cache.isForbidden, world.cache.isSynced], [false, true]);
});

test('close() ends the watch and leaves no timer', async (t) => {
  const world = await World.open(t);
  await world.start();
  await world.cache.close();
  await world.cache.close();
  await world.until('end', () => world.fake.watches.count() === 0);
  assert.equal(world.clock.alarms, 0);
});

test('close() waits for no response, and releases the callers that wait for the first list', async (t) => {
  const world = await World.open(t);
  world.fake.fault({ on: /^GET/, outcome: 'silence' });
  const synced = world.cache.start();
  await world.until('list', () => world.lists() === 1);
  // The request never times out, so close() returns only if it does not wait for the response.
  await world.cache.close();
  await synced;
  assert.equal(world.cache.isSynced, false);
});

/** A cache of the pods in one namespace, whose time the test moves, over a real connection. */
class World {
  readonly clock = new HandClock();
  readonly heard: string[] = [];
  readonly uids: (string | undefined)[] = [];
  readonly fake: FakeApiServer;
  readonly cache: ObjectCache;
  restarts = 0;

  private constructor(fake: FakeApiServer, prune: Prune | undefined) {
    this.fake = fake;
    const { credentials } = fake;
    const count = (): void => {
      this.restarts += 1;
    };
    this.cache = new ObjectCache({
      // This clock never advances, so no request times out.
      api: connectApiServer({ clock: new HandClock(), timeoutMs: 10_000, credentials }),
      kind: KINDS.pod,
      namespace: 'kv',
      prune,
      clock: this.clock,
      random: new SeededRandom(1),
      observer: { log: NOOP_OBSERVER.log, metrics: { ...NOOP_OBSERVER.metrics, count } },
    });
    this.cache.onChange((pod, change) => {
      this.heard.push(`${change} ${pod.metadata.name}`);
      this.uids.push(pod.metadata.uid);
    });
  }

  static async open(t: { after(end: () => Promise<void>): void }, prune?: Prune): Promise<World> {
    const world = new World(await FakeApiServer.start(), prune);
    t.after(async () => {
      await world.cache.close();
      await world.fake.close();
    });
    return world;
  }

  /** Resolves when there is a watch as well. */
  async start(): Promise<void> {
    await this.cache.start();
    const isTried = (): boolean => this.fake.requests.some((line) => line.includes('watch=true'));
    await this.until('watch', () => isTried() && this.clock.alarms === 1);
  }

  put(name: string, status = {}): Pod {
    const metadata = { namespace: 'kv', name };
    return this.fake.objects.put({ apiVersion: 'v1', kind: 'Pod', metadata, status } as Pod);
  }

  remove(name: string): void {
    assert.ok(this.fake.objects.delete(KINDS.pod, { namespace: 'kv', name }));
  }

  lists(): number {
    return this.fake.requests.filter((line) => !line.includes('watch=true')).length;
  }

  hears(changes: readonly string[]): Promise<void> {
    return this.until(changes.join(', '), () => this.heard.length >= changes.length).then(() =>
      assert.deepEqual(this.heard, changes),
    );
  }

  /** Time goes on meanwhile, so that pauses end. */
  async passUntilHeard(changes: readonly string[]): Promise<void> {
    await this.until(changes.join(', '), () => {
      if (this.heard.length < changes.length) this.clock.advance(100);
      return this.heard.length >= changes.length;
    });
    assert.deepEqual(this.heard, changes);
  }

  async until(what: string, isSo: () => boolean): Promise<void> {
    await until({ what, withinMs: 60_000, pollMs: 2 }, () => (isSo() ? '' : 'all'));
  }
}
