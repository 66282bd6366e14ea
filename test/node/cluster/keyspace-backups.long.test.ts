// Backs up the keyspaces of one cluster in simulated time, and restores them into others.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { revisionFloorAt } from '../../../src/lib/api/kv/version-floor.ts';
import { pruneBackups } from '../../../src/lib/backup/prune-backups.ts';
import { readBackupRange } from '../../../src/lib/backup/read-backup-range.ts';
import { MemoryStore } from '../../../src/lib/backup/testing/memory-store.ts';
import { verifyBackup } from '../../../src/lib/backup/verify-backup.ts';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { KV, Lease } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { textOf } from './feature-cluster.ts';
import { failing, startBackups } from './keyspace-backup-cluster.ts';

const BACKUP_TIME = Date.UTC(2027, 0, 1);
const RESTORE_TIME = Date.UTC(2027, 0, 2);
const SETTINGS = { quotaBytes: 2 ** 26, retentionMs: 0 };
/** More than one page, and more than one load. */
const MANY = 2100;
const LEASES = [
  { id: -5n, ttlSeconds: 3600 },
  { id: 7n, ttlSeconds: 7200 },
];

const store = new MemoryStore({ wallNow: () => BACKUP_TIME });
const start = (wallTime: number, config?: Parameters<typeof startBackups>[1]) =>
  startBackups({ store, wallTime }, config);

const source = await start(BACKUP_TIME);
const { notices, progress } = source;
await source.native.put('native', 'value');
await source.create('empty');
await source.create('k', SETTINGS);
for (const { id, ttlSeconds } of LEASES) {
  await source.call(Lease.methods.leaseGrant, { ID: id, TTL: ttlSeconds });
}
for (let at = 0; at < MANY; at += 100) {
  const success = Array.from({ length: 100 }, (_, offset) => {
    const value = { key: utf8(`key/${at + offset}`), value: utf8('value') };
    return { request: { case: 'requestPut', value } as const };
  });
  await source.call(KV.methods.txn, { success });
}
await source.put('key/0', 'second version');
await source.call(KV.methods.put, { key: utf8('leased'), lease: -5n });
for (const name of 'xyz') await source.put(name.repeat(4096), Buffer.alloc(1_500_000, name));
const expected = await source.content();
const { backup } = await source.backUp();
const KEYS = MANY + 4;

test('a backup counts its keyspaces, and verify() describes them', async () => {
  assert.deepEqual([backup.keyspaces, backup.keys, notices], [2, KEYS + 1, []]);
  assert.deepEqual(
    [progress.at(-1)?.doneBytes, progress.at(-1)?.keys],
    [backup.sizeBytes, KEYS + 1],
  );
  const { keyspaceContents = [] } = await source.cluster.settle(verifyBackup(source.context));
  const { revision } = await source.status();
  assert.deepEqual(
    keyspaceContents.map(({ sizeBytes: _, ...summary }) => summary),
    [
      { name: 'empty', revision: 1, keys: 0, leases: 0 },
      { name: 'k', revision, keys: KEYS, leases: 2 },
    ],
  );
});

test('a range of a backup has only native keys', async () => {
  const { entries } = await readBackupRange({
    ...source.context,
    range: { start: EMPTY, end: EMPTY },
  });
  const keys: string[] = [];
  for await (const { key } of entries) keys.push(textOf(key));
  assert.deepEqual(keys, ['native']);
});

test('a complete restore', async (t) => {
  const target = await start(RESTORE_TIME, { awaitsRestore: true });

  await t.test('changes nothing if a name is taken, or another keyspace has keys', async () => {
    await target.create('k');
    const taken = {
      code: 'PRECONDITION_FAILED',
      text:
        'The cluster already has a keyspace k. Restore beside it with --keyspace k --as NEW, ' +
        'replace it with --keyspace k --replace, or delete it with `mkv keyspace delete k`',
    };
    for (const dryRun of [true, false]) await assert.rejects(target.restore({ dryRun }), taken);
    await target.remove('k');
    await target.create('other');
    await target.put('a', 'b', { keyspace: 'other' });
    await assert.rejects(target.restore(), { text: /written to: keyspace other has keys/ });
    await target.remove('other');
    assert.equal((await target.restore({ dryRun: true })).outcome, 'restored');
    assert.deepEqual([await target.state(), await target.phases()], ['empty', []]);
  });

  await t.test('is unfinished after a failure at any step, and resumes', async () => {
    const steps = [
      [failing('create', { from: 2 }), ['empty loading']],
      [failing('load', { from: 3 }), ['empty loading', 'k loading']],
      [failing('open', { from: 2 }), ['empty open', 'k loading']],
    ] as const;
    for (const [hook, phases] of steps) {
      await assert.rejects(target.restore({ keyspaces: target.intercepted(hook) }), /Injected/);
      assert.deepEqual([await target.state(), await target.phases()], ['restoring', phases]);
    }
    const { outcome, loadedChunks, skippedChunks } = await target.restore();
    assert.deepEqual([outcome, loadedChunks, skippedChunks], ['resumed', 0, backup.chunks]);
    assert.equal(await target.state(), 'restored');
  });

  await t.test('brings back settings, leases and keys, above all lost revisions', async () => {
    assert.deepEqual(await target.content(), expected);
    assert.deepEqual([expected.settings, expected.leases], [SETTINGS, LEASES]);
    assert.deepEqual(await target.native.keys(), ['native']);
    const { revision, compactedRevision } = await target.status();
    assert.ok(revision > revisionFloorAt(RESTORE_TIME) && compactedRevision === revision);
    assert.equal(await target.put('new', 'value'), revision + 1);
  });
});

