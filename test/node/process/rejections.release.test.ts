// A command that cannot work fails with one clear sentence and an exit code, and changes nothing.

import assert from 'node:assert/strict';
import { chmod, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, describe, test } from 'node:test';
import { NODE_EXIT_CODES } from '../../../src/lib/kernel/cluster/node-exit-codes.ts';
import { call, callJson } from '../../harness/http-calls.ts';
import { type CommandResult, LocalCluster, mkv } from '../../harness/local-cluster.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

/** Root may write everywhere: then a file mode refuses nothing. */
const IS_ROOT = process.getuid?.() === 0;

function assertRefused({ code, output }: CommandResult, sentence: RegExp): void {
  assert.ok(code !== undefined && code > 0, `Exit code ${code}: ${output}`);
  const lines = output.trim().split('\n');
  const last = lines.at(-1) ?? '';
  assert.match(last, sentence);
  assert.match(last, /^mkv: [^\n]+\.$/);
  assert.doesNotMatch(output, /^ +at /m, 'No stack trace');
}

describe('startup errors', { timeout: 300_000 }, () => {
  const clusters: LocalCluster[] = [];
  const directories: string[] = [];
  let nodes: PlainNodes | undefined;
  afterEach(async () => {
    await Promise.all(clusters.splice(0).map((cluster) => cluster.close()));
    await Promise.all(directories.splice(0).map(removeDirectory));
    await nodes?.close();
    nodes = undefined;
  });

  async function prepare(size = 3): Promise<LocalCluster> {
    const cluster = await LocalCluster.prepare(size);
    clusters.push(cluster);
    return cluster;
  }

  async function temporary(): Promise<string> {
    const directory = await makeDirectory();
    directories.push(directory);
    return directory;
  }

  async function write(cluster: LocalCluster, value: string): Promise<void> {
    const { status } = await call(`${cluster.url(0)}/v1/kv/k`, { method: 'PUT', body: value });
    assert.ok(status === 200 || status === 201, `Status ${status}`);
  }

  test('an HTTP or peer port that is in use is named, and nothing is written', async () => {
    for (const offset of [2, 1_001]) {
      const cluster = await prepare();
      const port = cluster.port + offset;
      const occupier = createServer();
      await new Promise<void>((resolve) => {
        occupier.listen({ host: '127.0.0.1', port }, resolve);
      });
      const args = ['--dir', cluster.directory, '--port', String(cluster.port), '--nodes=3'];
      const result = await mkv('local', ...args);
      assertRefused(result, new RegExp(`Port ${port} .* is in use by another program`));
      assert.deepEqual(await filesIn(cluster.directory), []);
      await new Promise((resolve) => occupier.close(resolve));
      await cluster.start();
      await write(cluster, 'free again');
    }
  });

  test('a file at the path of the directory is left unchanged', async () => {
    const path = join(await temporary(), 'file');
    await writeFile(path, 'mine');
    assertRefused(await mkv('local', '--dir', path), /Cannot use .*file as a directory/);
    assertRefused(await mkv('local', '--dir', join(path, 'below')), /Cannot /);
    assertRefused(await mkv('local', '--reset', '--dir', path), /Cannot use .*file as a directory/);
    assert.equal(await readFile(path, 'utf8'), 'mine');
  });

  test('an unwritable directory is rejected', { skip: IS_ROOT }, async () => {
    const path = join(await temporary(), 'locked');
    await mkdir(path, { mode: 0o500 });
    assertRefused(await mkv('local', '--dir', path), /Cannot write to the directory .*locked/);
    await chmod(path, 0o700);
    assert.deepEqual(await readdir(path), []);
  });

  test('a directory with foreign files is neither used nor reset', async () => {
    const path = await temporary();
    await writeFile(join(path, 'thesis.txt'), 'mine');
    for (const reset of [[], ['--reset']]) {
      assertRefused(await mkv('local', '--dir', path, ...reset), /contains files/);
    }
    assert.deepEqual(await readdir(path), ['thesis.txt']);
  });

  test('a second supervisor of a directory is rejected, and the first keeps running', async () => {
    const cluster = await prepare();
    await cluster.start();
    await write(cluster, 'before');
    const other = await prepare();
    for (const more of [[], ['--reset']]) {
      const args = ['--dir', cluster.directory, '--port', String(other.port), ...more];
      assertRefused(await mkv('local', ...args), /is already running in /);
    }
    await write(cluster, 'after');
    assert.equal((await call(`${cluster.url(2)}/v1/kv/k`)).body, 'after');
    assert.deepEqual(await cluster.interrupt(), { code: 0, signal: undefined });
  });

  test('a lower node count is rejected, and the next start finds the data', async () => {
    const cluster = await prepare();
    await cluster.start();
    await write(cluster, 'kept');
    await cluster.interrupt();
    const args = ['--dir', cluster.directory, '--port', String(cluster.port)];
    assertRefused(await mkv('local', ...args, '--nodes=2'), /has 3 nodes .*--reset/);
    await cluster.start();
    assert.equal((await call(`${cluster.url(1)}/v1/kv/k`)).body, 'kept');
  });

  test('the data directory of another cluster or node is rejected and left unchanged', async () => {
    const owner = await PlainNodes.prepare({ nodes: 1 });
    nodes = owner;
    await owner.start(0);
    await owner.untilReady([0], 30_000);
    const put = await call(`${owner.url(0)}/v1/kv/k`, { method: 'PUT', body: 'kept' });
    assert.equal(put.status, 201);
    assert.equal((await owner.stop(0)).code, 0);
    const strangers = [
      { flags: ['--cluster-id', 'another'], sentence: /another/ },
      {
        flags: ['--name', 'node9', '--roles', 'data', '--advertise', '127.0.0.1:9'],
        sentence: /node9/,
      },
    ];
    for (const { flags, sentence } of strangers) {
      const refused = await owner.start(0, ...flags);
      assert.equal((await refused.ended).code, NODE_EXIT_CODES.foreign);
      const last = owner.output(0).trim().split('\n').at(-1) ?? '';
      assert.match(last, sentence);
      assert.doesNotMatch(last, /^\{|^ +at /);
    }
    await owner.start(0);
    await owner.untilReady([0], 30_000);
    assert.equal((await call(`${owner.url(0)}/v1/kv/k`)).body, 'kept');
  });

  test('a second node cannot open the data directory of a running one', async () => {
    nodes = await PlainNodes.prepare({ nodes: 2, flags: ['--max-replicas', '1'] });
    await nodes.start(0);
    await nodes.untilAlive(0, 30_000);
    const thief = await nodes.start(1, '--data-dir', nodes.dataDirectory(0));
    const { code } = await thief.ended;
    assert.ok(code !== undefined && code > 0, `Exit code ${code}`);
    assert.match(nodes.output(1), /another process is using it/);
    assert.ok(nodes.isRunning(0));
    await callJson(`${nodes.url(0)}/v1/health`);
  });

  test('the local cluster prints the error message of a node that fails to start', async () => {
    const cluster = await prepare();
    await cluster.start();
    await write(cluster, 'kept');
    await cluster.interrupt();
    const path = join(cluster.directory, 'cluster.json');
    const text = await readFile(path, 'utf8');
    await writeFile(path, text.replace(/"clusterId": "[^"]*"/, '"clusterId": "another"'));
    const args = ['--dir', cluster.directory, '--port', String(cluster.port)];
    assertRefused(await mkv('local', ...args), /node\d could not start: .*another/);
    await writeFile(path, text);
    await cluster.start();
    assert.equal((await call(`${cluster.url(1)}/v1/kv/k`)).body, 'kept');
  });
});

/** Empty for a directory that is missing or empty. */
async function filesIn(directory: string): Promise<readonly string[]> {
  return await readdir(directory).catch(() => []);
}
