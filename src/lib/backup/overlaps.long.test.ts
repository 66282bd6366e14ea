// Readers and prunes at one location, with the schedules that only a simulated clock can arrange.
// test/cli/backup/overlap-suite.ts runs every pair of commands on real storage.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../kernel/errors.ts';
import type { ObjectStore } from './api/object-store.ts';
import { pruneBackups } from './prune-backups.ts';
import { type BackupWorld, HOUR_MS, inWorld } from './testing/backup-world.ts';
import { verifyBackup } from './verify-backup.ts';

/** Makes two backups that share no chunk, and returns the name of the older one. */
async function createTwo(world: BackupWorld): Promise<string> {
  const { name } = (await world.create()).backup;
  world.rewrite({ from: 0, to: 300 });
  await world.create();
  return name;
}

/** Each download of a chunk takes that long. */
function slowStore(world: BackupWorld, delayMs: number): ObjectStore {
  return world.storeWith(async ({ method, name }) => {
    if (method === 'get' && name.startsWith('chunks/')) await world.wait(delayMs);
  });
}

test('a reader that has got its manifest gets all chunks, whenever a prune runs', async () => {
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= 40; seed += 1) {
    const run = async (world: BackupWorld): Promise<void> => {
      const name = await createTwo(world);
      const locking = Promise.withResolvers<void>();
      const store = world.storeWith(({ name }) => {
        if (name.startsWith('locks/prune')) locking.resolve();
        return world.wait(world.random.below(40));
      });
      const [read, pruned] = await Promise.all([
        locking.promise
          .then(() => world.wait(world.random.below(350)))
          .then(() => verifyBackup({ ...world.context, store, name }))
          .then(
            () => 'read',
            (error) => assert.match(error.text, /has no backup/),
          ),
        world.prune({ store }),
      ]);
      outcomes.add(`${read ?? 'too late'} ${pruned.deleted.length}`);
    };
    await inWorld(run, { seed });
  }
  assert.deepEqual([...outcomes].sort(), ['read 0', 'read 1', 'too late 1']);
});

test('a reader keeps its backup for hours, and only that one', () =>
  inWorld(async (world) => {
    const name = await createTwo(world);
    await world.create();
    const reading = verifyBackup({ ...world.context, store: slowStore(world, HOUR_MS), name });
    await world.wait(2 * HOUR_MS);
    assert.equal((await world.prune()).deleted.length, 1);
    await assert.rejects(pruneBackups({ ...world.context, names: [name] }), /being verified/);
    await reading;
    assert.equal((await world.prune()).deleted[0]?.name, name);
    assert.deepEqual(world.names('locks/'), []);
  }));

test('a reader chooses again if the newest backup is displaced before it is locked', () =>
  inWorld(async (world) => {
    await world.create();
    let newer: string | undefined;
    const store = world.storeWith(async ({ method }) => {
      if (method !== 'put' || newer !== undefined) return;
      newer = (await world.create()).backup.name;
      await world.prune();
    });
    assert.equal((await verifyBackup({ ...world.context, store })).name, newer);
  }));

for (const [hours, isKept] of [
  [23, true],
  [25, false],
] as const) {
  test(`an interrupted restore ${isKept ? 'keeps' : 'loses'} its backup after ${hours} h`, () =>
    inWorld(async (world) => {
      const name = await createTwo(world);
      const [target, other] = [world.newCluster(), world.newCluster()];
      target.intercept = ({ method }) => {
        if (method === 'load') throw new MatrixError('PERMISSION_DENIED', 'Cut off');
      };
      await assert.rejects(world.restoreInto(target, { name, target: 'a' }), /Cut off/);
      await assert.rejects(world.restoreInto(target, { target: 'a' }), /Cut off/);
      await world.restoreInto(other, { name, target: 'b' });
      await world.wait(hours * HOUR_MS);
      assert.equal((await world.prune()).deleted.length, isKept ? 0 : 1);
      if (!isKept) return;
      target.intercept = () => {};
      await world.restoreInto(target, { target: 'a' });
      assert.deepEqual(target.entries(), other.entries());
      assert.equal((await world.prune()).deleted.length, 1);
    }));
}

test('a reader without write access warns, and does not call a pruned backup corrupt', () =>
  inWorld(async (world) => {
    const name = await createTwo(world);
    const put = () => Promise.reject(new MatrixError('PERMISSION_DENIED', 'Read-only'));
    const choice = { ...world.context, store: { ...slowStore(world, 1_000), put }, name };
    await verifyBackup(choice);
    assert.match(world.notices.join(), /without a lock.*Read-only/);
    const failing = assert.rejects(verifyBackup(choice), /was deleted from memory while/);
    await world.wait(500);
    await world.prune();
    await failing;
  }));

test('a reader does not wait for a storage that keeps failing its writes', () =>
  inWorld(async (world) => {
    await world.create();
    const put: ObjectStore['put'] = (_name, _bytes, signal) =>
      new Promise((_, reject) => signal?.addEventListener('abort', reject));
    await verifyBackup({ ...world.context, store: { ...slowStore(world, 0), put } });
    assert.match(world.notices.join(), /without a lock.*timed out/);
  }));

const FULL = new MatrixError('DISK_FULL', 'Full');

test('a prune frees a storage that stays full, including the chunks of a failed backup', () =>
  inWorld(async (world) => {
    await createTwo(world);
    world.rewrite({ from: 0, to: 300 });
    world.store.objects.delete(`backups/${(await world.create()).backup.name}.json`);
    const store = { ...slowStore(world, 0), put: () => Promise.reject(FULL) };
    const { kept } = await world.prune({ store });
    assert.equal(world.store.objects.size, (kept[0]?.chunks ?? 0) + 1);
    await world.verify();
  }));

for (const delayMs of [0, 1_000]) {
  test(`a prune without a lock stops for a backup that ${delayMs ? 'runs' : 'has ended'}`, () =>
    inWorld(async (world) => {
      world.store.objects.delete(`backups/${(await world.create()).backup.name}.json`);
      let creating: Promise<unknown> | undefined;
      const store = world.storeWith(async ({ method, name }) => {
        if (method === 'put') throw FULL;
        if (method !== 'delete' || !name.startsWith('chunks/')) return;
        creating ??= world.wait(1).then(() => world.create({ store: slowStore(world, delayMs) }));
      });
      const list: ObjectStore['list'] = async function* (prefix) {
        if (creating !== undefined) await world.wait(500);
        yield* store.list(prefix);
      };
      await assert.rejects(world.prune({ store: { ...store, list } }), /a backup .* has begun/);
      await creating;
      await world.verify();
    }));
}

test('a delete removes an unreadable backup, and nothing if a name is wrong', () =>
  inWorld(async (world) => {
    const name = await createTwo(world);
    world.flipBit(`backups/${name}.json`);
    const remove = (...names: string[]) => pruneBackups({ ...world.context, names });
    await assert.rejects(remove(name, 'typo'), { code: 'NOT_FOUND' });
    assert.partialDeepStrictEqual(await remove(name), { deleted: [{ name }], unreadable: [] });
    assert.equal(world.names('backups/').length, 1);
    await world.verify();
  }));
