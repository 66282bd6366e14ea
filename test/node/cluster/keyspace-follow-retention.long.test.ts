// What a continuous backup keeps, in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eraseKeyspace } from '../../../src/lib/backup/erase-keyspace.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { SAVED_MS, startFollowed } from './followed-cluster.ts';

test('restores in place do not shorten the window, and time does', async (t) => {
  const world = await startFollowed(t);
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
  const { follow, write, restored, cluster } = await startFollowed(t);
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
  const world = await startFollowed(t);
  const take = async (schedule: string | undefined, keep?: number): Promise<string> => {
    await world.cluster.run(10);
    const { name } = (await world.backUpOnly(['k'], { schedule })).backup;
    if (keep !== undefined) await world.prune({ keep, schedule, created: name });
    return name;
  };
  const names = async () => (await world.backups()).map(({ name }) => name);
  const older = await take(undefined);
  const monthly = [await take('monthly', 12), await take('monthly', 12)];
  const follower = await world.follow({ schedule: 'hourly', keep: 1 });
  const [, , , followed] = await names();
  await take('hourly', 1);
  const hourly = await take('hourly', 1);
  assert.deepEqual(await names(), [older, ...monthly, followed, hourly]);
  await follower.stop();
  await world.prune({ keep: 1 });
  assert.deepEqual(await names(), [older, ...monthly, followed, hourly]);

  const [twelve, one] = [await take('keep-12', 12), await take('keep-1', 1)];
  assert.deepEqual(await names(), [...monthly, followed, hourly, twelve, one]);
});

test('the backups of a deleted keyspace expire a window after its deletion', async (t) => {
  const world = await startFollowed(t);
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
  const world = await startFollowed(t);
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

test('a follower with a short window does not prune one with a long window', async (t) => {
  const { follow, write, restored, cluster } = await startFollowed(t);
  await follow({ keep: 30 });
  const moment = await write('old');
  await follow({ keep: 1, fullEveryMs: 10_000 });
  await cluster.run(30_000);
  assert.equal(await restored({ moment }), 'key=old');
});

test('a missing keyspace counts as deleted only in the cluster of its backups', async (t) => {
  const world = await startFollowed(t);
  const options = { only: undefined, keep: 1, fullEveryMs: 10_000 };
  await (await world.follow(options)).stop();
  await world.remove('k');
  const changes = Object.create(world.context.changes);
  changes.identify = async () => ({ clusterId: 'another' });
  const elsewhere = await world.follow({ ...options, changes });
  await world.cluster.run(25_000);
  await elsewhere.stop();
  assert.equal((await world.backups()).length, 1);
  await world.follow(options);
  await world.cluster.run(25_000);
  assert.deepEqual(await world.backups(), []);
});

test('an interrupted erasure leaves nothing after its second run', async (t) => {
  const { follow, write, objects, store, cluster, context } = await startFollowed(t);
  await write('secret');
  await (await follow()).stop();
  const erase = () => cluster.settle(eraseKeyspace({ ...context, keyspace: 'k' }));
  const { mock } = t.mock.method(store, 'deleteMany');
  mock.mockImplementationOnce(() => Promise.reject(new MatrixError('UNAVAILABLE', 'Down')), 1);
  await assert.rejects(erase(), { text: 'Down' });
  await erase();
  assert.deepEqual(objects(/./), []);
});

test('a rolled-back keyspace is backed up, and its undone writes outlast that backup', async (t) => {
  const world = await startFollowed(t);
  const take = async (): Promise<string[]> => {
    const { name } = (await world.backUpOnly(['k'])).backup;
    return (await world.prune({ created: name })).deleted.map((one) => one.name);
  };
  const rollBack = world.copyVolumes();
  await world.write('undone');
  const undone = (await world.backUpOnly(['k'])).backup.name;
  await rollBack();
  const { clock } = world.cluster.member('n4');
  clock.setWall(world.now() - clock.wallNow());
  assert.deepEqual(await take(), []);
  assert.match(world.notices.join(), new RegExp(`older than in backup ${undone}`));
  await world.write('new');
  assert.ok(!(await take()).includes(undone));
  assert.ok((await take()).includes(undone));
});
