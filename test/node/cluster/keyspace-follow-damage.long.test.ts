// A continuous backup in simulated time, whose location loses objects or rejects writes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { segmentNameOf } from '../../../src/lib/backup/format/object-names.ts';
import type { MemoryStore } from '../../../src/lib/backup/testing/memory-store.ts';
import { verifyLocation } from '../../../src/lib/backup/verify-location.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { DAY_MS, SAVED_MS, startFollowed, TIME } from './followed-cluster.ts';
import { startBackups } from './keyspace-backup-cluster.ts';

test('verify finds the damage of any keyspace, at any time of the window', async (t) => {
  const world = await startFollowed(t);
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
  const { follow, write, restored, store, cluster } = await startFollowed(t);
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

test('an older timeline does not pass for the newest if a manifest is lost', async (t) => {
  const world = await startFollowed(t);
  const { follow, write, restored, damage, store, cluster } = world;
  const follower = await follow();
  const good = await write('first');
  await cluster.run(SAVED_MS);
  await world.restoreOne({ replace: true, moment: good });
  await cluster.run(SAVED_MS);
  const manifest = `backups/${(await world.backups()).at(-1)?.name}.json`;
  await world.backUp();
  await write('newest');
  await follower.stop();
  const text = /full backup that \S+ continues is missing/;

  store.objects.set(manifest, { bytes: Buffer.from('junk'), modifiedAt: 0 });
  await assert.rejects(restored(), { text });
  store.objects.delete(manifest);
  await assert.rejects(restored(), { text });
  assert.match((await damage()).join(), text);
  const empty = await startBackups({ store, wallTime: TIME + DAY_MS }, { awaitsRestore: true });
  await assert.rejects(empty.restore(), { text });
});

test('verify notices that all changes between two full backups are lost', async (t) => {
  const { follow, write, damage, objects, store, cluster } = await startFollowed(t);
  const follower = await follow({ fullEveryMs: 10_000 });
  await write('lost');
  await cluster.run(10_000);
  await follower.stop();
  for (const name of objects(/^changes/)) store.objects.delete(name);
  assert.match((await damage()).join(), /are missing/);
});

test('a timeline is intact although its follower failed after the first segment', async (t) => {
  const world = await startFollowed(t);
  const put = world.store.put.bind(world.store);
  let allowed = 0;
  t.mock.method(world.store, 'put', (name: string, bytes: Uint8Array) =>
    name.startsWith('changes/') && allowed-- <= 0
      ? Promise.reject(new MatrixError('UNAVAILABLE', 'Down'))
      : put(name, bytes),
  );
  await (await world.follow()).stop();
  for (let key = 0; key < 12; key += 1) await world.put(`${key}`, 'x'.repeat(500_000));
  allowed = 1;
  const follower = await world.follow();
  allowed = Number.POSITIVE_INFINITY;
  await world.cluster.run(SAVED_MS);
  await follower.stop();
  assert.deepEqual(await world.damage(), []);
});

test('the damage of one keyspace stops no other, and a cluster before it has begun', async (t) => {
  const world = await startFollowed(t);
  const { follow, write, restored, objects, store, cluster } = world;
  await world.backUp();
  const follower = await follow({ only: undefined });
  await world.create('other');
  await cluster.run(SAVED_MS);
  await write('damaged', 'other');
  await write('intact');
  await cluster.run(2 * SAVED_MS);
  await follower.stop();
  const junk = { bytes: Buffer.from('junk'), modifiedAt: 0 };
  for (const name of objects(/^changes\/other\/.*\/\d/)
    .sort()
    .slice(0, -1))
    store.objects.set(name, junk);
  const empty = await startBackups({ store, wallTime: TIME + DAY_MS }, { awaitsRestore: true });
  await assert.rejects(empty.restore(), { reason: 'corrupt' });
  assert.equal(await empty.state(), 'empty');

  store.objects.set(`backups/${(await world.backups()).at(-1)?.name}.json`, junk);
  assert.equal(await restored(), 'key=intact');
});

test('a full backup repairs a corrupt chunk instead of reusing it', async (t) => {
  const { follow, write, damage, objects, store, cluster } = await startFollowed(t);
  await write('idle');
  await follow({ fullEveryMs: 10_000 });
  for (const name of objects(/^chunks/)) flipBit(store, name);
  await cluster.run(10_000);
  assert.deepEqual(await damage(), []);
});

test('a corrupt backup does not replace the one that restores the start of the window', async (t) => {
  const world = await startFollowed(t);
  const { follow, write, restored, objects, store, cluster } = world;
  await write('first');
  await follow({ keep: 2, fullEveryMs: 10_000 });
  const [intact] = await world.backups();
  const shared = objects(/^chunks/);
  await write('second');
  await cluster.run(9000);
  for (const name of objects(/^chunks/)) if (!shared.includes(name)) flipBit(store, name);
  await write('third');
  await cluster.run(24_000);
  const moment = { at: world.now() - 19_000 };
  assert.equal(await restored({ name: intact?.name, moment }), 'key=third');
  await cluster.run(10_000);
  assert.deepEqual([await world.damage(), objects(/^chunks/).length], [[], 1]);
});

for (const isRestarted of [false, true]) {
  test(`a lost segment starts a new timeline${isRestarted ? ' after a restart' : ''}`, async (t) => {
    const world = await startFollowed(t);
    const { follow, write, restored, objects, store, cluster } = world;
    let follower = await follow();
    const revision = await world.put('key', 'first');
    await cluster.run(SAVED_MS);
    await write('second');
    await cluster.run(SAVED_MS);
    if (isRestarted) await follower.stop();
    const lostAt = world.now();
    const lost = objects(/^changes/).find((name) => {
      const segment = segmentNameOf(name);
      return segment?.from.revision === revision && segment.to.revision > revision;
    });
    store.objects.delete(must(lost, 'A segment must have the first put'));
    if (isRestarted) follower = await follow();
    await write('third');
    await cluster.run(isRestarted ? SAVED_MS : 30_000);
    assert.equal(await restored(), 'key=third');
    assert.ok(must(follower.coverage().period, 'It must have a period').gaplessFrom > lostAt);
  });
}

test('a lost chunk of the newest backup starts a new timeline', async (t) => {
  const { follow, write, restored, objects, store, cluster } = await startFollowed(t);
  await write('first');
  await follow();
  for (const name of objects(/^chunks/)) store.objects.delete(name);
  await write('second');
  await cluster.run(SAVED_MS);
  assert.equal(await restored(), 'key=second');
});

function flipBit({ objects }: MemoryStore, name: string): void {
  const { bytes } = must(objects.get(name), 'It was listed');
  bytes[20] = (bytes[20] ?? 0) ^ 1;
}

test('a keyspace without a timeline gets one soon after a long failure of the location', async (t) => {
  const { follow, backups, store, cluster } = await startFollowed(t);
  const put = store.put.bind(store);
  const outage = t.mock.method(store, 'put', (name: string, bytes: Uint8Array) =>
    name.startsWith('backups/')
      ? Promise.reject(new MatrixError('DISK_FULL', 'Full'))
      : put(name, bytes),
  );
  await follow();
  await cluster.run(70_000);
  outage.mock.restore();
  await cluster.run(12_000);
  assert.equal((await backups()).length, 1);
});
