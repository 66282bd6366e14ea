import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultBackupName } from '../default-backup.ts';
import { type BackupWorld, inWorld, KEY } from '../testing/backup-world.ts';

/** Each letter is a backup by the process with that id. A capital has the instance id. */
async function backUp(world: BackupWorld, plan: string, instance = '1'): Promise<string[]> {
  const names: string[] = [];
  for (const letter of plan) {
    world.cluster.processId = letter.toLowerCase().repeat(24);
    world.cluster.instanceId = letter === letter.toLowerCase() ? undefined : instance.repeat(16);
    world.rewrite({ from: 0, to: 1 });
    names.push((await world.create()).backup.name);
  }
  return names;
}

for (const [title, plan, keptByPrune, keptByCreate] of [
  ['across restarts of a cluster with an instance id', 'ABC', [2], [2]],
  ['among backups of an older release that one process served', 'aaa', [2], [2]],
  ['but keeps those of an older release that may be of another cluster', 'aabb', [1, 3], [0, 1, 3]],
  ['but keeps those from before an upgrade', 'aaBC', [1, 3], [0, 1, 3]],
  ['during an upgrade, when the instance id comes and goes', 'aAaAB', [4], [4]],
] as const) {
  test(`a prune deletes ${title}`, () =>
    inWorld(
      async (world) => {
        const names = await backUp(world, plan);
        const kept = async (options: { created?: string; isDryRun?: boolean }) =>
          (await world.prune(options)).kept.map(({ name }) => names.indexOf(name));
        assert.deepEqual(await kept({ isDryRun: true }), keptByPrune);
        assert.deepEqual(await kept({ created: names.at(-1) ?? '' }), keptByCreate);
        assert.equal(/mkv backup delete/.test(world.notices.join()), keptByCreate.length > 1);
        for (const index of keptByCreate) await world.verify(names[index]);
      },
      { key: KEY },
    ));
}

test('a recreated cluster with fewer writes is backed up, and displaces nothing', () =>
  inWorld(async (world) => {
    const [lost] = await backUp(world, 'A');
    const recreated = world.newCluster();
    recreated.instanceId = '2'.repeat(16);
    const { name } = (await world.create({ snapshots: recreated.snapshots })).backup;
    assert.deepEqual((await world.prune({ created: name, graceMs: 0 })).deleted, []);
    await world.verify(lost);
    await assert.rejects(
      defaultBackupName(world.context, { preferredClusterId: async () => 'demo' }),
      /several clusters/,
    );
  }));

test('the default backup of an upgraded cluster is its newest, with a notice', () =>
  inWorld(async (world) => {
    const [before, after] = await backUp(world, 'aB');
    assert.equal(await defaultBackupName(world.context), after);
    assert.match(world.notices.join(), new RegExp(`recreated after ${before}`));
  }));

test('the prune after a backup keeps that backup, although a concurrent one is newer', () =>
  inWorld(async (world) => {
    const [oldest, created = ''] = await backUp(world, 'AAA');
    const { deleted } = await world.prune({ created });
    assert.deepEqual(
      deleted.map(({ name }) => name),
      [oldest],
    );
  }));
