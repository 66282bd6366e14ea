// The commands on a location that several clusters share, against a node's real listeners.

import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, test } from 'node:test';
import { type Result, runMkv } from '../../../src/cli/testing/run-mkv.ts';
import type { ClusterSnapshot } from '../../../src/lib/backup/api/snapshot-service.ts';
import { MemoryClusterSnapshots } from '../../../src/node/server/testing/memory-cluster-snapshots.ts';
import { type MemoryNode, startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

/** The id that the node reports for itself. */
const LIVE = 'c-1';

class SnapshotsOfAnyCluster extends MemoryClusterSnapshots {
  clusterId = LIVE;

  override async create(): Promise<ClusterSnapshot> {
    return { ...(await super.create()), clusterId: this.clusterId, takenAt: Date.now() };
  }
}

const snapshots = new SnapshotsOfAnyCluster();
let node: MemoryNode;
let location: string;

beforeEach(async () => {
  node = await startMemoryNode({ snapshots });
  location = await makeDirectory();
});
afterEach(async () => {
  await node.close();
  await removeDirectory(location);
});

function mkv(...args: readonly string[]): Promise<Result> {
  return runMkv(args, { environment: { MKV_ENDPOINT: `127.0.0.1:${node.port}` } });
}

async function json(...args: readonly string[]): Promise<Record<string, unknown>> {
  const { code, out, notes } = await mkv(...args, '-o', 'json');
  assert.equal(code, 0, notes);
  return JSON.parse(out);
}

async function backUp(clusterId: string, ...options: readonly string[]): Promise<string> {
  snapshots.clusterId = clusterId;
  return String((await json('backup', 'create', location, ...options))['name']);
}

test('create --keep prunes only its own cluster, and prune covers all', async () => {
  const lost = [await backUp('lost'), await backUp('lost')];
  await backUp(LIVE, '--keep=1');
  const newest = await backUp(LIVE, '--keep=1');
  const { kept, deleted } = await json('backup', 'prune', location, '--keep=1');
  assert.deepEqual({ kept, deleted }, { kept: [lost[1], newest], deleted: [lost[0]] });
});

test('restore does not guess the cluster, and --prefix prefers the live one', async () => {
  const byPrefix = ['restore', location, '--prefix', 'key'];
  const lost = await backUp('lost');
  assert.equal((await json(...byPrefix))['name'], lost);
  const other = await backUp('other');
  for (const args of [['restore', location], byPrefix]) {
    const { code, notes } = await mkv(...args);
    assert.match(notes, new RegExp(`--backup.*${lost}.*${other}`));
    assert.equal(code, 2);
  }
  const own = await backUp(LIVE);
  await backUp('other');
  assert.equal((await json(...byPrefix))['name'], own);
});

test('two clusters with the same endpoints each lock the backup that they restore', async () => {
  await backUp('lost');
  const cluster = await node.admin.cluster();
  for (const clusterId of ['first', 'second', 'first']) {
    node.admin.cluster = async () => ({ ...cluster, clusterId });
    // This node drops the keys, so every restore stays unfinished.
    assert.match((await mkv('restore', location)).notes, /The restore is incomplete/);
  }
  assert.equal((await readdir(join(location, 'locks'))).length, 2);
});
