// Writes the backups that backups.long.test.ts restores. Run it once, with the release that
// introduces a backup format:
//
//   node test/compatibility/formats/write-backup.ts test/compatibility/formats/backup-1.tar.gz

import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { httpSnapshotService } from '../../../src/cli/backup/http-snapshots.ts';
import { createBackup } from '../../../src/lib/backup/create/create-backup.ts';
import { DirectoryStore } from '../../../src/lib/backup/stores/directory-store.ts';
import { WITHOUT_KEYSPACES } from '../../../src/lib/backup/testing/without-keyspaces.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { toHex } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SystemRandom } from '../../../src/lib/kernel/random.ts';
import { LocalCluster, mkv } from '../../harness/local-cluster.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { ENTRIES, LOCATIONS, SPLIT_KEYS } from './backup-content.ts';
import { POLICY_FILE, policyOf } from './content.ts';

const archive = must(process.argv[2], 'Name the archive');

async function fill(url: string): Promise<void> {
  const run = async (...args: readonly string[]): Promise<void> => {
    const { code, output } = await mkv('--endpoint', url, ...args);
    if (code !== 0) throw new Error(output);
  };
  const send = async (path: string, init: RequestInit): Promise<void> => {
    const response = await fetch(`${url}/v1/${path}`, init);
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  };
  for (const key of SPLIT_KEYS) await run('shards', 'split', key);
  for (const { key, value } of ENTRIES) {
    await send(`kv/${toHex(key).replace(/../g, '%$&')}`, {
      method: 'PUT',
      body: Buffer.from(value),
    });
  }
  const permissions = [
    { type: 'read', prefix: 'key-' },
    { type: 'write', prefix: '/wA=', encoding: 'base64' },
    { type: 'monitor' },
    { type: 'admin' },
  ];
  for (const [path, body] of [
    ['roles/all/grant', { permissions }],
    ['users/app/grant', { roles: ['all'] }],
    // A restore drops expired tokens.
    ['tokens', { user: 'app', description: 'Token of app', ttlSeconds: 3650 * 86_400 }],
  ] as const) {
    await send(`auth/${path}`, { method: 'POST', body: JSON.stringify(body) });
  }
}

const [cluster, directory] = await Promise.all([LocalCluster.prepare(3), makeDirectory()]);
try {
  await cluster.start();
  await fill(cluster.url(0));
  writeFileSync(join(directory, POLICY_FILE), JSON.stringify(await policyOf(cluster.url(0))));
  const [clock, random] = [new SystemClock(), new SystemRandom()];
  const snapshots = httpSnapshotService({ endpoints: cluster.urls() }, clock);
  for (const { folder, key } of LOCATIONS) {
    const store = new DirectoryStore({ path: join(directory, folder), random });
    // Small chunks give each shard several.
    await createBackup({
      ...WITHOUT_KEYSPACES,
      store,
      clock,
      random,
      key,
      snapshots,
      chunkBytes: 16_384,
    });
  }
  execFileSync('tar', ['-czf', archive, '--owner=0', '--group=0', '-C', directory, '.']);
} finally {
  await cluster.close();
  await removeDirectory(directory);
}
