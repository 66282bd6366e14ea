// A continuous backup in simulated time, with wrong clocks, rollbacks and changes of settings.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KeyspaceRestoreOptions } from '../../../src/lib/backup/restore/restore-keyspace.ts';
import { verifyLocation } from '../../../src/lib/backup/verify-location.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { Auth } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { DAY_MS, MINUTE_MS, SAVED_MS, startFollowed, TIME } from './followed-cluster.ts';
import { failing, startBackups } from './keyspace-backup-cluster.ts';

const WRONG_CLOCKS = [
  ['node'],
  ['follower'],
  ['node', 'follower'],
  ['node', 'follower', 'storage'],
] as const;

for (const clocks of WRONG_CLOCKS) {
  test(`a moment of a wrong time changes nothing: ${clocks.join(', ')}`, async (t) => {
    const { follow, write, restored, backups, cluster, skew } = await startFollowed(t);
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
    const { follow, write, restored, skew } = await startFollowed(t);
    skew[wrong] = -10 * MINUTE_MS;
    const follower = await follow();
    const [first, second] = [await write('first'), await write('second')];
    await follower.stop();
    assert.equal(await restored({ moment: first }), 'key=first');
    assert.equal(await restored({ moment: second }), 'key=second');
  });
}

test('a change without a time is not restored with outdated settings', async (t) => {
  const { follow, write, restored, cluster, skew, admin, status, remove } = await startFollowed(t);
  const follower = await follow();
  await write('before');
  Object.assign(skew, { node: DAY_MS, follower: DAY_MS, storage: DAY_MS });
  await admin((keyspaces, limit) => keyspaces.configure({ name: 'k', maxTxnOps: 200 }, limit));
  await write('after');
  await cluster.run(SAVED_MS);
  assert.equal(await restored(), 'key=before');
  await cluster.run(40_000);
  await follower.stop();
  await remove('copy');
  assert.equal(await restored(), 'key=after');
  assert.equal((await status('copy')).maxTxnOps, 200);
});

test('a lasting step of all clocks deletes nothing, and a time that repeats fails', async (t) => {
  const { follow, write, restored, cluster, skew } = await startFollowed(t);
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
  const world = await startFollowed(t);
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
  await assert.rejects(restored({ moment: { revision } }), { text: /undone by a rollback/ });
  const name = (await world.backups())[0]?.name;
  assert.equal(await restored({ moment: { revision }, name }), 'shared=1,undone=1');
  assert.equal(await restored({ moment: { revision: revision - 1 } }), 'shared=1');
  assert.deepEqual((await cluster.settle(verifyLocation(world.context))).failed, []);
});

for (const undone of ['deletion', 'new keyspace']) {
  for (const isFollowed of [true, false]) {
    test(`a ${undone} that a rollback has undone does not count (followed: ${isFollowed})`, async (t) => {
      const world = await startFollowed(t);
      const { follow, write, cluster, store } = world;
      await world.remove('k');
      await world.backUp();
      await world.create('k');
      let follower = await follow({ keep: 7 });
      await write('shared');
      const rollBack = world.copyVolumes();
      await world.remove('k');
      if (undone === 'new keyspace') {
        await world.create('k');
        await write('undone');
      }
      await cluster.run(2 * SAVED_MS);
      if (!isFollowed) await follower.stop();
      await rollBack();
      if (!isFollowed) follower = await follow({ keep: 7 });
      await cluster.run(2 * SAVED_MS);
      await follower.stop();

      const empty = await startBackups({ store, wallTime: TIME + DAY_MS }, { awaitsRestore: true });
      await empty.restore();
      assert.deepEqual(await empty.phases(), ['k open']);
      assert.deepEqual(await empty.pairs(), ['key=shared']);
    });
  }
}

