// Backups of format 5 stay readable. `mkv backup follow` made backup-5.tar.gz from a real node: the
// keyspace had key a, and then got key b with a lease, and lost key a. `mkv backup create` added a
// backup that lacks a keyspace.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { openBackup } from '../../../src/lib/backup/location/manifests.ts';
import { DirectoryStore } from '../../../src/lib/backup/stores/directory-store.ts';
import { findMoment } from '../../../src/lib/backup/timeline/find-moment.ts';
import { Replay } from '../../../src/lib/backup/timeline/replay.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { toMapKey } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SystemRandom } from '../../../src/lib/kernel/random.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

test('the stored backups of format 5 have their changes, and name what is missing', async (t) => {
  const path = await makeDirectory();
  t.after(() => removeDirectory(path));
  execFileSync('tar', ['-xzf', join(import.meta.dirname, 'backup-5.tar.gz'), '-C', path]);
  const [clock, random] = [new SystemClock(), new SystemRandom()];
  const context = { store: new DirectoryStore({ path, random }), clock, random };
  assert.deepEqual((await openBackup(context)).summary.missingKeyspaces, ['absent']);

  const moment = await findMoment(context, { keyspace: 'tenant', moment: { revision: 3 } });
  const { keyspaces } = await openBackup({ ...context, name: moment.base.backup.name });
  const base = must(keyspaces[0], 'The backup has a keyspace');
  const replay = new Replay({
    ...context,
    ...moment,
    base,
    ends: [moment.lineage, moment.lineage],
    advance() {},
  });
  const keys = (await Array.fromAsync(replay.batches())).flat();
  assert.deepEqual(
    keys.map(({ key, lease }) => `${toMapKey(key)} ${lease}`),
    ['b 7', 'a 0'],
  );
  assert.deepEqual(await replay.leases(), [{ id: 7n, ttlSeconds: 600 }]);
});
