// Data directories are copied: somebody tries something on a copy of a whole cluster, or restores
// one machine from a snapshot. The original loses nothing by it, and whoever runs on a copy is told
// so.

import assert from 'node:assert/strict';
import { cp, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, describe, test } from 'node:test';
import { NODE_EXIT_CODES } from '../../../src/lib/kernel/cluster/node-exit-codes.ts';
import { readShards } from '../../harness/cluster-views.ts';
import { findFreePorts, giveBackPorts } from '../../harness/free-ports.ts';
import { call } from '../../harness/http-calls.ts';
import { mkv } from '../../harness/local-cluster.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';

const PATIENCE_MS = 40_000;
const KEYS = 40;
const FLAGS = ['--shard-capacity', '2KiB', '--store-down-after', '10s', '--prepare-after', '1s'];
/** Nobody is replaced, so that the others go on to speak to whoever is away. */
const PATIENT = [...FLAGS, '--store-down-after', '1h'];

describe('copied data directories', { timeout: 240_000 }, () => {
  const clusters: PlainNodes[] = [];
  const directories: string[] = [];
  const ports: number[] = [];
  afterEach(async () => {
    await Promise.all(clusters.splice(0).map((cluster) => cluster.close()));
    await Promise.all(directories.splice(0).map(removeDirectory));
    await Promise.all(ports.splice(0).map(giveBackPorts));
  });

  async function startCluster(count: number, flags = FLAGS): Promise<PlainNodes> {
    const cluster = await PlainNodes.prepare({ nodes: count, flags });
    clusters.push(cluster);
    await startAll(cluster);
    return cluster;
  }

  /** Room for these nodes at other ports. Nothing is there yet. */
  async function placeFor(
    cluster: PlainNodes,
    peerPorts: readonly number[] = [],
  ): Promise<PlainNodes> {
    const [directory, port] = await Promise.all([makeDirectory(), findFreePorts(cluster.count)]);
    directories.push(directory);
    ports.push(port);
    const places = Array.from({ length: cluster.count }, (_, index) => ({
      host: '127.0.0.1',
      httpPort: port + index,
      peerPort: peerPorts[index] ?? port + 1_000 + index,
      dataDirectory: join(directory, `node${index}`),
    }));
    const copy = PlainNodes.at(places, FLAGS);
    clusters.push(copy);
    return copy;
  }

  test('a copy that runs next to the original cluster neither changes it nor stops its nodes', async () => {
    const original = await startCluster(4, PATIENT);
    await writeAll(original.url(0), 'original');
    // The node that will be away must stay a member, or nobody calls its address. A replica whose
    // move is half done does not stay: a new leader of Prophet takes it away again.
    await until({ what: 'each node has a replica to stay', withinMs: PATIENCE_MS }, async () => {
      const shards = await readShards(original.url(0));
      const replicas = shards.flatMap((shard) => shard.replicas);
      const isAtRest = shards.length >= 4 && replicas.length === 3 * shards.length;
      const storeIds = new Set(replicas.map(({ storeId }) => storeId));
      return isAtRest && storeIds.size === 4 ? '' : JSON.stringify(shards);
    });
    await original.killAll();
    // One node of the original is away, and one of the copy stands at its address.
    const copy = await placeFor(original, [Number(original.peerAddress(3).split(':')[1])]);
    for (const index of [0, 1, 2]) await copyNode(original, { index, to: copy });
    for (const index of [0, 1, 2]) await original.start(index);
    await original.untilReady([0, 1, 2], PATIENCE_MS);
    for (const index of [0, 1, 2]) await copy.start(index);
    const strange = /belongs to a copy of the cluster/;
    await until({ what: 'they have met', withinMs: PATIENCE_MS }, async () => {
      await writeAll(original.url(0), 'original');
      for (let index = 0; index < KEYS; index += 1) {
        const url = `${copy.url(index % 3)}/v1/kv/key${index}?timeout=200`;
        await call(url, { method: 'PUT', body: 'copy' }).catch(() => undefined);
      }
      return [0, 1, 2].some((index) => strange.test(original.output(index))) ? '' : 'not yet';
    });
    await original.untilReady([0, 1, 2], PATIENCE_MS);
    for (const index of [0, 1, 2]) await assertAll(original.url(index), 'original');
  });

  test('a clone of a running node waits while the original is alive', async () => {
    const original = await startCluster(4);
    const clone = await placeFor(original);
    await copyNode(original, { index: 3, to: clone });
    const members = [0, 1, 2].map((index) => `node${index}=${original.peerAddress(index)}`);
    await clone.start(3, '--initial-prophet', members.join(','));
    await until({ what: 'it is told to wait', withinMs: PATIENCE_MS }, async () =>
      /uses a copy of its data or must wait/.test(clone.output(3)) ? '' : clone.output(3),
    );
    await original.untilReady([0, 1, 2, 3], PATIENCE_MS);
    await writeAll(original.url(3), 'original');
    await original.kill(3);
    await clone.untilReady([3], PATIENCE_MS);
  });

  test('an older copy of one node does not participate', async () => {
    const cluster = await startCluster(3);
    await cluster.stop(1);
    const copy = await placeFor(cluster);
    await copyNode(cluster, { index: 1, to: copy });
    await cluster.start(1);
    await cluster.untilReady([0, 1, 2], PATIENCE_MS);
    await cluster.kill(2);
    await writeAll(cluster.url(0), 'new');
    await cluster.kill(1);
    const newest = `${cluster.dataDirectory(1)}.newest`;
    await rename(cluster.dataDirectory(1), newest);
    await rename(copy.dataDirectory(1), cluster.dataDirectory(1));
    const restored = await cluster.start(1);
    assert.equal((await restored.ended).code, NODE_EXIT_CODES.leftBehind);
    assert.match(restored.output(), /runs on a copy of its data directory/);

    await cluster.kill(0);
    await cluster.start(2);
    await cluster.untilAlive(2, PATIENCE_MS);
    const { status } = await call(`${cluster.url(2)}/v1/kv/key0?timeout=3000`);
    assert.ok(status >= 500, `Status ${status} though a majority is away`);
    await rename(cluster.dataDirectory(1), copy.dataDirectory(1));
    await rename(newest, cluster.dataDirectory(1));
    await cluster.start(1);
    await cluster.untilReady([1, 2], PATIENCE_MS);
    await assertAll(cluster.url(2), 'new');
  });

  test('copies from different times become a separate cluster next to the original', async () => {
    const original = await startCluster(3);
    await writeAll(original.url(0), 'early');
    const copy = await placeFor(original);
    for (const index of [1, 2]) await copyNode(original, { index, to: copy });
    // Without node1, no write commits before node0 has it.
    await original.kill(1);
    await writeAll(original.url(0), 'original');
    await original.kill(0);
    await copyNode(original, { index: 0, to: copy });
    for (const index of [0, 1]) await original.start(index);
    const files = await makeDirectory();
    directories.push(files);
    const plan = join(files, 'the.plan');
    const reports = [0, 1, 2].map((index) => join(files, `${index}.report`));
    for (const [index, report] of reports.entries()) {
      await recover('collect', copy.dataDirectory(index), '--to', report);
    }
    const table = await recover('plan', ...reports, '--copy', '--to', plan);
    const [clusterId = ''] = /process-test-copy-[0-9a-f]{8}/.exec(table) ?? [];
    for (const index of [0, 1, 2]) {
      await recover('apply', copy.dataDirectory(index), '--plan', plan, '--yes');
    }
    await startAll(copy, '--cluster-id', clusterId);
    await assertAll(copy.url(0), 'original');
    await writeAll(copy.url(1), 'copy');
    await original.untilReady([0, 1, 2], PATIENCE_MS);
    for (const url of original.urls()) await assertAll(url, 'original');
    for (const url of copy.urls()) await assertAll(url, 'copy');
  });
});

