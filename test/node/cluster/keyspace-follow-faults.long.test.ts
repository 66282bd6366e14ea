// A continuous backup in simulated time, with wrong clocks, rollbacks and changes of settings.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import {
  ContinuousBackup,
  type FollowOptions,
} from '../../../src/lib/backup/continuous/continuous-backup.ts';
import { eraseKeyspace } from '../../../src/lib/backup/erase-keyspace.ts';
import { listBackups } from '../../../src/lib/backup/list-backups.ts';
import type { KeyspaceRestoreOptions } from '../../../src/lib/backup/restore/restore-keyspace.ts';
import { MemoryStore } from '../../../src/lib/backup/testing/memory-store.ts';
import { verifyLocation } from '../../../src/lib/backup/verify-location.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import type { Clock } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { Auth } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { startBackups } from './keyspace-backup-cluster.ts';

const TIME = Date.UTC(2027, 0, 1);
const [MINUTE_MS, DAY_MS] = [60_000, 86_400_000];
/** Long enough for a follower to save what it has. */
const SAVED_MS = 6000;

async function start(t: TestContext) {
  /** How far each clock is ahead of the true time. */
  const skew = { node: 0, follower: 0, storage: 0 };
  const store = new MemoryStore({ wallNow: () => now() + skew.storage });
  const world = await startBackups({ store, wallTime: TIME });
  const { cluster, context } = world;
  const base = context.clock;
  const now = (): number => base.wallNow();
  const clock: Clock = {
    now: () => base.now(),
    wallNow: () => now() + skew.follower,
    after: (delayMs, callback) => base.after(delayMs, callback),
    soon: (callback) => base.soon(callback),
  };
  const changes: FollowOptions['changes'] = {
    head: async (name, limit) => {
      const head = await context.changes.head(name, limit);
      return { ...head, at: head.at + skew.node };
    },
    read: (query, limit) => context.changes.read(query, limit),
  };
  await world.create('k', { retentionMs: 0 });

  const follow = async (options: Partial<FollowOptions> = {}) => {
    const stopper = new AbortController();
    const defaults = { only: ['k'], fullEveryMs: DAY_MS, signal: stopper.signal };
    const backup = new ContinuousBackup({ ...context, clock, changes, ...defaults, ...options });
    const ended = backup.run();
    const stop = (): Promise<void> => {
      stopper.abort();
      return cluster.settle(ended);
    };
    t.after(stop);
    await cluster.run(2500);
    return { stop, coverage: () => must(backup.coverage().get('k'), 'k must be followed') };
  };
  /** Returns a time at which the key has the value. */
  const write = async (value: string, keyspace = 'k'): Promise<{ at: number }> => {
    await world.put('key', value, { keyspace });
    await cluster.run(1000);
    return { at: now() - 500 };
  };
  const restored = async (options: Partial<KeyspaceRestoreOptions> = {}): Promise<string> => {
    await world.restoreOne({ as: 'copy', replace: true, ...options });
    return (await world.pairs({ keyspace: 'copy' })).join();
  };
  /** Copies the volumes of the nodes with replicas, and returns a way back to them. */
  const copyVolumes = () => {
    const volumes = ['n1', 'n2', 'n3'].map((name) => ({
      name,
      copy: cluster.member(name).state.clone(),
    }));
    return async (): Promise<void> => {
      for (const { name } of volumes) cluster.kill(name);
      for (const { name, copy } of volumes) await cluster.killAndRestart(name, copy);
      await cluster.restart('n4');
      const { node, clock: restarted } = cluster.member('n4');
      restarted.setWall(0);
      Object.assign(context, { keyspaces: node.etcd.keyspaces, changes: node.etcd.changes });
      await cluster.untilReady();
    };
  };
  const backups = async () => (await listBackups(context)).backups;
  const objects = (part: RegExp) => [...store.objects.keys()].filter((name) => part.test(name));
  const tools = { follow, write, restored, copyVolumes, backups, objects };
  return { ...world, ...tools, store, skew, now };
}

const WRONG_CLOCKS = [
  ['node'],
  ['follower'],
  ['node', 'follower'],
  ['node', 'follower', 'storage'],
] as const;

