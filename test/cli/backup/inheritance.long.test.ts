// What `mkv` restores besides a keyspace's keys: its client authorities and its earlier restores.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { writeAuthority } from '../../../src/cli/certs/issuing.ts';
import { MkvNode } from '../../harness/mkv-node.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const [node, directory] = await Promise.all([MkvNode.start(), makeDirectory()]);
after(() => Promise.all([node.close(), removeDirectory(directory)]));

const ok = (line: string) => node.ok(line.split(' '));

test('a lost keyspace comes back with its client authority', async () => {
  await writeAuthority(directory, 1);
  await ok(`keyspace create lost --etcd-auth on --client-ca ${directory}/ca.crt`);
  const auth = async () => JSON.parse(await ok('keyspace show lost -o json')).auth;
  const before = await auth();
  await ok(`backup create ${directory}/lost --keyspace lost`);
  await ok('keyspace delete lost --yes');
  await ok(`restore ${directory}/lost --keyspace lost`);
  assert.deepEqual(await auth(), before);
});

test('no finished restore runs again, after a later one or the loss of its keyspace', async () => {
  const [location, resultFile] = [join(directory, 'app'), join(directory, 'result')];
  const restore = (id: string, from = location) =>
    ok(
      `restore ${from} --keyspace app --replace --skip-if-restored --restore-id ${id} --result-file ${resultFile}`,
    );
  await ok('keyspace create app');
  await ok(`backup create ${location} --keyspace app`);
  for (const id of ['first', 'second']) assert.match(await restore(id), /^Restored/);
  await ok('set key newer --keyspace app');
  assert.match(await restore('first'), /^Already restored keyspace app with the id first/);
  assert.deepEqual(JSON.parse(await readFile(resultFile, 'utf8')), { outcome: 'already-restored' });

  await ok(`backup create ${directory}/later --keyspace app`);
  await ok('keyspace delete app --yes');
  await restore('third', `${directory}/later`);
  await removeDirectory(location);
  for (const id of ['first', 'second', 'third'])
    assert.match(await restore(id), /^Already restored/);
  assert.match(await ok('get key --keyspace app'), /^newer/);
});