/** As a snapshot of its volume would: the process stands still meanwhile, if it runs. */
async function copyNode(
  from: PlainNodes,
  { index, to }: { readonly index: number; readonly to: PlainNodes },
): Promise<void> {
  const isRunning = from.isRunning(index);
  if (isRunning) from.signal(index, 'SIGSTOP');
  await cp(from.dataDirectory(index), to.dataDirectory(index), { recursive: true });
  if (isRunning) from.signal(index, 'SIGCONT');
}

async function startAll(cluster: PlainNodes, ...flags: readonly string[]): Promise<void> {
  const indexes = Array.from({ length: cluster.count }, (_, index) => index);
  for (const index of indexes) await cluster.start(index, ...flags);
  await cluster.untilReady(indexes, PATIENCE_MS);
}

async function recover(...args: readonly string[]): Promise<string> {
  const { code, output } = await mkv('recover', ...args);
  assert.equal(code, 0, output);
  return output;
}

async function writeAll(node: string, text: string): Promise<void> {
  for (let index = 0; index < KEYS; index += 1) {
    const body = `${text} ${index} ${'x'.repeat(200)}`;
    const { status } = await call(`${node}/v1/kv/key${index}`, { method: 'PUT', body });
    assert.ok(status === 200 || status === 201, `Status ${status} for key${index}`);
  }
}

async function assertAll(node: string, text: string): Promise<void> {
  for (let index = 0; index < KEYS; index += 1) {
    const { body } = await call(`${node}/v1/kv/key${index}`);
    assert.equal(body, `${text} ${index} ${'x'.repeat(200)}`, `key${index} at ${node}`);
  }
}
