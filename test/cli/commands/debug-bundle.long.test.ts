import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MKV, mkv } from '../../harness/local-cluster.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

/** The content of one file or folder, as the system's tar reads it. */
const read = (archive: Buffer, path = '') =>
  execFileSync('tar', ['-xzOf', '-', `matrixkv-debug${path}`], { input: archive }).toString();

test('mkv debug bundle', async (t) => {
  const nodes = await PlainNodes.prepare({ nodes: 3 });
  const directory = await makeDirectory();
  t.after(() => Promise.all([nodes.close(), removeDirectory(directory)]));
  await Promise.all([0, 1, 2].map((index) => nodes.start(index)));
  await nodes.untilReady([0, 1, 2], 60_000);
  const endpoint = ['-e', nodes.url(0)];
  const bundle = [...endpoint, 'debug', 'bundle'];
  const file = join(directory, 'bundle.tar.gz');

  await t.test('has the facts of all nodes, and no key or value', async () => {
    assert.equal((await mkv(...endpoint, 'set', 'hidden-key', 'hidden-value')).code, 0);
    assert.equal((await mkv(...endpoint, 'shards', 'split', 'hidden-key')).code, 0);
    assert.match((await mkv(...bundle, file)).output, /^Saved/);
    const archive = readFileSync(file);
    assert.equal(read(archive, '/errors.txt'), '');
    assert.match(read(archive, '/cluster/events.json'), /store-joined/);
    for (const name of ['node0', 'node1', 'node2']) {
      assert.equal(JSON.parse(read(archive, `/nodes/${name}/options.json`)).options.name, name);
      assert.match(read(archive, `/nodes/${name}/metrics.txt`), /matrixkv_build_info/);
    }
    assert.doesNotMatch(read(archive), /hidden/);
  });

  await t.test('overwrites no file', async () => {
    const { output } = await mkv(...bundle, file);
    assert.match(output, /bundle\.tar\.gz already exists: remove it, or name another file/);
  });

  await t.test('has what a node without a quorum knows', async () => {
    await Promise.all([nodes.stop(1), nodes.stop(2)]);
    const args = [MKV, ...bundle, '-', '--timeout', '5s'];
    const archive = execFileSync(process.execPath, args, { stdio: 'pipe' });
    assert.match(read(archive, '/nodes'), /"name": "node0"/);
    assert.notEqual(read(archive, '/errors.txt'), '');
  });

  await t.test('fails if no node responds', async () => {
    await nodes.stop(0);
    const empty = join(directory, 'empty.tar.gz');
    assert.equal((await mkv(...bundle, empty)).code, 3);
    assert.ok(!existsSync(empty));
  });
});

test('mkv debug bundle, status and keyspace show name a keyspace that is unavailable', async (t) => {
  const nodes = await PlainNodes.prepare({ nodes: 2 });
  t.after(() => nodes.close());
  const shared = ['--initial-prophet', `node0=${nodes.peerAddress(0)}`, '--max-replicas', '1'];
  await nodes.start(0, ...shared, '--roles', 'prophet');
  await nodes.start(1, ...shared, '--roles', 'data');
  await nodes.untilReady([0, 1], 60_000);
  const endpoint = ['-e', nodes.url(0)];
  assert.equal((await mkv(...endpoint, 'keyspace', 'create', 'lost')).code, 0);
  await nodes.kill(1);
  const args = [MKV, ...endpoint, 'debug', 'bundle', '-', '--timeout', '5s'];
  const archive = execFileSync(process.execPath, args, { stdio: 'pipe' });
  const { unavailable } = JSON.parse(read(archive, '/cluster/keyspaces.json'));
  assert.equal(unavailable[0].name, 'lost');
  const { code, output } = await mkv(...endpoint, 'status');
  assert.match(output, /keyspace lost is unavailable because node1 is unreachable: start node1/);
  assert.equal(code, 3);
  const shown = await mkv(...endpoint, 'keyspace', 'show', 'lost', '--timeout', '2s');
  assert.match(shown.output, /keyspace lost is unavailable because node1 is unreachable/);
});
