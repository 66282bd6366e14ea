// A large write that comes again is not appended again: a leader that is slow already would only
// get slower by each attempt that timed out.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WriteCommand } from '../../../src/node/features/kv/state/commands.ts';
import { StoreCluster } from './store-cluster.ts';

async function slowLeader() {
  const cluster = new StoreCluster();
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  await cluster.bootstrap([1, 2, 3]);
  await cluster.put('first', 'v');
  const { node, shard } = await cluster.leaderOf(1);
  const lastIndex = (): number => node.store.replica(1)?.status().lastIndex ?? 0;
  const before = lastIndex();
  cluster.allow = ({ message }) => message.type !== 'append';
  return {
    cluster,
    appended: () => lastIndex() - before,
    large: (key: string) => cluster.command(key, 'v'.repeat(4096), shard.meta.epoch.generation),
    write: (command: WriteCommand, timeoutMs = 10_000) =>
      node.kv.writes.write({ shardId: 1, command }, node.clock.now() + timeoutMs),
  };
}

test('attempts of writes that share an entry each get their own result', async () => {
  const { cluster, appended, large, write } = await slowLeader();
  const commands = [large('a'), large('b')];
  const firsts = commands.map((command) => write(command));
  await cluster.run(100);
  const seconds = commands.map((command) => write(command));
  cluster.allow = () => true;
  const answers = await cluster.settle(Promise.all(firsts));
  assert.deepEqual(await cluster.settle(Promise.all(seconds)), answers);
  assert.notEqual(answers[0]?.version, answers[1]?.version);
  assert.equal(appended(), 1);
});

test('each attempt has its own deadline, and a later one still finds the entry', async () => {
  const { cluster, appended, large, write } = await slowLeader();
  const command = large('a');
  for (let attempt = 0; attempt < 2; attempt += 1) {
    const late = cluster.settle(write(command, 100));
    await assert.rejects(late, { code: 'TIMEOUT', outcome: 'unknown' });
  }
  const last = write(command);
  cluster.allow = () => true;
  assert.equal((await cluster.settle(last)).existed, false);
  assert.equal(appended(), 1);
});

test('a retry of an applied write gets its result from the session', async () => {
  const { cluster, appended, large, write } = await slowLeader();
  cluster.allow = () => true;
  const command = large('a');
  const first = await cluster.settle(write(command));
  assert.deepEqual(await cluster.settle(write(command)), first);
  assert.equal(appended(), 1);
});

test('when the leadership is lost, the outcome of every attempt is unknown', async () => {
  const { cluster, large, write } = await slowLeader();
  const command = large('a');
  const first = assert.rejects(write(command), { code: 'OUTCOME_UNKNOWN' });
  await cluster.run(100);
  const second = assert.rejects(write(command), { code: 'OUTCOME_UNKNOWN' });
  cluster.allow = () => false;
  await cluster.settle(Promise.all([first, second]));
});

test('writes of two clients with the same sequence are two writes', async () => {
  const { cluster, large, write } = await slowLeader();
  const mine = large('a');
  const theirs = { ...large('b'), session: { ...mine.session, clientId: Buffer.alloc(16, 8) } };
  const first = write(mine);
  await cluster.run(100);
  const second = write(theirs);
  cluster.allow = () => true;
  await cluster.settle(Promise.all([first, second]));
  assert.equal((await cluster.get('b'))?.length, 4096);
});

test('a write that was rejected at apply time is evaluated again on a retry', async () => {
  const { cluster, appended, large, write } = await slowLeader();
  cluster.allow = () => true;
  const command = large('a');
  const forgotten = { ...command, session: { ...command.session, clientId: Buffer.alloc(16) } };
  for (const attempt of [1, 2]) {
    await assert.rejects(cluster.settle(write(forgotten)), { code: 'SESSION_EXPIRED' });
    assert.equal(appended(), attempt);
  }
});