for (const clocks of WRONG_CLOCKS) {
  test(`a moment of a wrong time changes nothing: ${clocks.join(', ')}`, async (t) => {
    const { follow, write, restored, backups, cluster, skew } = await start(t);
    const follower = await follow({ keep: 1 });
    const moments = [await write('0')];
    for (const stepMs of [10 * MINUTE_MS, 2 * DAY_MS, -2 * DAY_MS]) {
      for (const name of clocks) skew[name] = stepMs;
      await cluster.run(1000);
      for (const name of clocks) skew[name] = 0;
      moments.push(await write(`${moments.length}`));
    }
    await cluster.run(SAVED_MS);
    for (const [value, moment] of moments.entries())
      assert.equal(await restored({ moment }), `key=${value}`);
    assert.equal((await backups()).length, 1);
    cluster.kill('n1');
    cluster.kill('n2');
    await cluster.run(20_000);
    assert.ok(follower.coverage().lagMs > 19_000);
  });
}

for (const wrong of ['node', 'follower'] as const) {
  test(`the storage outvotes a clock that is wrong from the start: ${wrong}`, async (t) => {
    const { follow, write, restored, skew } = await start(t);
    skew[wrong] = -10 * MINUTE_MS;
    const follower = await follow();
    const [first, second] = [await write('first'), await write('second')];
    await follower.stop();
    assert.equal(await restored({ moment: first }), 'key=first');
    assert.equal(await restored({ moment: second }), 'key=second');
  });
}

test('a lasting step of all clocks deletes nothing, and a time that repeats fails', async (t) => {
  const { follow, write, restored, cluster, skew } = await start(t);
  const follower = await follow({ keep: 3, fullEveryMs: MINUTE_MS });
  const step = async (ms: number): Promise<void> => {
    Object.assign(skew, { node: ms, follower: ms, storage: ms });
    await cluster.run(40_000);
  };
  const first = await write('first');
  await step(2 * DAY_MS);
  const ahead = await write('ahead');
  await step(0);
  const second = await write('second');
  await step(-41_000);
  await write('behind');
  await follower.stop();

  assert.equal(await restored({ moment: first }), 'key=first');
  assert.equal(await restored(), 'key=behind');
  await assert.rejects(restored({ moment: ahead }), { text: /do not cover/ });
  await assert.rejects(restored({ moment: { at: second.at - 5000 } }), { text: /two states/ });
});

test('a rollback of the volumes starts a new timeline, even if the revisions pass', async (t) => {
  const world = await start(t);
  const { follow, restored, cluster, now } = world;
  const first = await follow();
  await world.put('shared', '1');
  const rollBack = world.copyVolumes();
  const revision = await world.put('undone', '1');
  await cluster.run(1000);
  const before = { at: now() };
  await first.stop();
  await rollBack();
  for (const key of ['a', 'b']) await world.put(key, '1');
  const second = await follow();
  await world.put('c', '1');
  await second.stop();

  assert.equal(await restored({ moment: 'latest' }), 'a=1,b=1,c=1,shared=1');
  assert.equal(await restored({ moment: before }), 'shared=1,undone=1');
  assert.equal(await restored({ moment: { revision } }), 'shared=1,undone=1');
  assert.deepEqual((await cluster.settle(verifyLocation(world.context))).failed, []);
});

test('a late upload from before a rollback fails a restore instead of mixing', async (t) => {
  const world = await start(t);
  const { follow, restored, store, objects, cluster } = world;
  await (await follow()).stop();
  const rollBack = world.copyVolumes();
  const common = objects(/^changes/);
  await world.put('undone', '1');
  await (await follow()).stop();
  const late = [...store.objects].filter(
    ([name]) => /^changes/.test(name) && !common.includes(name),
  );
  for (const [name] of late) store.objects.delete(name);
  await rollBack();
  for (const key of ['a', 'b']) await world.put(key, '1');
  await (await follow()).stop();
  assert.equal(await restored(), 'a=1,b=1');

  for (const [name, object] of late) store.objects.set(name, object);
  await assert.rejects(restored(), { text: /different histories/ });
  const [failure] = (await cluster.settle(verifyLocation(world.context))).failed;
  assert.match(failure?.error.text ?? '', /different histories/);
});

