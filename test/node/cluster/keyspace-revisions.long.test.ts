// The revisions of a name never go back, even if the backup does not know the name.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { revisionFloorAt } from '../../../src/lib/api/kv/version-floor.ts';
import { createBackup } from '../../../src/lib/backup/create/create-backup.ts';
import { restoreBackup } from '../../../src/lib/backup/restore/restore-backup.ts';
import { restoreKeyspace } from '../../../src/lib/backup/restore/restore-keyspace.ts';
import { KEY } from '../../../src/lib/backup/testing/backup-world.ts';
import { MemoryStore } from '../../../src/lib/backup/testing/memory-store.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { KV } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

type Rig = Awaited<ReturnType<typeof start>>;

const minute = (count: number): number => Date.UTC(2027, 0, 1, 0, count);
const random = new SeededRandom(1);

/** Only the clock of node n4, which serves the calls, shows this time. */
async function start(wallTime: number, config: Parameters<typeof startKeyspaces>[0] = {}) {
  const rig = await startKeyspaces(config);
  const { cluster } = rig;
  const { node, clock } = cluster.member('n4');
  const setClock = (time: number) => clock.setWall(time - clock.wallNow());
  setClock(wallTime);
  const { keyspaces, changes } = node.etcd;
  const context = { clock, random, key: KEY, keyspaces, changes };
  return {
    ...rig,
    setClock,
    backUp: async () => {
      const store = new MemoryStore(clock);
      await cluster.settle(createBackup({ ...context, store, snapshots: node.snapshots }));
      return store;
    },
    restore: (store: MemoryStore) =>
      cluster.settle(restoreBackup({ ...context, store, restore: node.restore })),
    restoreOne: (store: MemoryStore, keyspace: string) =>
      cluster.settle(restoreKeyspace({ ...context, changes: node.etcd.changes, store, keyspace })),
    remove: (name: string) => rig.admin((keyspaces, limit) => keyspaces.delete(name, limit)),
    /** Returns the revision that a client of the keyspace has seen last. */
    use: async (keyspace: string) => {
      for (const key of 'abcd') await rig.put(key, 'value', { keyspace });
      return await rig.put('e', 'value', { keyspace });
    },
  };
}

async function assertContinues(rig: Rig, keyspace: string, seen: number): Promise<void> {
  const { responses } = await rig.watch({ ...ALL, startRevision: seen + 1 }, { keyspace });
  const revision = await rig.put('new', 'value', { keyspace });
  assert.ok(revision > seen && revision < 1e14, `${keyspace} is at ${revision} after ${seen}`);
  await rig.cluster.until(() => responses.some((one) => one.compactRevision > seen), 'compacted');
}

const lost = await start(minute(0));
assert.equal((await lost.create('deleted-before')).revision, 1);
const seen = await lost.use('deleted-before');
await lost.remove('deleted-before');
await lost.create('deleted-after');
const backup = await lost.backUp();

test('every name continues above its lost revisions, through two restores', async () => {
  const first = await start(minute(1), { createsDefaultKeyspace: true });
  await first.restore(backup);
  await first.remove('deleted-after');
  for (const name of ['deleted-before', 'deleted-after', 'newer']) await first.create(name);
  for (const name of ['deleted-before', 'deleted-after', 'newer', 'default'])
    await assertContinues(first, name, seen);

  const deleted = await first.use('newer');
  await first.remove('newer');
  const again = await first.backUp();
  await first.create('newest');
  const newest = await first.use('newest');
  const second = await start(minute(2));
  await second.restore(again);
  await second.create('newer');
  await assertContinues(second, 'newer', deleted);
  const from = { source: 'a copy', revision: 7 };
  await second.create('newest', { from });
  await second.admin((keyspaces, limit) => keyspaces.open({ name: 'newest', ...from }, limit));
  await assertContinues(second, 'newest', newest);

  for (const year of [1970, 2090]) {
    second.setClock(Date.UTC(year, 0));
    await second.create(`in-${year}`);
    await assertContinues(second, `in-${year}`, newest);
  }
});

test('a restore moves on the keyspaces that were created before it', async () => {
  const target = await start(minute(1));
  assert.equal((await target.create('k')).revision, 1);
  // No keys, but more history than one batch of a trim.
  const success = Array.from({ length: 128 }, (_, at) => {
    return { request: { case: 'requestPut', value: { key: Uint8Array.of(at) } } as const };
  });
  for (let round = 0; round < 10; round += 1) {
    await target.call(KV.methods.txn, { success });
    await target.call(KV.methods.deleteRange, ALL);
  }
  const { responses } = await target.watch({ ...ALL, startRevision: 1000 });
  await target.restore(backup);
  await target.cluster.until(() => responses.some((one) => one.compactRevision > 0), 'compacted');
  await assertContinues(target, 'k', revisionFloorAt(minute(0)));
});

test('a cluster that awaits its restore shows no low revision', async () => {
  const target = await start(minute(1), { awaitsRestore: true });
  await target.create('k');
  await assertContinues(target, 'k', seen);
});

test('a keyspace that is ahead of the clock rises with each restore of one backup', async () => {
  const from = { source: 'a wrong clock', revision: revisionFloorAt(minute(60)) };
  await lost.create('k', { from });
  await lost.admin((keyspaces, limit) => keyspaces.open({ name: 'k', ...from }, limit));
  const store = await lost.backUp();
  let last = await lost.use('k');
  for (const time of [minute(1), minute(2)]) {
    const target = await start(time);
    await target.restoreOne(store, 'k');
    await assertContinues(target, 'k', last);
    last = await target.use('k');
  }
});
