// Backups of format 3 stay readable. `mkv backup create` made backup-3.tar.gz from a real node that
// had one native key and the expected keyspace.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Chunk } from '../../../src/lib/backup/format/chunk.ts';
import {
  decodeKeyspaceKeys,
  decodeKeyspaceLeases,
} from '../../../src/lib/backup/format/keyspace-entries.ts';
import { readChunk } from '../../../src/lib/backup/location/chunks.ts';
import { openBackup } from '../../../src/lib/backup/location/manifests.ts';
import { DirectoryStore } from '../../../src/lib/backup/stores/directory-store.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SystemRandom } from '../../../src/lib/kernel/random.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

test('the stored backup of format 3 has its keyspace', async (t) => {
  const path = await makeDirectory();
  t.after(() => removeDirectory(path));
  execFileSync('tar', ['-xzf', join(import.meta.dirname, 'backup-3.tar.gz'), '-C', path]);
  const [clock, random] = [new SystemClock(), new SystemRandom()];
  const context = { store: new DirectoryStore({ path, random }), clock, random };
  const contentOf = async ([chunk]: readonly Chunk[]) =>
    (await readChunk(context, must(chunk, 'The list has a chunk'))).content;
  const { summary, keyspaces } = await openBackup(context);
  assert.deepEqual([summary.keyspaces, summary.keys], [1, 3]);
  const { chunks, leaseChunks, ...settings } = must(keyspaces[0], 'It has a keyspace');
  assert.deepEqual(settings, {
    name: 'app',
    config: { quotaBytes: 2 ** 26, retentionMs: 60_000 },
    revision: 11,
  });
  assert.deepEqual(decodeKeyspaceLeases(await contentOf(leaseChunks)), [
    { id: 7n, ttlSeconds: 600 },
    { id: -5n, ttlSeconds: 3600 },
  ]);
  const [leased, permanent, value] = ['leased', 'permanent', 'value'].map((text) =>
    Buffer.from(text),
  );
  assert.deepEqual(decodeKeyspaceKeys(await contentOf(chunks)), [
    { key: leased, value, createRevision: 4, modRevision: 4, version: 1, lease: -5n },
    { key: permanent, value, createRevision: 2, modRevision: 9, version: 3, lease: 0n },
  ]);
});
