import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EMPTY, utf8, view } from '../../kernel/bytes.ts';
import type { Clock } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { encodeEntries } from '../api/entries.ts';
import type { ProgressEvent } from '../context.ts';
import { listBackups } from '../list-backups.ts';
import { HOUR_MS, inWorld, KEY, keyAt, OTHER_KEY } from '../testing/backup-world.ts';

const unavailable = (): MatrixError => new MatrixError('UNAVAILABLE', 'Not now');

describe('createBackup()', () => {
  for (const key of [undefined, KEY]) {
    it(`stores binary keys, empty and large values ${key ? 'with' : 'without'} a key`, () =>
      inWorld(
        async (world) => {
          const { cluster } = world;
          cluster.write(Uint8Array.of(0), EMPTY);
          cluster.write(Uint8Array.of(0xff, 0xff), Buffer.alloc(2 ** 21, 7));
          cluster.splitAt(utf8('x'));
          cluster.splitAt(utf8('y'));
          const { backup } = await world.create();
          assert.deepEqual(await world.restored(), cluster.entries());
          assert.deepEqual([backup.keys, backup.shards], [302, 5]);
          assert.equal(backup.sizeBytes, encodeEntries(cluster.entries()).length);
          assert.deepEqual(await listBackups(world), { backups: [backup], unreadable: [] });
          assert.deepEqual([cluster.pins.size, world.names('locks/'), world.notices], [0, [], []]);
        },
        { key },
      ));
  }

  it('backs up an empty cluster', () =>
    inWorld(async (world) => {
      await world.create({ snapshots: world.newCluster().snapshots });
      assert.deepEqual(await world.restored(), []);
    }));

  it('reveals neither keys nor users when it encrypts', () =>
    inWorld(async (world) => {
      world.cluster.policy = { ...world.cluster.policy, users: [{ name: 'alice', roles: [] }] };
      await world.create({ key: KEY });
      const encrypted = world.names('chunks/');
      for (const { bytes } of world.store.objects.values()) {
        assert.doesNotMatch(view(bytes).toString('latin1'), /key\/0|a2V5LzAw|alice/);
      }
      world.store.objects.clear();
      await world.create();
      assert.ok(!world.names('chunks/').some((name) => encrypted.includes(name)));
    }));

  it('reads only the shard that changed, and uploads only the chunk that changed', () =>
    inWorld(async (world) => {
      const first = await world.create();
      const before = world.cluster.entries();
      world.rewrite({ from: 150, to: 151 });
      const second = await world.create();
      assert.deepEqual([second.skippedShards, second.uploadedChunks], [2, 1]);
      assert.equal(second.readBytes, first.readBytes / 3);
      assert.deepEqual(await world.restored(), world.cluster.entries());
      assert.deepEqual(await world.restored(first.backup.name), before);
    }));

  it('ignores the tags of another cluster', () =>
    inWorld(async (world) => {
      await world.create();
      world.cluster.clusterId = 'other';
      const { skippedShards, uploadedChunks } = await world.create();
      assert.deepEqual([skippedShards, uploadedChunks], [0, 0]);
    }));

  it('replaces a missing and a truncated chunk of an unchanged shard', () =>
    inWorld(async (world) => {
      const { backup } = await world.create();
      const [missing = '', truncated] = world.names('chunks/');
      world.store.objects.delete(missing);
      world.object(truncated).bytes = world.object(truncated).bytes.subarray(0, 9);
      const { uploadedChunks, repairedChunks } = await world.create();
      assert.deepEqual([uploadedChunks, repairedChunks], [2, 1]);
      await world.verify(backup.name);
    }));

  it('repairs a corrupt chunk of the right size only in a full backup', () =>
    inWorld(async (world) => {
      const { backup } = await world.create();
      world.flipBit(world.names('chunks/')[0]);
      await world.create();
      await assert.rejects(world.verify(), { reason: 'corrupt', message: /create --full/ });
      const { uploadedChunks, repairedChunks } = await world.create({ isFull: true });
      assert.deepEqual([uploadedChunks, repairedChunks], [1, 1]);
      await world.verify(backup.name);
    }));

  it('checks the chunks of an interrupted backup before it reuses them', () =>
    inWorld(async (world) => {
      await world.create();
      world.store.objects.delete(world.names('backups/')[0] ?? '');
      world.flipBit(world.names('chunks/')[0]);
      assert.equal((await world.create()).uploadedChunks, 1);
      await world.verify();
    }));

  it('succeeds although the previous manifest is corrupt', () =>
    inWorld(async (world) => {
      await world.create();
      world.forgeManifest((text) => text.replace('"lastVersion"', '"x"'));
      assert.equal((await world.create()).skippedShards, 0);
      await world.verify();
    }));

  for (const prefix of ['chunks/', 'backups/']) {
    it(`leaves no backup if the storage corrupts an upload to ${prefix}`, () =>
      inWorld(async (world) => {
        const store = world.storeWith(({ method, name }) => {
          if (method === 'get' && name.startsWith(prefix)) world.flipBit(name);
        });
        await assert.rejects(world.create({ store }), {
          reason: 'corrupt',
          message: /other bytes/,
        });
        assert.deepEqual([world.names('backups/'), world.cluster.pins.size], [[], 0]);
      }));
  }

  it('does not trust a chunk whose repair the storage corrupted', () =>
    inWorld(async (world) => {
      await world.create();
      const [chunk = ''] = world.names('chunks/');
      world.store.objects.delete(chunk);
      const store = world.storeWith(({ method, name }) => {
        if (method === 'get' && name === chunk) world.flipBit(name);
      });
      await assert.rejects(world.create({ store }), { reason: 'corrupt' });
      await world.create();
      await world.verify();
    }));

  it('accepts a chunk that another encrypted backup wrote at the same time', () =>
    inWorld(
      async (world) => {
        const store = world.storeWith(async ({ method, name }) => {
          if (method === 'put' && name.startsWith('chunks/')) await world.wait(1000);
          if (method === 'get' && name.startsWith('chunks/')) await world.wait(1000);
        });
        const backups = await Promise.all([world.create({ store }), world.create({ store })]);
        for (const { backup } of backups) await world.verify(backup.name);
      },
      { key: KEY },
    ));

  it('backs up a cluster whose disks were rolled back, and does not prune the undone writes at once', () =>
    inWorld(async (world) => {
      const undone = (await world.create()).backup.name;
      const { name } = (await world.create({ snapshots: world.newCluster().snapshots })).backup;
      assert.match(world.notices.join(), new RegExp(`older than in backup ${undone}`));
      assert.deepEqual((await world.prune({ created: name })).deleted, []);
      assert.deepEqual(await world.restored(name), []);
      assert.deepEqual(await world.restored(undone), world.cluster.entries());
    }));

  it("rejects a snapshot whose time is far from the storage's, before it uploads anything", () =>
    inWorld(async (world) => {
      for (const [skewMs, text] of [
        [30 * 24 * HOUR_MS, /\d{3} h ahead of the clock of memory/],
        [-HOUR_MS / 3, /min behind the clock of memory/],
      ] as const) {
        world.cluster.clockSkewMs = skewMs;
        await assert.rejects(world.create(), { code: 'PRECONDITION_FAILED', text });
        assert.deepEqual([world.names(''), world.cluster.pins.size], [[], 0]);
      }
    }));

  it("rejects a snapshot whose time is before the cluster's newest backup", () =>
    inWorld(async (world) => {
      world.cluster.clockSkewMs = HOUR_MS / 6;
      const { name } = (await world.create()).backup;
      world.cluster.clockSkewMs = 0;
      await assert.rejects(world.create(), { text: new RegExp(`delete backups/${name}.json`) });
      await world.create({ skipClockCheck: true });
      world.cluster.clusterId = 'other';
      await world.create();
    }));

  it('accepts the time of a late snapshot, although its own clock is wrong', () =>
    inWorld(async (world) => {
      const { clock } = world;
      const wrong: Clock = {
        now: () => clock.now(),
        wallNow: () => clock.wallNow() + 5 * HOUR_MS,
        after: (delayMs, callback) => clock.after(delayMs, callback),
        soon: (callback) => clock.soon(callback),
      };
      const store = world.storeWith(({ name }) =>
        name === 'chunks/' ? world.wait(HOUR_MS) : undefined,
      );
      await world.create({ store, clock: wrong });
      await world.verify();
    }));

  it('retries an invalidated snapshot, but neither forever nor after a permanent error', () =>
    inWorld(async (world) => {
      for (const [failures, error, attemptsExpected] of [
        [3, unavailable(), 4],
        [100, unavailable(), 10],
        [100, new MatrixError('PERMISSION_DENIED', 'No'), 1],
      ] as const) {
        let attempts = 0;
        world.cluster.intercept = ({ method }) => {
          if (method === 'create' && ++attempts <= failures) throw error;
        };
        if (failures < attemptsExpected) await world.create();
        else await assert.rejects(world.create(), { code: error.code, message: /take a snapshot/ });
        assert.equal(attempts, attemptsExpected);
      }
    }));

  it('changes stores in the middle of a shard, and keeps the snapshot', () =>
    inWorld(async (world) => {
      const expected = world.cluster.entries();
      let reads = 0;
      world.cluster.intercept = ({ method, storeId }) => {
        if (method !== 'read') return;
        reads += 1;
        world.rewrite({ from: 0, to: 300 });
        if (reads > 4 && storeId === 1) throw new MatrixError('NOT_FOUND', 'Gone');
        if (storeId === 2 || (storeId === 3 && reads < 20)) throw unavailable();
      };
      await world.create();
      assert.deepEqual(await world.restored(), expected);
    }));

  it('starts over after it lost the snapshot, and mixes nothing of the two', () =>
    inWorld(async (world) => {
      let reads = 0;
      world.cluster.intercept = ({ method }) => {
        if (method !== 'read' || ++reads !== 11) return;
        world.cluster.pins.clear();
        for (const from of [0, 100, 200]) world.rewrite({ from, to: from + 1 });
      };
      const { backup, uploadedChunks } = await world.create();
      assert.deepEqual(await world.restored(), world.cluster.entries());
      assert.equal(uploadedChunks, backup.chunks + 3);
      assert.match(world.notices.at(-1) ?? '', /Starting over/);
    }));

  it('gives up if no snapshot can be read', () =>
    inWorld(async (world) => {
      world.cluster.intercept = ({ method }) => {
        if (method === 'read') throw unavailable();
      };
      await assert.rejects(world.create(), { code: 'UNAVAILABLE', message: /No store can serve/ });
      assert.equal(world.cluster.pins.size, 0);
    }));

  it('respects the rate limit, and renews the lease and the lock meanwhile', () =>
    inWorld(async (world) => {
      const creating = world.create({ bytesPerSecondMax: 20 });
      await world.wait(600_000);
      assert.match((await world.prune()).chunksKeptBecause ?? '', /backup is running/);
      const { readBytes, backup } = await creating;
      assert.equal(readBytes, backup.sizeBytes);
      assert.equal(Math.round(world.clock.now() / 1000), readBytes / 20);
    }));

  it('stops reading while the storage is stalled', () =>
    inWorld(async (world) => {
      world.rewrite({ from: 300, to: 3000 });
      let reads = 0;
      world.cluster.intercept = ({ method }) => {
        if (method === 'read') reads += 1;
      };
      const stall = world.wait(20_000);
      const store = world.storeWith(({ name }) => (name.match(/^chunks\/./) ? stall : undefined));
      const creating = world.create({ store });
      await world.wait(19_000);
      assert.ok(reads < 15, `${reads} of 120 pages were read`);
      await creating;
    }));

  it('cleans up whenever it is aborted, and the next attempt reuses its chunks', () =>
    inWorld(async (world) => {
      for (let delayMs = 0; delayMs < 12; delayMs += 1) {
        const controller = new AbortController();
        world.clock.after(delayMs, () => controller.abort());
        await assert.rejects(world.create({ signal: controller.signal }), { code: 'CANCELLED' });
        const left = [world.cluster.pins.size, world.names('locks/'), world.names('backups/')];
        assert.deepEqual(left, [0, [], []]);
      }
      const reusable = world.names('chunks/').length;
      const { backup, uploadedChunks } = await world.create();
      assert.ok(reusable > 0);
      assert.equal(uploadedChunks, backup.chunks - reusable);
    }));

  it('gives two backups of the same millisecond different names', () =>
    inWorld(async (world) => {
      const [one, other] = await Promise.all([world.create(), world.create()]);
      assert.equal(one.backup.takenAt, other.backup.takenAt);
      assert.equal(world.names('backups/').length, 2);
    }));

  it('rejects a location that has backups with another key, or with none', () =>
    inWorld(async (world) => {
      await world.create({ key: KEY });
      await assert.rejects(world.create({ key: OTHER_KEY }), { reason: 'wrong-key' });
      await assert.rejects(world.create(), { reason: 'key-required' });
      world.store.objects.clear();
      await world.create();
      await assert.rejects(world.create({ key: KEY }), { reason: 'not-encrypted' });
    }));

  it('rejects pages that repeat or never advance', () =>
    inWorld(async (world) => {
      for (const entries of [EMPTY, encodeEntries([{ key: keyAt(0), value: EMPTY }])]) {
        const read = async () => ({ entries, hasMore: true });
        const snapshots = { ...world.cluster.snapshots, read };
        await assert.rejects(world.create({ snapshots }), { message: /invalid page of shard/ });
      }
    }));

  it('reports progress up to the totals, also for skipped shards', () =>
    inWorld(async (world) => {
      for (let round = 0; round < 2; round += 1) {
        const events: ProgressEvent[] = [];
        const { backup } = await world.create({ onProgress: (event) => events.push(event) });
        const sizes = { doneBytes: backup.sizeBytes, totalBytes: backup.sizeBytes };
        assert.deepEqual(events.at(-1), { type: 'progress', keys: 300, ...sizes });
      }
    }));
});
