// Several schedules and keyspaces share one location, with a real node.

import assert from 'node:assert/strict';
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { MkvNode } from '../../harness/mkv-node.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const [node, directory] = await Promise.all([MkvNode.start(), makeDirectory()]);
after(() => Promise.all([node.close(), removeDirectory(directory)]));
for (const name of ['a', 'b']) await node.ok(['keyspace', 'create', name]);
await node.ok(['set', 'key', 'value', '--keyspace=a']);

test('schedules with different names or --keep do not prune each other', async () => {
  const location = join(directory, 'schedules');
  const create = (...flags: string[]) => node.ok(['backup', 'create', location, ...flags]);
  await create('--keep=12');
  await create('--keep=1', '--schedule=monthly');
  for (const _ of 'ab') await create('--keep=1');
  const { backups } = JSON.parse(await node.ok(['backup', 'list', location, '-o', 'json']));
  assert.deepEqual(
    backups.map(({ schedule }: { schedule: string }) => schedule),
    ['keep-12', 'monthly', 'keep-1'],
  );
  const verify = (name: string) => node.mkv(['backup', 'verify', location, '--schedule', name]);
  assert.equal((await verify('monthly')).out.match(/is intact/g)?.length, 1);
  assert.equal((await verify('weekly')).code, 1);
  assert.equal((await node.mkv(['backup', 'create', location, '--schedule=ü'])).code, 2);
});

test('a backup without --keep belongs to no schedule, and only `prune` deletes it', async () => {
  const location = join(directory, 'manual');
  const run = async (command: string, ...flags: string[]) =>
    JSON.parse(await node.ok(['backup', command, location, ...flags, '-o', 'json']));
  const nightly = await run('create', '--keep=2');
  const manual = [(await run('create')).name, (await run('create')).name];
  assert.deepEqual((await run('create', '--keep=2')).pruned.deleted, []);
  assert.deepEqual((await run('create', '--keep=2')).pruned.deleted, [nightly.name]);
  assert.deepEqual((await run('prune', '--keep=2')).deleted, []);
  const { deleted, kept } = await run('prune', '--keep=1');
  assert.deepEqual([deleted[0], kept[0], kept.length], [...manual, 2]);
});

test('verify reports a damaged keyspace that is not the newest, and delete erases it', async () => {
  const [location, file] = [join(directory, 'tenants'), join(directory, 'result')];
  for (const name of ['a', 'b']) await node.ok(['backup', 'create', location, '--keyspace', name]);
  for (const name of await readdir(join(location, 'chunks')))
    await rm(join(location, 'chunks', name), { recursive: true });
  assert.equal((await node.mkv(['backup', 'verify', location, '--result-file', file])).code, 5);
  const expected = {
    verified: 2,
    keyspaces: 2,
    damaged: 1,
    damagedKeyspaces: ['a'],
    damagedKeyspaceCount: 1,
  };
  assert.partialDeepStrictEqual(JSON.parse(await readFile(file, 'utf8')), expected);

  assert.equal((await node.mkv(['backup', 'delete', location])).code, 2);
  await node.ok(['backup', 'delete', location, '--keyspace=a']);
  await node.ok(['backup', 'verify', location]);
  await node.ok(['backup', 'create', location]);
  assert.equal((await node.mkv(['backup', 'delete', location, '--keyspace=b'])).code, 11);
});
