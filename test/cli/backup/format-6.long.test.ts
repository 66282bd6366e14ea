// Backups restore the users of a keyspace. `mkv backup create --keyspace users` made
// backup-6.tar.gz from a real node, after `writeProtected`.

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { etcdOf } from '../../compatibility/formats/keyspace-content.ts';
import { assertProtected } from '../../compatibility/formats/keyspace-users.ts';
import { MkvNode, untilOutput } from '../../harness/mkv-node.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const [node, directory] = await Promise.all([MkvNode.start(), makeDirectory()]);
after(() => Promise.all([node.close(), removeDirectory(directory)]));

test('the stored backup of format 6 restores its users, and so does one of the cluster', async () => {
  execFileSync('tar', ['-xzf', join(import.meta.dirname, 'backup-6.tar.gz'), '-C', directory]);
  await node.ok(['restore', directory, '--keyspace=users']);
  await assertProtected(node.url);
  await node.ok(['backup', 'create', join(directory, 'new')]);
  const restore = ['restore', join(directory, 'new'), '--keyspace=users'];
  await node.ok([...restore, '--as=again', '--with-users']);
  await assertProtected(node.url, 'again');
});

test('a follower saves users that have changed since the last backup', async (t) => {
  const location = [join(directory, 'followed'), '--keyspace=late'];
  await node.ok(['keyspace', 'create', 'late']);
  await node.ok(['backup', 'create', ...location]);
  await etcdOf(node.url, 'late')('auth/role/add', { name: 'added' });
  const follower = node.spawn(['backup', 'follow', ...location]);
  t.after(() => follower.signal('SIGKILL'));
  await untilOutput(follower, /Created backup/);
  follower.signal('SIGTERM');
  await follower.ended;
  await node.ok(['restore', ...location, '--as=latest', '--with-users']);
  await etcdOf(node.url, 'latest')('auth/role/get', { role: 'added' });
});
