import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { versionFloorAt } from '../../api/kv/version-floor.ts';
import type { Policy } from '../../auth/policy.ts';
import { toHex } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { type BackupWorld, HOUR_MS, inWorld, keyAt } from '../testing/backup-world.ts';
import type { MemoryCluster } from '../testing/memory-cluster.ts';

const POLICY: Policy = {
  revision: 3,
  roles: [{ name: 'app', permissions: [{ type: 'read', prefix: Uint8Array.of(0xff, 0) }] }],
  users: [{ name: 'alice', roles: ['app'] }],
  tokens: [{ hash: 'ab'.repeat(32), user: 'alice', description: 'é', createdAt: 1, expiresAt: 2 }],
};

/** Leaves the restore unfinished after this many calls. */
async function interrupt(world: BackupWorld, callsMax: number): Promise<MemoryCluster> {
  const target = world.newCluster();
  let calls = 0;
  target.intercept = () => {
    if (++calls > callsMax) throw new MatrixError('UNAUTHENTICATED', 'The token has expired');
  };
  await assert.rejects(world.restoreInto(target), { code: 'UNAUTHENTICATED' });
  target.intercept = () => {};
  return target;
}

describe('restoreBackup()', () => {
  it('restores the keys, the shard boundaries and the policy', () =>
    inWorld(async (world) => {
      const { cluster } = world;
      for (let index = 1; index < 70; index += 1) cluster.splitAt(keyAt(index));
      cluster.policy = POLICY;
      const { backup } = await world.create();
      const target = world.newCluster();
      assert.equal((await world.restoreInto(target)).outcome, 'restored');
      const startsOf = ({ shards }: MemoryCluster) => shards.map(({ start }) => toHex(start));
      assert.deepEqual(target.entries(), cluster.entries());
      assert.deepEqual([startsOf(target), target.policy], [startsOf(cluster), POLICY]);
      assert.deepEqual(target.status, { state: 'restored', backupId: backup.backupId });
      const withoutUsers = world.newCluster();
      await world.restoreInto(withoutUsers, { skipUsers: true });
      assert.deepEqual(withoutUsers.policy.users, []);
    }));

  it('only checks the cluster and the backup in a dry run', () =>
    inWorld(async (world) => {
      await world.create();
      const target = world.newCluster();
      const dryRun = { dryRun: true };
      assert.equal((await world.restoreInto(target, dryRun)).outcome, 'restored');
      assert.deepEqual([target.status, target.entries()], [{ state: 'empty' }, []]);
      await assert.rejects(world.restoreInto(world.cluster, dryRun), /already been written/);
      world.store.objects.delete(world.names('chunks/')[0] ?? '');
      await assert.rejects(world.restoreInto(target, dryRun), /is missing/);
    }));

  it('divides a large chunk into requests that the cluster accepts', () =>
    inWorld(async (world) => {
      for (let index = 0; index < 30; index += 1) {
        world.cluster.write(keyAt(index), Buffer.alloc(index === 9 ? 2 ** 20 : 100_000));
      }
      await world.create({ chunkBytes: 2 ** 21 });
      assert.deepEqual(await world.restored(), world.cluster.entries());
    }));

  it('takes the version floor from the time, and needs a number if the clock is wrong', () =>
    inWorld(async (world) => {
      await world.create();
      const floorWith = async (versionsAbove?: number): Promise<number> => {
        const target = world.newCluster();
        await world.restoreInto(target, { versionsAbove }).catch((error: unknown) => {
          assert.equal(target.status.state, 'empty');
          throw error;
        });
        return target.versionFloor;
      };
      await world.wait(HOUR_MS);
      const timeFloor = versionFloorAt(world.clock.wallNow());
      assert.ok((await floorWith()) >= timeFloor);
      assert.ok((await floorWith(1)) >= timeFloor);
      assert.equal(await floorWith(2 ** 50), 2 ** 50);
      for (const [hours, message] of [
        [-2, /before that of the backup.*--versions-above/],
        [10 ** 6, /too far in the future/],
      ] as const) {
        world.clock.setWall(hours * HOUR_MS);
        await assert.rejects(floorWith(), { message });
        await assert.rejects(floorWith(299), { message: /at least 300/ });
        assert.equal(await floorWith(2 ** 50), 2 ** 50);
        world.clock.setWall(-hours * HOUR_MS);
      }
      for (const shard of world.cluster.shards) shard.lastVersion = 2 ** 50;
      await world.create();
      await assert.rejects(floorWith(), { message: /already reached/ });
    }));

  it('retries every call', () =>
    inWorld(async (world) => {
      world.cluster.policy = POLICY;
      await world.create();
      const target = world.newCluster();
      const failed = new Set<string>();
      target.intercept = ({ method }) => {
        if (failed.has(method)) return;
        failed.add(method);
        throw new MatrixError('OUTCOME_UNKNOWN', 'No response');
      };
      await world.restoreInto(target);
      assert.deepEqual([failed.size, target.entries()], [7, world.cluster.entries()]);
    }));

  it('resumes its own backup, and loads only incomplete chunks', () =>
    inWorld(async (world) => {
      const { backup } = await world.create();
      const expected = world.cluster.entries();
      const target = await interrupt(world, 3 + 8);
      target.write(keyAt(0), undefined);
      world.rewrite({ from: 0, to: 1 });
      await world.create();
      const counts = { loadedChunks: backup.chunks - 7, skippedChunks: 7 };
      assert.deepEqual(await world.restoreInto(target), { backup, outcome: 'resumed', ...counts });
      assert.deepEqual(target.entries(), expected);
    }));

  it('needs a name to begin, but not to resume, if several clusters have backups', () =>
    inWorld(async (world) => {
      await world.create();
      const { name } = (await world.create()).backup;
      const unfinished = await interrupt(world, 4);
      const recreated = world.newCluster();
      recreated.clusterId = 'recreated';
      const empty = (await world.create({ snapshots: recreated.snapshots })).backup.name;
      const target = world.newCluster();
      await assert.rejects(world.restoreInto(target), {
        code: 'INVALID_ARGUMENT',
        text: new RegExp(`--backup.*: ${name} \\(cluster demo, 300 keys\\), ${empty} .*0 keys\\)$`),
      });
      await world.restoreInto(target, { name });
      assert.equal((await world.restoreInto(unfinished)).backup.name, name);
    }));

  it('does not fall back to an older backup if the newest is unreadable', () =>
    inWorld(async (world) => {
      await world.create();
      await world.create();
      world.forgeManifest((text) => text.replace('"format":6', '"format":99'));
      await assert.rejects(world.restored(), { reason: 'newer-format' });
    }));

  it('only opens the shards if the restore was finishing', () =>
    inWorld(async (world) => {
      const { backupId } = (await world.create()).backup;
      const target = world.newCluster();
      target.status = { state: 'finishing', backupId };
      assert.equal((await world.restoreInto(target)).outcome, 'resumed');
      assert.deepEqual([target.status.state, target.entries()], ['restored', []]);
    }));

  it('leaves the cluster closed if a key is missing at the end', () =>
    inWorld(async (world) => {
      await world.create();
      const target = world.newCluster();
      target.intercept = ({ method }) => {
        if (method === 'count') target.write(keyAt(150), undefined);
      };
      await assert.rejects(world.restoreInto(target), { message: /has 99 keys.*backup has 100/ });
      assert.equal(target.status.state, 'restoring');
    }));

  it('finds a missing chunk before it begins, and resumes after a corrupt one is replaced', () =>
    inWorld(async (world) => {
      await world.create();
      const target = world.newCluster();
      const [name = ''] = world.names('chunks/');
      const intact = world.object(name).bytes;
      world.store.objects.delete(name);
      await assert.rejects(world.restoreInto(target), { message: /cluster is unchanged/ });
      assert.equal(target.status.state, 'empty');
      await world.store.put(name, intact);
      world.flipBit(name);
      await assert.rejects(world.restoreInto(target), { message: /intact copy.*new cluster/ });
      await world.store.put(name, intact);
      await world.restoreInto(target);
      assert.deepEqual(target.entries(), world.cluster.entries());
    }));

  it('explains why it rejects a cluster', () =>
    inWorld(async (world) => {
      const first = (await world.create()).backup.name;
      const unfinished = await interrupt(world, 4);
      const restored = world.newCluster();
      await world.restoreInto(restored);
      const { name } = (await world.create()).backup;
      const foreign = world.newCluster();
      foreign.status = { state: 'restoring', backupId: 'abc' };
      for (const [target, options, message] of [
        [world.cluster, { skipIfRestored: true }, /already been written to/],
        [unfinished, { name }, new RegExp(`Resume it with --backup ${first}`)],
        [foreign, {}, /unfinished restore of another backup \(id abc, not in memory\)/],
        [restored, {}, /already been restored/],
        [restored, { name, skipIfRestored: true }, /restored from another backup/],
      ] as const) {
        const rejection = { code: 'PRECONDITION_FAILED', message };
        await assert.rejects(world.restoreInto(target, options), rejection);
      }
      const { outcome } = await world.restoreInto(restored, { skipIfRestored: true });
      assert.equal(outcome, 'already-restored');
    }));
});
