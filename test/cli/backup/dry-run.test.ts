// `mkv restore --prefix --dry-run`, against a node's real listeners.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type Result, runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { encodeEntries } from '../../../src/lib/backup/api/entries.ts';
import type {
  ClusterSnapshot,
  ClusterSnapshotPage,
} from '../../../src/lib/backup/api/snapshot-service.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MemoryClusterSnapshots } from '../../../src/node/server/testing/memory-cluster-snapshots.ts';
import { type MemoryNode, startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const MANY = Array.from({ length: 102 }, (_, at) => `many/${1000 + at}`);
const BACKED_UP = ['a/changed', 'a/deleted', 'a/same', 'a/z', ...MANY];
const LIVE = { 'a/added': 'new', 'a/changed': 'new', 'a/same': 'old' };

class Snapshots extends MemoryClusterSnapshots {
  override async create(): Promise<ClusterSnapshot> {
    return { ...(await super.create()), takenAt: Date.now() };
  }

  override async read(): Promise<ClusterSnapshotPage> {
    const entries = BACKED_UP.map((key) => ({ key: utf8(key), value: utf8('old') }));
    return { entries: encodeEntries(entries), hasMore: false };
  }
}

let node: MemoryNode;
let location: string;

before(async () => {
  node = await startMemoryNode({ snapshots: new Snapshots() });
  location = await makeDirectory();
  assert.equal((await mkv('backup', 'create', location)).code, 0);
  for (const [key, value] of Object.entries(LIVE)) await mkv('set', key, value);
});
after(async () => {
  await node.close();
  await removeDirectory(location);
});

function mkv(...args: readonly string[]): Promise<Result> {
  return runMkv(args, { environment: { MKV_ENDPOINT: `127.0.0.1:${node.port}` } });
}

function dryRun(prefix: string, ...options: readonly string[]): Promise<Result> {
  return mkv('restore', location, '--prefix', prefix, '--dry-run', ...options);
}

test('a dry run names the keys that would be created and overwritten, and writes none', async () => {
  const keys = (await mkv('scan')).out;
  const { out } = await dryRun('a/', '--overwrite');
  assert.match(out, /^Would create "a.deleted"\nWould create "a.z"\nWould overwrite "a.changed"\n/);
  assert.match(out, /would create 2 keys and overwrite 2 existing keys, 1 with another value/);
  assert.match((await dryRun('a/')).out, /Would keep "a.changed"\n.* and keep 2 existing keys/);
  assert.match((await dryRun('')).out, /\n\.\.\. and 4 more\n.*would create 104 keys/s);
  assert.equal((await mkv('scan')).out, keys);
});

test('a dry run fails like the restore, and leaves no result file for a scheduler', async () => {
  assert.equal((await dryRun('nothing')).code, 1);
  assert.equal((await dryRun('a/', '--result-file', `${location}/result`)).code, 2);
});

test('a dry run predicts the counts of the restore', async () => {
  const preview = JSON.parse((await dryRun('a/', '-o', 'json')).out);
  assert.partialDeepStrictEqual(preview, {
    dryRun: true,
    created: 2,
    overwritten: 0,
    differentKeys: [{ key: 'a/changed' }],
  });
  const { out } = await mkv('restore', location, '--prefix', 'a/', '-o', 'json');
  assert.partialDeepStrictEqual(JSON.parse(out), { written: preview.written, kept: preview.kept });
});