test('a restore without a moment has every saved change, also that of a cluster', async (t) => {
  const world = await start(t);
  const { follow, write, restored, store } = world;
  await world.create('gone');
  const follower = await follow({ only: undefined });
  await world.remove('gone');
  await write('in the backup');
  const { name } = (await world.backUp()).backup;
  await world.create('later');
  await world.cluster.run(SAVED_MS);
  await write('changed');
  await write('new', 'later');
  await follower.stop();
  assert.equal(await restored(), 'key=changed');
  assert.equal(await restored({ name }), 'key=in the backup');

  const empty = () => startBackups({ store, wallTime: TIME + DAY_MS }, { awaitsRestore: true });
  const [latest, named] = [await empty(), await empty()];
  const failOnce = latest.intercepted((method, request) => {
    if (method === 'open' && Reflect.get(Object(request), 'name') === 'later')
      throw new MatrixError('PERMISSION_DENIED', 'Injected');
  });
  await assert.rejects(latest.restore({ keyspaces: failOnce }), /Injected/);
  assert.deepEqual((await latest.restore()).updatedKeyspaces, ['k', 'later']);
  assert.deepEqual(await latest.phases(), ['k open', 'later open']);
  assert.deepEqual(await latest.pairs(), ['key=changed']);
  assert.deepEqual(await latest.pairs({ keyspace: 'later' }), ['key=new']);
  await named.restore({ name });
  assert.deepEqual(
    [await named.phases(), await named.pairs()],
    [['k open'], ['key=in the backup']],
  );
});

test('a keyspace that was created again is not replaced with its own empty backup', async (t) => {
  const world = await start(t);
  const follower = await world.follow();
  await world.write('lost');
  await world.remove('k');
  await world.create('k');
  await world.cluster.run(SAVED_MS);
  const [lost, empty] = (await world.backups()).map(({ name }) => name);
  const text = new RegExp(`--backup ${lost} for .* --backup ${empty}`);
  await assert.rejects(world.restoreOne({ replace: true }), { code: 'INVALID_ARGUMENT', text });
  await world.restoreOne({ replace: true, name: lost, moment: 'latest' });
  await world.cluster.run(SAVED_MS);
  await follower.stop();
  await world.restoreOne({ replace: true });
  assert.deepEqual(await world.pairs(), ['key=lost']);
});

test('each moment has its settings and users, without another full backup', async (t) => {
  const world = await start(t);
  const { follow, cluster, context, now } = world;
  const follower = await follow();
  const configure = async (quotaBytes: number) => {
    const settings = { quotaBytes, retentionMs: quotaBytes, maxTxnOps: 500 };
    await cluster.settle(context.keyspaces.configure({ name: 'k', ...settings }, world.limit()));
    await cluster.run(1000);
    return { at: now() };
  };
  const original = { at: now() };
  const raised = await configure(2 ** 32);
  await world.call(Auth.methods.roleAdd, { name: 'added' });
  await configure(2 ** 33);
  await follower.stop();
  const configAt = async (as: string, options: Partial<KeyspaceRestoreOptions>) => {
    await world.restoreOne({ as, ...options });
    const status = await cluster.settle(context.keyspaces.status(as, world.limit()));
    const { roles } = await world.call(Auth.methods.roleList, {}, { keyspace: as });
    return [status.quotaBytes, status.retentionMs, status.maxTxnOps, ...roles];
  };
  assert.deepEqual(await configAt('a', { moment: original }), [2 ** 31, 0, 128]);
  assert.deepEqual(await configAt('b', { moment: raised }), [2 ** 32, 2 ** 32, 500]);
  assert.deepEqual(await configAt('c', { moment: 'latest' }), [2 ** 33, 2 ** 33, 500, 'added']);
  assert.equal((await world.backups()).length, 1);

  for (const name of world.objects(/config-/)) world.store.objects.delete(name);
  await assert.rejects(configAt('d', {}), { reason: 'missing' });
  assert.equal((await cluster.settle(verifyLocation(context))).failed.length, 1);
});

test('restores in place do not shorten the window, and time does', async (t) => {
  const world = await start(t);
  const { follow, write, restored, cluster } = world;
  await follow({ keep: 2, fullEveryMs: 30_000 });
  const good = await write('good');
  for (let attempt = 0; attempt < 5; attempt += 1) {
    await write('bad');
    await cluster.run(SAVED_MS);
    await world.restoreOne({ replace: true, moment: good });
  }
  await cluster.run(15_000);
  assert.equal(await restored({ moment: good }), 'key=good');
  await cluster.run(30_000);
  await assert.rejects(restored({ moment: good }), { code: 'NOT_FOUND' });
  assert.equal(await restored({ moment: { at: world.now() - 44_000 } }), 'key=good');
});

test('the time without a follower does not count against the window', async (t) => {
  const { follow, write, restored, cluster } = await start(t);
  const options = { keep: 3, fullEveryMs: 10_000 };
  const first = await follow(options);
  const moment = await write('old');
  await cluster.run(12_000);
  await first.stop();
  await cluster.run(60_000);
  await follow(options);
  await cluster.run(12_000);
  assert.equal(await restored({ moment }), 'key=old');
  await cluster.run(20_000);
  await assert.rejects(restored({ moment }), { code: 'NOT_FOUND' });
});

