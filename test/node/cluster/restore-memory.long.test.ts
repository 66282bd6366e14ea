// A node holds its Raft logs in memory, so a restore must not leave its data in them.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeEntries } from '../../../src/lib/backup/api/entries.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { RestoreCluster } from './restore-cluster.ts';

const NODES = ['n1', 'n2', 'n3'];
const SHARDS = ['a', 'b', 'c', 'd', 'e'];
const LOAD_BYTES = 64 * 1024;

/** The size of all Raft records on a node's disk, which has the same entries as its memory. */
async function logBytesOn({ nodes }: RestoreCluster, name: string): Promise<number> {
  const range = { start: Uint8Array.of(2), end: Uint8Array.of(3) };
  const scan = nodes.member(name).disk.engine.scan({ ...range, limit: 10_000, bytesMax: 2 ** 30 });
  return (await nodes.settle(scan)).entries.reduce((sum, { value }) => sum + value.length, 0);
}

async function assertLogsAreShort(cluster: RestoreCluster): Promise<void> {
  await cluster.nodes.run(500);
  for (const name of NODES) {
    const bytes = await logBytesOn(cluster, name);
    assert.ok(bytes < LOAD_BYTES, `The logs of ${name} have ${bytes} bytes`);
  }
}

function entryAt(key: string): Uint8Array {
  return encodeEntries([{ key: utf8(key), value: new Uint8Array(LOAD_BYTES) }]);
}

test('the logs of a restore keep none of its data, whatever the number of shards', async () => {
  const cluster = await RestoreCluster.start();
  await cluster.begin();
  await cluster.split(...SHARDS.slice(1));
  for (const round of [1, 2, 3]) {
    for (const shard of SHARDS) await cluster.load(entryAt(`${shard}${round}`));
  }
  await assertLogsAreShort(cluster);
  assert.equal(await cluster.count(), 3 * SHARDS.length);
});

test('a follower that misses loads catches up from the log of its leader', async () => {
  const logged: string[] = [];
  const info = (_fields: object, message: string): void => void logged.push(message);
  const observer = { ...NOOP_OBSERVER, log: { ...NOOP_OBSERVER.log, info } };
  const cluster = await RestoreCluster.start(3, { observer });
  const { nodes } = cluster;
  await cluster.begin();
  const leader = (await nodes.leader()).name;
  const lagging = leader === 'n3' ? 'n2' : 'n3';
  nodes.isCut = ({ from, to }) => from === lagging || to === lagging;
  for (const key of SHARDS) {
    await cluster.load(entryAt(key), leader);
    await nodes.run(500);
  }
  nodes.isCut = () => false;
  await nodes.run(2_000);
  await assertLogsAreShort(cluster);
  assert.equal((await cluster.shards(lagging))[0]?.keys, SHARDS.length);
  assert.ok(logged.includes('Restore has begun'));
  assert.ok(!logged.includes('Snapshot was installed'));
});
