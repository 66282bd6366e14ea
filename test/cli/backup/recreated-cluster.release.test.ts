// A real cluster loses its disks and is created again under its id.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { TestAuthority } from '../../../src/lib/tls/testing/test-authority.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';
import { RealCluster, WITHIN_MS } from './real-cluster.ts';

test('a recreated cluster prunes only its own backups, also after a restart', async (t) => {
  const root = await makeDirectory();
  const location = join(root, 'backups');
  const authority = await TestAuthority.create();
  const start = (name: string) =>
    RealCluster.start({ id: 'prod', root: join(root, name), authority });
  const [lost, recreated] = await Promise.all([start('lost'), start('recreated')]);
  t.after(async () => {
    await Promise.all([lost.nodes.close(), recreated.nodes.close()]);
    await removeDirectory(root);
  });
  const backUp = async (cluster: RealCluster): Promise<string> =>
    (await cluster.json<{ name: string }>(['backup', 'create', location, '--keep=1'])).name;
  const listed = async (): Promise<string[]> => {
    const list = await lost.json<{ backups: { name: string }[] }>(['backup', 'list', location]);
    return list.backups.map(({ name }) => name);
  };

  await lost.json(['set', 'precious', 'value']);
  const needed = await backUp(lost);
  for (const key of ['a', 'b']) await recreated.json(['set', key, 'value']);
  const first = await backUp(recreated);
  assert.deepEqual(await listed(), [needed, first]);

  await recreated.nodes.kill(0);
  await recreated.nodes.start(0);
  await until({ what: 'the restart', withinMs: WITHIN_MS }, async () => {
    const { code, notes } = await recreated.mkv(['get', 'a']);
    return code === 0 ? '' : notes;
  });
  const second = await backUp(recreated);
  await lost.json(['backup', 'prune', location, '--keep=1']);
  assert.deepEqual(await listed(), [needed, second]);
  assert.match((await lost.mkv(['backup', 'list', location])).out, /INSTANCE\n.* [0-9a-f]{16}\n/);

  const byPrefix = ['restore', location, '--prefix', 'precious'];
  const { code, notes } = await recreated.mkv(byPrefix);
  assert.match(notes, new RegExp(`--backup.*${needed}.*${second}`));
  assert.equal(code, 2);
  assert.equal((await recreated.json([...byPrefix, '--backup', needed]))['written'], 1);

  const deleted = await lost.json(['backup', 'delete', location, needed]);
  assert.partialDeepStrictEqual(deleted, { deleted: [needed], deletedChunks: 1 });
  assert.deepEqual(await listed(), [second]);
});
