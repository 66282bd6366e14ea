// The changes of both formats restore. `mkv backup follow` made backup-7.tar.gz from a real node:
// the keyspace had key a, and then got key b and a quota of 64 MiB, and lost key a.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { MkvNode } from '../../harness/mkv-node.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const [node, directory] = await Promise.all([MkvNode.start(), makeDirectory()]);
after(() => Promise.all([node.close(), removeDirectory(directory)]));

function unpack(format: number): string {
  const location = join(directory, `${format}`);
  mkdirSync(location);
  execFileSync('tar', [
    '-xzf',
    join(import.meta.dirname, `backup-${format}.tar.gz`),
    '-C',
    location,
  ]);
  return location;
}

async function restored(location: string, as: string, ...flags: string[]) {
  const json = async (...args: string[]) => JSON.parse(await node.ok([...args, '-o', 'json']));
  const { keyspace } = await json('restore', location, '--keyspace=tenant', '--as', as, ...flags);
  const keyspaces = await json('keyspace', 'list');
  const { quotaBytes, keys } = keyspaces.find(({ name }: { name: string }) => name === as);
  return { revision: keyspace.revision, keys, quotaBytes };
}

test('the stored backup of format 7 has its changes and its settings', async () => {
  const location = unpack(7);
  assert.match(await node.ok(['backup', 'verify', location]), /and its changes up to 4\n/);
  assert.deepEqual(await restored(location, 'a'), { revision: 4, keys: 1, quotaBytes: 2 ** 26 });
  const before = await restored(location, 'b', '--at=2027-01-05T16:28:25Z');
  assert.deepEqual(before, { revision: 3, keys: 2, quotaBytes: 2 ** 31 });
});

test('a restore without a moment has the changes of format 5', async () => {
  const location = unpack(5);
  assert.match(await node.ok(['backup', 'verify', location]), /and its changes up to 4\n/);
  assert.partialDeepStrictEqual(await restored(location, 'c'), { revision: 4, keys: 1 });
});
