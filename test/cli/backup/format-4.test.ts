// Backups of format 4 stay readable. `mkv backup create` made backup-4.tar.gz from a real node that
// had one empty keyspace with raised request limits.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { openBackup } from '../../../src/lib/backup/location/manifests.ts';
import { DirectoryStore } from '../../../src/lib/backup/stores/directory-store.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SystemRandom } from '../../../src/lib/kernel/random.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

test('the stored backup of format 4 has the request limits of its keyspace', async (t) => {
  const path = await makeDirectory();
  t.after(() => removeDirectory(path));
  execFileSync('tar', ['-xzf', join(import.meta.dirname, 'backup-4.tar.gz'), '-C', path]);
  const [manifest = ''] = globSync(join(path, 'backups/*.json'));
  assert.match(readFileSync(manifest, 'utf8'), /"format":4,/);
  const [clock, random] = [new SystemClock(), new SystemRandom()];
  const store = new DirectoryStore({ path, random });
  const { keyspaces } = await openBackup({ store, clock, random });
  const expected = { name: 'app', config: { maxRequestBytes: 2 ** 22, maxTxnOps: 200 } };
  assert.partialDeepStrictEqual(keyspaces, [expected]);
});
