// Backups of format 2 stay readable. `mkv backup create` made backup-2.tar.gz from a real node that
// had the expected keys, and a leased one.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { readBackupRange } from '../../../src/lib/backup/read-backup-range.ts';
import { DirectoryStore } from '../../../src/lib/backup/stores/directory-store.ts';
import { EMPTY, view } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SystemRandom } from '../../../src/lib/kernel/random.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

test('the stored backup of format 2 has its keys and TTLs', async (t) => {
  const path = await makeDirectory();
  t.after(() => removeDirectory(path));
  execFileSync('tar', ['-xzf', join(import.meta.dirname, 'backup-2.tar.gz'), '-C', path]);
  const [clock, random] = [new SystemClock(), new SystemRandom()];
  const store = new DirectoryStore({ path, random });
  const range = { start: EMPTY, end: EMPTY };
  const { entries } = await readBackupRange({ store, clock, random, key: undefined, range });
  const read: unknown[] = [];
  for await (const { key, value, ttlMs } of entries) {
    read.push([view(key).toString(), view(value).toString(), ttlMs]);
  }
  assert.deepEqual(read, [
    ['expiring', 'in ten years', 3650 * 86_400_000],
    ['permanent', 'value', undefined],
  ]);
});