test('a keyspace that is ahead of the clock is restored above its later revisions', async () => {
  const ahead = await start(BACKUP_TIME);
  const from = { source: 'a wrong clock', revision: revisionFloorAt(RESTORE_TIME) };
  await ahead.create('k', { from });
  await ahead.admin((keyspaces, limit) => keyspaces.open({ name: 'k', ...from }, limit));
  const elsewhere = new MemoryStore(ahead.context.clock);
  await ahead.backUp({ store: elsewhere });
  for (const key of 'abc') await ahead.put(key, 'lost');
  await ahead.restoreOne({ as: 'copy', store: elsewhere });
  const [original, copy] = [await ahead.status('k'), await ahead.status('copy')];
  assert.ok(copy.compactedRevision > original.revision + 1);
});

test('one keyspace is restored beside the original, once', async () => {
  await assert.rejects(source.restoreOne(), { text: /already has a keyspace k/ });
  await assert.rejects(source.restoreOne({ keyspace: 'typo' }), { code: 'NOT_FOUND' });
  const as = 'copy';
  assert.equal((await source.restoreOne({ as, dryRun: true })).outcome, 'restored');
  assert.deepEqual(await source.phases(), ['empty open', 'k open']);
  const keyspaces = source.intercepted(failing('load', { from: 2 }));
  await assert.rejects(source.restoreOne({ as, keyspaces }), /Injected/);

  const again = await source.backUp();
  assert.deepEqual(notices, ['Leaving out keyspace copy, which is still being loaded']);
  assert.deepEqual([again.uploadedChunks, again.skippedShards], [0, backup.shards]);
  const { kept } = await source.cluster.settle(pruneBackups({ ...source.context, keep: 1 }));
  assert.equal(kept.length, 2, 'The interrupted restore holds its backup');

  await assert.rejects(source.restoreOne({ as }), { text: new RegExp(`from .* ${backup.name}`) });
  const first = { as, name: backup.name };
  assert.equal((await source.restoreOne(first)).outcome, 'resumed');
  assert.deepEqual(await source.content(as), expected);
  await assert.rejects(source.restoreOne(first), { text: /has already been restored/ });
  const skipped = await source.restoreOne({ ...first, skipIfRestored: true });
  assert.equal(skipped.outcome, 'already-restored');
});

test('a keyspace that is deleted during the backup is left out', async () => {
  let deleted: Promise<void> | undefined;
  const keyspaces = source.intercepted((method) => {
    if (method === 'leases') deleted ??= source.context.keyspaces.delete('copy', source.limit());
    return deleted;
  });
  const { keys } = (await source.backUp({ keyspaces })).backup;
  assert.deepEqual([keys, notices], [KEYS + 1, ['Leaving out keyspace copy, which was deleted']]);
  assert.equal(progress.at(-1)?.keys, keys);
});

test('a lost revision restarts the keyspace a few times, and other failures end the backup', async () => {
  const backUp = (failure: Parameters<typeof failing>[1]) =>
    source.backUp({ keyspaces: source.intercepted(failing('read', { from: 4, ...failure })) });
  assert.equal((await backUp({ code: 'HISTORY_GONE' })).backup.keys, KEYS + 1);
  assert.deepEqual(notices, ['Cannot read keyspace k: Injected. Starting the keyspace over']);
  const manifests = () => [...store.objects.keys()].filter((name) => name.startsWith('backups/'));
  const before = manifests();
  await assert.rejects(backUp({}), { code: 'PERMISSION_DENIED' });
  assert.deepEqual(manifests(), before);
  assert.deepEqual((await backUp({ code: 'HISTORY_GONE', times: 99 })).backup.missingKeyspaces, [
    'k',
  ]);
  assert.match(notices.join(), /Gave up after 4 attempts/);
});

test('a backup holds one revision, even if a lease ends and keys change meanwhile', async () => {
  let changed: Promise<unknown> | undefined;
  const keyspaces = source.intercepted(async (method) => {
    if (method !== 'leases') return;
    changed ??= Promise.all([
      source.begin(Lease.methods.leaseRevoke, { ID: -5n }),
      source.begin(KV.methods.put, { key: utf8('key/999'), value: utf8('later') }),
    ]);
    await changed;
  });
  await source.backUp({ keyspaces });
  await source.restoreOne({ as: 'copy' });
  const leases = [{ id: -5n, ttlSeconds: 2 }, LEASES[1]];
  assert.deepEqual(await source.content('copy'), { ...expected, leases });
  await source.remove('copy');
});

test('a prune keeps the chunks of keyspaces, and deletes those that no backup needs', async () => {
  const { chunks } = (await source.backUp()).backup;
  await source.cluster.settle(pruneBackups({ ...source.context, keep: 1, graceMs: 0 }));
  const stored = [...store.objects.keys()].filter((name) => name.startsWith('chunks/'));
  assert.equal(stored.length, chunks);
  for (const name of stored) {
    const objects = new MemoryStore();
    for (const [other, object] of store.objects)
      if (other !== name) objects.objects.set(other, object);
    const verified = verifyBackup({ ...source.context, store: objects });
    await assert.rejects(source.cluster.settle(verified), { reason: 'missing', object: name });
  }
  await source.cluster.settle(verifyBackup(source.context));
});
