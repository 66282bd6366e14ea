// Two of four disks are lost for good, and with them the majority of Prophet and of most shards.
// What is left is recovered as docs/operate/recovery.md says; then the old disks come back.

import assert from 'node:assert/strict';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { NODE_EXIT_CODES } from '../../../src/lib/kernel/cluster/node-exit-codes.ts';
import { readShards, readStores, replicationProblem } from '../../harness/cluster-views.ts';
import { findFreePorts } from '../../harness/free-ports.ts';
import { call } from '../../harness/http-calls.ts';
import { mkv } from '../../harness/local-cluster.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { until } from '../../harness/until.ts';

const PATIENCE_MS = 40_000;
const KEYS = 60;
/** Some thirty processes are started one after the other. */
const TIME = { timeout: 240_000 };
const FLAGS = ['--shard-capacity', '2KiB', '--store-down-after', '10s', '--prepare-after', '1s'];
const SURVIVORS = ['node0', 'node3'];
const RECOVERED = 'process-test-recovered-1';

describe('a lost majority', () => {
  let nodes: PlainNodes | undefined;
  let ghosts: PlainNodes | undefined;
  let files = '';
  after(async () => {
    await Promise.all([nodes?.close(), ghosts?.close()]);
    if (files !== '') await removeDirectory(files);
  });

  test('lesson 17: survivors are recovered, and lost nodes stay out', TIME, async (t) => {
    files = await makeDirectory();
    const cluster = await PlainNodes.prepare({ nodes: 4, flags: FLAGS });
    nodes = cluster;
    for (const index of [0, 1, 2, 3]) await cluster.start(index);
    await cluster.untilReady([0, 1, 2, 3], PATIENCE_MS);
    await writeAll(cluster.url(0), 'before');
    await until({ what: 'several shards', withinMs: PATIENCE_MS }, async () => {
      const shards = await readShards(cluster.url(0));
      return shards.length >= 4 ? '' : `${shards.length} shards`;
    });
    await leadFromSurvivors(cluster.url(0));

    const [report0, report3, plan] = ['0.report', '3.report', 'the.plan'].map((name) =>
      join(files, name),
    ) as [string, string, string];
    const early = await mkv('recover', 'collect', cluster.dataDirectory(0), '--to', report0);
    assert.match(early.output, /another process is using it/);
    await cluster.killAll();

    await run('collect', cluster.dataDirectory(0), '--to', report0);
    await run('collect', cluster.dataDirectory(3), '--to', report3);
    const forgetful = await mkv('recover', 'plan', report0, report3, '--to', plan);
    assert.match(forgetful.output, /No report for .*node1.*--lost/);
    const table = await run('plan', report0, report3, '--lost', 'node1,node2', '--to', plan);
    t.diagnostic(table);
    assert.match(table, /Prophet: 1 of 3 members .* new members: node0/);
    const unasked = await mkv('recover', 'apply', cluster.dataDirectory(0), '--plan', plan);
    assert.match(unasked.output, /Nothing was changed/);
    for (const index of [0, 3, 0]) {
      await run('apply', cluster.dataDirectory(index), '--plan', plan, '--yes');
    }
    assert.match(
      await run('show', cluster.dataDirectory(3)),
      /goes on as process-test-recovered-1/,
    );

    ghosts = await moveAway(cluster, [1, 2], files);
    const members = `node0=${new URL(cluster.url(0)).hostname}:${Number(new URL(cluster.url(0)).port) + 1_000}`;
    const flags = ['--cluster-id', RECOVERED, '--initial-prophet', members];
    await cluster.start(0, ...flags);
    await cluster.start(3, ...flags);
    await cluster.untilReady([0, 3], PATIENCE_MS);
    for (const node of [cluster.url(0), cluster.url(3)]) await assertAll(node, 'before');
    await writeAll(cluster.url(3), 'after');

    for (const index of [1, 2]) await cluster.start(index, ...flags, '--roles', 'data');
    await cluster.untilReady([0, 1, 2, 3], PATIENCE_MS);
    await until({ what: 'three replicas again', withinMs: PATIENCE_MS }, async () => {
      const stores = await readStores(cluster.url(0));
      const live = stores.filter(({ state }) => state === 'up').map(({ id }) => id);
      if (live.length !== 4) return JSON.stringify(stores);
      return await replicationProblem(cluster.url(0), { live, replicas: 3 });
    });

    // With the old configuration the two are the majority of the old cluster.
    const returned = await Promise.all([ghosts.start(1), ghosts.start(2)]);
    for (const ghost of returned) {
      assert.equal((await ghost.ended).code, NODE_EXIT_CODES.leftBehind, ghost.output());
      assert.match(ghost.output(), /was recovered as process-test-recovered-1 without this node/);
    }
    const reconfigured = await ghosts.start(1, ...flags, '--roles', 'data');
    assert.equal((await reconfigured.ended).code, NODE_EXIT_CODES.leftBehind);
    assert.match(reconfigured.output(), /Otherwise its data must never rejoin the cluster/);
    for (const node of cluster.urls()) await assertAll(node, 'after');
  });
});

async function run(...args: readonly string[]): Promise<string> {
  const { code, output } = await mkv('recover', ...args);
  assert.equal(code, 0, output);
  return output;
}

/** The old disks live on beside the new ones, at addresses of their own. */
async function moveAway(
  cluster: PlainNodes,
  lost: readonly number[],
  directory: string,
): Promise<PlainNodes> {
  const port = await findFreePorts(3);
  for (const index of lost) {
    await rename(cluster.dataDirectory(index), join(directory, `node${index}`));
    await rm(cluster.dataDirectory(index), { recursive: true, force: true });
  }
  const survivor = Number(new URL(cluster.url(0)).port);
  const places = [survivor, port + 1, port + 2].map((httpPort, index) => ({
    host: '127.0.0.1',
    httpPort,
    peerPort: httpPort + 1_000,
    dataDirectory: join(directory, `node${index}`),
  }));
  return PlainNodes.at(places, FLAGS);
}

/**
 * Whoever leads has every answered write: then nothing that was answered is lost with the others.
 */
async function leadFromSurvivors(node: string): Promise<void> {
  await until({ what: 'survivors lead', withinMs: PATIENCE_MS }, async () => {
    const stores = await readStores(node);
    const good = stores.filter(({ name }) => SURVIVORS.includes(name)).map(({ id }) => id);
    const others = (await readShards(node)).filter((shard) => !good.includes(shard.leaderStoreId));
    for (const { id, replicas } of others) {
      const storeId = replicas.find((replica) => good.includes(replica.storeId))?.storeId;
      const headers = { 'Content-Type': 'application/json' };
      const body = JSON.stringify({ storeId });
      await call(`${node}/v1/shards/${id}/leader`, { method: 'POST', body, headers });
    }
    return others.map(({ id }) => id).join();
  });
}

function storedValue(index: number, round: string): string {
  return `${round} ${index} ${'x'.repeat(200)}`;
}

async function writeAll(node: string, round: string): Promise<void> {
  for (let index = 0; index < KEYS; index += 1) {
    const body = storedValue(index, round);
    const { status } = await call(`${node}/v1/kv/key${index}`, { method: 'PUT', body });
    assert.ok(status === 200 || status === 201, `Status ${status} for key${index}`);
  }
}

async function assertAll(node: string, round: string): Promise<void> {
  for (let index = 0; index < KEYS; index += 1) {
    const { body } = await call(`${node}/v1/kv/key${index}`);
    assert.equal(body, storedValue(index, round), `key${index} at ${node}`);
  }
}
