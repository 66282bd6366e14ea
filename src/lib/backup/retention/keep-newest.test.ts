import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type BackupWorld, inWorld } from '../testing/backup-world.ts';

async function backUp(world: BackupWorld, schedule?: string): Promise<string> {
  return (await world.create({ schedule })).backup.name;
}

async function prune(world: BackupWorld, options = {}): Promise<string[]> {
  return (await world.prune(options)).deleted.map(({ name }) => name);
}

for (const schedule of ['(none)', 'keep-2']) {
  test(`a prune counts the backups of an older release with those of ${schedule}`, () =>
    inWorld(async (world) => {
      const [oldest] = [await backUp(world), await backUp(world), await backUp(world, schedule)];
      assert.deepEqual(await prune(world, { keep: 2 }), [oldest]);
    }));
}

test('a prune of an unknown schedule fails, and names those that exist', () =>
  inWorld(async (world) => {
    for (const schedule of ['nightly', 'keep-2']) await backUp(world, schedule);
    const expected = { code: 'NOT_FOUND', text: /no backups of schedule typo.*keep-2, nightly/ };
    await assert.rejects(prune(world, { schedule: 'typo' }), expected);
  }));