test('each schedule prunes only its own backups', async (t) => {
  const world = await start(t);
  const take = async (schedule: string | undefined, keep?: number): Promise<string> => {
    await world.cluster.run(10);
    const { name } = (await world.backUpOnly(['k'], { schedule })).backup;
    if (keep !== undefined) await world.prune({ keep, schedule, created: [name] });
    return name;
  };
  const names = async () => (await world.backups()).map(({ name }) => name);
  const [older, monthly] = [await take(undefined), await take('monthly', 12)];
  const follower = await world.follow({ schedule: 'hourly', keep: 1 });
  const [, , followed] = await names();
  await take('hourly', 1);
  const hourly = await take('hourly', 1);
  assert.deepEqual(await names(), [older, monthly, followed, hourly]);
  await follower.stop();
  await world.prune({ keep: 1 });
  assert.deepEqual(await names(), [older, monthly, followed, hourly]);

  const [twelve, one] = [await take('keep-12', 12), await take('keep-1', 1)];
  assert.deepEqual(await names(), [monthly, followed, hourly, twelve, one]);
});

test('the backups of a deleted keyspace expire a window after its deletion', async (t) => {
  const world = await start(t);
  const { follow, write, restored, objects, cluster } = world;
  const options = { only: undefined, keep: 4, fullEveryMs: 10_000 };
  await world.create('gone');
  const first = await follow(options);
  await write('last', 'gone');
  await cluster.run(SAVED_MS);
  await world.remove('gone');
  await cluster.run(30_000);
  await first.stop();
  await follow(options);
  assert.equal(await restored({ keyspace: 'gone' }), 'key=last');
  await cluster.run(30_000);
  assert.deepEqual(objects(/gone/), []);
  await assert.rejects(restored({ keyspace: 'gone' }), { code: 'NOT_FOUND' });
});

test('one command erases a keyspace, and names the backups that hold more', async (t) => {
  const world = await start(t);
  const { follow, write, restored, objects, cluster, context } = world;
  await world.create('gone');
  const follower = await follow({ only: undefined });
  await write('secret', 'gone');
  await write('kept');
  await follower.stop();
  await world.backUpOnly(['gone']);
  const both = (await world.backUpOnly(['k', 'gone'])).backup.name;
  const erase = (keyspace: string) => cluster.settle(eraseKeyspace({ ...context, keyspace }));
  const { deleted, shared } = await erase('gone');
  assert.deepEqual([deleted.length, shared, objects(/gone/)], [2, [both], []]);
  assert.equal(await restored({ moment: 'latest' }), 'key=kept');
  await assert.rejects(erase('typo'), { code: 'NOT_FOUND' });
});

test('verify finds the damage of any keyspace, at any time of the window', async (t) => {
  const world = await start(t);
  const { follow, write, objects, store, cluster, context } = world;
  await world.create('other');
  const follower = await follow({ only: undefined, fullEveryMs: 10_000 });
  await write('changed');
  await cluster.run(25_000);
  await follower.stop();
  await world.backUpOnly(['other']);
  const damaged = async () => {
    const { failed } = await cluster.settle(verifyLocation(context));
    return [...new Set(failed.flatMap(({ keyspaces }) => keyspaces))];
  };
  assert.deepEqual(await damaged(), []);
  // Nothing shows that the last segment has existed.
  for (const name of objects(/^changes\/k\//)
    .sort()
    .filter((_, at, all) => at !== all.length - 2)) {
    const object = must(store.objects.get(name), 'It was listed');
    store.objects.set(name, { ...object, bytes: object.bytes.subarray(1) });
    assert.deepEqual(await damaged(), ['k'], name);
    store.objects.delete(name);
    assert.deepEqual(await damaged(), ['k'], name);
    store.objects.set(name, object);
  }
});

test('the coverage stops with the last write to the location, and names the problem', async (t) => {
  const { follow, write, restored, store, cluster } = await start(t);
  const follower = await follow();
  await write('saved');
  await cluster.run(SAVED_MS);
  t.mock.method(store, 'put', () => Promise.reject(new MatrixError('UNAVAILABLE', 'Read-only')));
  const { period } = follower.coverage();
  await write('lost');
  await cluster.run(20_000);
  assert.deepEqual(follower.coverage().period, period);
  assert.equal(follower.coverage().problem, 'Read-only');
  assert.equal(await restored({ moment: { at: period?.from ?? 0 } }), '');
  assert.equal(await restored({ moment: { at: period?.until ?? 0 } }), 'key=saved');
});