test('a late upload from before a rollback fails a restore instead of mixing', async (t) => {
  const world = await startFollowed(t);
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
  const world = await startFollowed(t);
  const { follow, write, restored, store } = world;
  await world.create('gone');
  const follower = await follow({ only: undefined, keep: 7 });
  await world.remove('gone');
  await write('in the backup');
  const { name } = (await world.backUp()).backup;
  for (const keyspace of ['later', 'brief']) await world.create(keyspace);
  await world.cluster.run(SAVED_MS);
  await world.remove('brief');
  await world.cluster.run(2 * SAVED_MS);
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

test('a backup of a cluster chooses whose latest state is restored', async (t) => {
  const world = await startFollowed(t);
  const { follow, write, restored, store } = world;
  const earlier = await startBackups({ store, wallTime: TIME }, {}, { seed: 2 });
  await earlier.create('k');
  await earlier.backUp();
  await world.cluster.run(MINUTE_MS);
  const follower = await follow();
  const { name } = (await world.backUp()).backup;
  await world.create('unfollowed');
  await world.backUp();
  await write('changed');
  await follower.stop();

  const empty = await startBackups({ store, wallTime: TIME + DAY_MS }, { awaitsRestore: true });
  await assert.rejects(empty.restore(), { text: /--backup, and add --at latest/ });
  await empty.restore({ name, isLatest: true });
  assert.deepEqual(await empty.phases(), ['k open', 'unfollowed open']);
  assert.deepEqual(await empty.pairs(), ['key=changed']);
  assert.equal(await restored({ name, moment: 'latest' }), 'key=changed');
});

test('a keyspace that was created again is not replaced with its own empty backup', async (t) => {
  const world = await startFollowed(t);
  const follower = await world.follow();
  await world.write('lost');
  await world.remove('k');
  await world.create('k');
  await world.cluster.run(SAVED_MS);
  const [lost, empty] = (await world.backups()).map(({ name }) => name);
  const text = new RegExp(`--backup ${lost} --at latest for .* --backup ${empty}`);
  await assert.rejects(world.restoreOne({ replace: true }), { code: 'INVALID_ARGUMENT', text });
  await assert.rejects(world.restoreOne({ as: 'copy' }), { text });
  await world.restoreOne({ replace: true, name: lost, moment: 'latest' });
  await world.cluster.run(SAVED_MS);
  await follower.stop();
  await world.restoreOne({ replace: true });
  assert.deepEqual(await world.pairs(), ['key=lost']);
});

test('each moment has its settings and users, without another full backup', async (t) => {
  const world = await startFollowed(t);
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
    await world.restoreOne({ as, withUsers: true, ...options });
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

test('a wrong time at a restart does not extend the earlier period', async (t) => {
  const { follow, write, restored, cluster, skew } = await startFollowed(t);
  const first = await follow();
  await write('old');
  await first.stop();
  Object.assign(skew, { node: DAY_MS, follower: DAY_MS, storage: DAY_MS });
  const second = await follow();
  Object.assign(skew, { node: 0, follower: 0, storage: 0 });
  const unlabelled = await write('unlabelled');
  await cluster.run(35_000);
  const later = await write('later');
  await second.stop();
  await assert.rejects(restored({ moment: unlabelled }), { text: /do not cover/ });
  assert.equal(await restored({ moment: later }), 'key=later');
});

for (const wrongMs of [-20_000, -DAY_MS]) {
  test(`a start at which the storage contradicts both clocks labels nothing: ${wrongMs}`, async (t) => {
    const { follow, write, restored, backups, cluster, skew, now } = await startFollowed(t);
    await (await follow()).stop();
    await cluster.run(20_000);
    const moment = { at: now() - 15_000 };
    Object.assign(skew, { node: wrongMs, follower: wrongMs });
    const follower = await follow();
    await write('later');
    await cluster.run(wrongMs === -DAY_MS ? 40_000 : SAVED_MS);
    await follower.stop();
    await assert.rejects(restored({ moment }), { text: /do not cover/ });
    assert.deepEqual([await restored(), (await backups()).length], ['key=later', 1]);
  });
}

test('the changes of an outage are saved together with the settings after it', async (t) => {
  const world = await startFollowed(t);
  const { follow, write, restored, cluster, context } = world;
  await (await follow()).stop();
  await cluster.settle(context.keyspaces.configure({ name: 'k', maxTxnOps: 500 }, world.limit()));
  await write('new');
  await cluster.run(15_000);
  await follow();
  const pairs = await restored();
  const { maxTxnOps } = await cluster.settle(context.keyspaces.status('copy', world.limit()));
  assert.equal(maxTxnOps, pairs === '' ? 128 : 500);
  await cluster.run(SAVED_MS);
  assert.equal(await restored(), 'key=new');
});

test('a restore to a time resumes, although a later backup has the same revision', async (t) => {
  const world = await startFollowed(t);
  const follower = await world.follow({ fullEveryMs: 10_000 });
  const job = { as: 'copy', moment: await world.write('value'), restoreId: 'job' };
  await world.cluster.run(12_000);
  await follower.stop();
  const keyspaces = world.intercepted(failing('open'));
  await assert.rejects(world.restoreOne({ ...job, keyspaces }), /Injected/);
  assert.equal((await world.restoreOne(job)).outcome, 'resumed');
});

test('the latest moment after a backup that no changes continue is rejected', async (t) => {
  const world = await startFollowed(t);
  const follower = await world.follow();
  const { name } = (await world.backUpOnly(['k'])).backup;
  await world.write('newest');
  await follower.stop();
  await assert.rejects(world.restored({ name, moment: 'latest' }), { text: /has no changes/ });
});

test('a new timeline does not wait for the routine backups of other keyspaces', async (t) => {
  const world = await startFollowed(t);
  const { follow, write, restored, cluster } = world;
  const others = ['a', 'b', 'c'];
  for (const name of others) await world.create(name);
  let gate: PromiseWithResolvers<void> | undefined;
  const keyspaces = world.intercepted((method, request) =>
    method === 'read' && Reflect.get(Object(request), 'name') !== 'k' ? gate?.promise : undefined,
  );
  const follower = await follow({ only: [...others, 'k'], fullEveryMs: 10_000, keyspaces });
  const good = await write('good');
  gate = Promise.withResolvers();
  await cluster.run(10_000);
  await world.restoreOne({ replace: true, moment: good });
  await cluster.run(2000);
  const moment = await write('after');
  gate.resolve();
  await follower.stop();
  assert.equal(await restored({ moment }), 'key=after');
});
