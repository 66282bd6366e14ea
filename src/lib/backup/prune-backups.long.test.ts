import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8 } from '../kernel/bytes.ts';
import { MatrixError } from '../kernel/errors.ts';
import { listBackups } from './list-backups.ts';
import { type BackupWorld, HOUR_MS, inWorld, KEY } from './testing/backup-world.ts';

/** Each has new values in the first shard. Returns their names. */
async function createSeveral(world: BackupWorld, count: number): Promise<string[]> {
  const names: string[] = [];
  while (names.length < count) {
    world.rewrite({ from: 0, to: 100 });
    names.push((await world.create()).backup.name);
  }
  return names;
}

/** Leaves chunks that the next backup reuses and that a prune may delete. */
async function leaveOldChunks(world: BackupWorld): Promise<void> {
  const { backup } = await world.create();
  world.store.objects.delete(`backups/${backup.name}.json`);
  await world.wait(25 * HOUR_MS);
}

const namesOf = (backups: readonly { name: string }[]) => backups.map(({ name }) => name);

describe('pruneBackups()', () => {
  it('deletes no chunk if the storage lists a manifest but does not find it', () =>
    inWorld(async (world) => {
      const [, newest] = await createSeveral(world, 2);
      await world.wait(25 * HOUR_MS);
      const store = world.storeWith(() => {});
      const get: typeof store.get = async (name, bytesMax) =>
        name === `backups/${newest}.json` ? undefined : await world.store.get(name, bytesMax);
      assert.equal((await world.prune({ store: { ...store, get } })).deletedChunks, 0);
      await world.verify(newest);
    }));

  it('keeps the newest backups and exactly their chunks, as the dry run says', () =>
    inWorld(
      async (world) => {
        const names = await createSeveral(world, 3);
        const readOnly = world.storeWith(({ method }) => assert.match(method, /get|list/));
        const planned = await world.prune({ store: readOnly, isDryRun: true });
        const deletions: string[] = [];
        const store = world.storeWith(({ method, name }) => {
          if (method === 'delete') deletions.push(name.slice(0, name.indexOf('/')));
        });
        assert.deepEqual(await world.prune({ store }), planned);
        assert.deepEqual(namesOf(planned.deleted), names.slice(0, 2));
        assert.deepEqual(deletions.slice(0, 3), ['backups', 'backups', 'chunks']);
        assert.equal(world.store.objects.size, (planned.kept[0]?.chunks ?? 0) + 1);
        await world.verify(names[2]);
      },
      { key: KEY },
    ));

  it('counts each cluster separately', () =>
    inWorld(async (world) => {
      const first = await createSeveral(world, 3);
      world.cluster.clusterId = 'other';
      const second = await createSeveral(world, 2);
      const { kept } = await world.prune();
      assert.deepEqual(namesOf(kept), [first[2], second[1]]);
      for (const { name } of kept) await world.verify(name);
    }));

  it('keeps all backups and chunks of the clusters that it is not asked to prune', () =>
    inWorld(async (world) => {
      const lost = await createSeveral(world, 2);
      world.cluster.clusterId = 'other';
      const [older, created = ''] = await createSeveral(world, 2);
      const { deleted } = await world.prune({ created, graceMs: 0 });
      assert.deepEqual(namesOf(deleted), [older]);
      for (const name of lost) await world.verify(name);
    }));

  it('does not let an incomplete backup displace the last complete one', () =>
    inWorld(async (world) => {
      const [, complete] = await createSeveral(world, 2);
      const shared = world.names('chunks/');
      const [incomplete] = await createSeveral(world, 1);
      world.store.objects.delete(world.names('chunks/').find((one) => !shared.includes(one)) ?? '');
      assert.deepEqual(namesOf((await world.prune()).kept), [complete, incomplete]);
    }));

  it('keeps the last intact backup until the next one has repaired the newer ones', () =>
    inWorld(async (world) => {
      const [intact] = await createSeveral(world, 1);
      const shared = world.names('chunks/');
      const [first] = await createSeveral(world, 1);
      world.flipBit(world.names('chunks/').find((one) => !shared.includes(one)));
      const created = (await world.create()).backup.name;
      const readOnly = world.storeWith(({ method }) => assert.match(method, /get|list/));
      const full = world.storeWith(({ method }) => {
        if (method === 'put') throw new MatrixError('DISK_FULL', 'Full');
      });
      for (const options of [{ store: readOnly, isDryRun: true }, { store: full }, {}, {}]) {
        assert.deepEqual((await world.prune({ keep: 2, created, ...options })).deleted, []);
      }
      await world.verify(intact);

      const { backup, repairedChunks } = await world.create();
      const { deleted } = await world.prune({ keep: 2, created: backup.name });
      assert.deepEqual([repairedChunks, namesOf(deleted)], [1, [intact, first]]);
      assert.equal(world.names('chunks/').length, backup.chunks);
      await world.verify(created);
    }));

  it('reads only what one backup has changed, and not under its lock', () =>
    inWorld(async (world) => {
      const reads: string[] = [];
      const store = world.storeWith(({ method, name }) => {
        if (method !== 'get' || !name.startsWith('chunks/')) return;
        assert.deepEqual(world.names('locks/'), []);
        reads.push(name);
      });
      const rewriteAndPrune = async (range: { from: number; to: number }): Promise<string[]> => {
        const before = world.names('chunks/');
        world.rewrite(range);
        const created = (await world.create()).backup.name;
        await world.prune({ store, keep: 3, created });
        return world.names('chunks/').filter((name) => !before.includes(name));
      };
      await world.create();
      const changed = await rewriteAndPrune({ from: 0, to: 10 });
      await rewriteAndPrune({ from: 100, to: 200 });
      await rewriteAndPrune({ from: 200, to: 300 });
      assert.deepEqual(reads.splice(0).sort(), changed);
      // The new backup has just read back all of its chunks.
      await rewriteAndPrune({ from: 0, to: 300 });
      assert.deepEqual([reads, world.names('backups/').length], [[], 3]);
    }));

  it('deletes no chunk while a manifest is unreadable', () =>
    inWorld(async (world) => {
      const names = await createSeveral(world, 3);
      world.forgeManifest((text) => text.replace('"format":6', '"format":99'));
      const chunks = world.names('chunks/');
      const { kept, unreadable, chunksKeptBecause } = await world.prune({ graceMs: 0 });
      assert.deepEqual([namesOf(kept), namesOf(unreadable)], [[names[1]], [names[2]]]);
      assert.match(chunksKeptBecause ?? '', /unreadable/);
      assert.deepEqual(world.names('chunks/'), chunks);
    }));

  it('deletes nothing without the key, or if the retention would keep nothing', () =>
    inWorld(
      async (world) => {
        await createSeveral(world, 2);
        const before = world.names('');
        await assert.rejects(world.prune({ key: undefined }), { reason: 'key-required' });
        await assert.rejects(world.prune({ keep: 0 }), { code: 'INVALID_ARGUMENT' });
        assert.deepEqual(world.names(''), before);
      },
      { key: KEY },
    ));

  it('writes nothing to a location that has no backups', () =>
    inWorld(async (world) => {
      const store = world.storeWith(({ method }) => assert.equal(method, 'list'));
      assert.deepEqual((await world.prune({ store })).kept, []);
    }));

  it('deletes leftovers after their grace periods, and never a foreign file', () =>
    inWorld(async (world) => {
      const id = 'ab'.repeat(32);
      const suffix = '0123456789abcdef';
      const foreign = [
        'README',
        'backups/notes.json',
        `backups/notes.tmp-${suffix}`,
        'locks/door',
        `chunks/${id}`,
        `chunks/cd/${id}`,
        `chunks/ab/${id}.bak`,
        `chunks/chunks/ab/${id}`,
      ].sort();
      const chunk = `chunks/ab/${id}`;
      const all = [...foreign, chunk, `${chunk}.tmp-${suffix}`, `locks/prune-${suffix}`].sort();
      for (const name of all) await world.store.put(name, utf8('x'));
      for (const [hours, left] of [
        [0.5, all],
        [1, [...foreign, chunk].sort()],
        [23, foreign],
      ] as const) {
        await world.wait(hours * HOUR_MS);
        await world.prune();
        assert.deepEqual(world.names(''), left);
      }
    }));

  it('never breaks or fails a concurrent backup that reuses old chunks', async () => {
    const outcomes = new Set<boolean>();
    for (let seed = 1; seed <= 16; seed += 1) {
      const test = async (world: BackupWorld): Promise<void> => {
        await leaveOldChunks(world);
        const store = world.storeWith(() => world.wait(world.random.below(40)));
        const later = () => world.wait(world.random.below(200));
        const [, pruned] = await Promise.all([
          later().then(() => world.create({ store })),
          later().then(() => world.prune({ store })),
        ]);
        outcomes.add(pruned.deletedChunks > 0);
        await world.verify();
      };
      await inWorld(test, { seed });
    }
    assert.equal(outcomes.size, 2, 'Each of the two must be first with some seed');
  });

  it('deletes nothing during a backup, which may still withdraw its manifest', () =>
    inWorld(async (world) => {
      const [older] = await createSeveral(world, 1);
      const store = world.storeWith(async ({ method, name }) => {
        if (method !== 'get' || !name.startsWith('backups/') || name.includes(`${older}`)) return;
        await world.wait(10_000);
        throw new MatrixError('UNAVAILABLE', 'Cut off');
      });
      const failing = assert.rejects(world.create({ store }), { text: 'Cut off' });
      await world.wait(5_000);
      const { kept, deleted, chunksKeptBecause } = await world.prune();
      await failing;
      await world.verify(older);
      assert.deepEqual([kept.length, deleted], [2, []]);
      assert.match(chunksKeptBecause ?? '', /^Nothing is deleted while a backup is running/);
    }));

  it('blocks a backup only until the lock of a killed prune expires', () =>
    inWorld(async (world) => {
      await world.store.put('locks/prune-0123456789abcdef', utf8(''));
      await world.create();
      assert.match(world.notices.join('\n'), /^Waiting for a prune[^\n]*$/);
      assert.equal(Math.floor(world.clock.now() / 60_000), 5);
    }));

  for (const stalledAt of ['chunks/', 'backups/']) {
    it(`fails a backup whose lock expired before a write to ${stalledAt}`, () =>
      inWorld(async (world) => {
        await leaveOldChunks(world);
        world.rewrite({ from: 299, to: 300 });
        let stall: Promise<void> | undefined;
        const store = world.storeWith(({ method, name }) => {
          if (method === 'put' && name.startsWith(stalledAt)) stall ??= world.wait(HOUR_MS);
          return method === 'put' ? stall : undefined;
        });
        const failing = assert.rejects(world.create({ store }), { message: /changed during/ });
        await world.wait(HOUR_MS / 2);
        assert.ok((await world.prune()).deletedChunks > 0);
        await failing;
        assert.deepEqual(await listBackups(world), { backups: [], unreadable: [] });
      }));
  }

  it('does not retry a delete after its lock may have expired', () =>
    inWorld(async (world) => {
      await leaveOldChunks(world);
      let isCutOff = false;
      const store = world.storeWith(async ({ method, name }) => {
        if (isCutOff && method === 'put') throw new MatrixError('UNAVAILABLE', 'Cut off');
        if (method !== 'delete' || !name.startsWith('chunks/')) return;
        isCutOff = true;
        await world.wait(HOUR_MS);
      });
      const failing = assert.rejects(world.prune({ store }), { message: /Stopped deleting/ });
      await world.wait(HOUR_MS / 2);
      await world.create();
      await failing;
      await world.verify();
    }));

  it('stops deleting if its own lock may have expired', () =>
    inWorld(async (world) => {
      await leaveOldChunks(world);
      let isCutOff = false;
      const store = world.storeWith(async ({ method, name }) => {
        if (isCutOff && method === 'put') throw new MatrixError('UNAVAILABLE', 'Cut off');
        isCutOff ||= name === 'locks/';
        if (isCutOff && name === 'chunks/') await world.wait(HOUR_MS);
      });
      const failing = assert.rejects(world.prune({ store }), { message: /Stopped deleting/ });
      await world.wait(HOUR_MS / 2);
      await world.create();
      await failing;
      await world.verify();
    }));
});
