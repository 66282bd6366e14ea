// Backups of each format stay restorable. `write-backup.ts` made them from a real cluster.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { httpRestoreService } from '../../../src/cli/backup/http-restore.ts';
import { toBase64 } from '../../../src/lib/backup/api/base64.ts';
import { restoreBackup } from '../../../src/lib/backup/restore/restore-backup.ts';
import { DirectoryStore } from '../../../src/lib/backup/stores/directory-store.ts';
import { WITHOUT_KEYSPACES } from '../../../src/lib/backup/testing/without-keyspaces.ts';
import { verifyBackup } from '../../../src/lib/backup/verify-backup.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SystemRandom } from '../../../src/lib/kernel/random.ts';
import { LocalCluster } from '../../harness/local-cluster.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { ENTRIES, LOCATIONS, SPLIT_KEYS } from './backup-content.ts';
import { type Content, POLICY_FILE, policyOf } from './content.ts';

/** With it, the test passes whatever this machine's date is. */
const VERSIONS_ABOVE = 2 ** 40;

async function scanAll(url: string): Promise<Content> {
  const items: Content[number][] = [];
  for (let query = ''; ;) {
    const response = await fetch(`${url}/v1/kv?limit=1000&encoding=base64${query}`);
    const page = (await response.json()) as { items: Content; next?: string };
    items.push(...page.items);
    if (page.next === undefined) return items;
    query = `&continue=${page.next}`;
  }
}

for (const { folder, key } of LOCATIONS) {
  test(`the ${folder} backup of format 1 restores with all keys and its policy`, async (t) => {
    const [cluster, directory] = await Promise.all([LocalCluster.prepare(1), makeDirectory()]);
    t.after(() => Promise.all([cluster.close(), removeDirectory(directory)]));
    execFileSync('tar', ['-xzf', join(import.meta.dirname, 'backup-1.tar.gz'), '-C', directory]);
    const [clock, random] = [new SystemClock(), new SystemRandom()];
    const store = new DirectoryStore({ path: join(directory, folder), random });
    const context = { store, clock, random, key };
    const { keys, shards } = await verifyBackup(context);
    assert.deepEqual([keys, shards], [ENTRIES.length, SPLIT_KEYS.length + 1]);

    await cluster.start();
    const restore = httpRestoreService({ endpoints: cluster.urls() }, clock);
    await restoreBackup({
      ...WITHOUT_KEYSPACES,
      ...context,
      restore,
      versionsAbove: VERSIONS_ABOVE,
    });
    const items = await scanAll(cluster.url(0));
    assert.deepEqual(
      items.map((item) => [item.key, item.value]),
      ENTRIES.map((entry) => [toBase64(entry.key), toBase64(entry.value)]),
    );
    assert.ok(items.every(({ version }) => version > VERSIONS_ABOVE));
    const policy = JSON.parse(readFileSync(join(directory, POLICY_FILE), 'utf8'));
    // A restore drops expired tokens, and a token lasts ten years at most.
    if (Date.parse(policy.tokens[0].expiresAt) < Date.now()) policy.tokens = [];
    assert.deepEqual(await policyOf(cluster.url(0)), policy);
  });
}
