// Follows a keyspace in simulated time, and compares its restores with its own history.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { KeyspaceKey } from '../../../src/lib/api/keyspace/keyspace-service.ts';
import type { ObjectStore } from '../../../src/lib/backup/api/object-store.ts';
import {
  ContinuousBackup,
  type FollowOptions,
} from '../../../src/lib/backup/continuous/continuous-backup.ts';
import { basesOf } from '../../../src/lib/backup/format/base.ts';
import { segmentNameOf } from '../../../src/lib/backup/format/object-names.ts';
import { listBackups } from '../../../src/lib/backup/list-backups.ts';
import { pruneBackups } from '../../../src/lib/backup/prune-backups.ts';
import {
  type KeyspaceRestoreOptions,
  restoreKeyspace,
} from '../../../src/lib/backup/restore/restore-keyspace.ts';
import { MemoryStore } from '../../../src/lib/backup/testing/memory-store.ts';
import type { WantedMoment } from '../../../src/lib/backup/timeline/find-moment.ts';
import { findPeriods } from '../../../src/lib/backup/timeline/periods.ts';
import { verifyBackup } from '../../../src/lib/backup/verify-backup.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { toHex, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { KV, Lease } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { failing, startBackups } from './keyspace-backup-cluster.ts';
import { ALL } from './keyspace-cluster.ts';

const TIME = Date.UTC(2027, 0, 1);
/** Long enough for a follower to save what it has. */
const SAVED_MS = 6000;

const store = new MemoryStore({ wallNow: () => now() });
const world = await startBackups({ store, wallTime: TIME });
const { cluster, context, notices } = world;
const now = (): number => context.clock.wallNow();

test.beforeEach(async () => {
  for (const phase of await world.phases()) await world.remove(phase.split(' ')[0] ?? '');
  store.objects.clear();
  notices.length = 0;
  await world.create('k', { retentionMs: 0 });
});

async function follow(t: TestContext, options: Partial<FollowOptions> = {}) {
  const stopper = new AbortController();
  const { signal } = stopper;
  const backup = new ContinuousBackup({
    ...context,
    only: ['k'],
    fullEveryMs: 1e9,
    signal,
    ...options,
  });
  const ended = backup.run();
  const stop = (): Promise<void> => {
    stopper.abort();
    return cluster.settle(ended);
  };
  t.after(stop);
  await cluster.run(2500);
  return { stop, lagMs: (name = 'k') => backup.coverage().get(name)?.lagMs };
}

async function periods(keyspace = 'k') {
  const bases = basesOf((await listBackups(context)).backups);
  const all = await Array.fromAsync(findPeriods(context, bases));
  return all.filter((period) => period.keyspace === keyspace);
}

const digestOf = ({ key, value, createRevision, modRevision, version, lease }: KeyspaceKey) =>
  [toHex(key), toHex(value), createRevision, modRevision, version, lease].join();

async function keysAt(keyspace: string, revision = 0): Promise<readonly KeyspaceKey[]> {
  return (await world.call(KV.methods.range, { ...ALL, revision }, { keyspace })).kvs;
}

async function pairsAt(moment: WantedMoment, options: Partial<KeyspaceRestoreOptions> = {}) {
  await world.restoreOne({ as: 'copy', replace: true, moment, ...options });
  return await world.pairs({ keyspace: 'copy' });
}

const segmentNames = (): string[] =>
  [...store.objects.keys()].filter((name) => segmentNameOf(name));
const putOf = (key: string, value = '', lease = 0n) => ({
  request: { case: 'requestPut', value: { key: utf8(key), value: utf8(value), lease } } as const,
});

/** The same objects, with a hook that runs before each write. */
function beforeWrites(hook: (name: string) => unknown): ObjectStore {
  return {
    location: store.location,
    put: async (name, bytes, signal) => {
      await hook(name);
      await store.put(name, bytes, signal);
    },
    get: store.get.bind(store),
    list: store.list.bind(store),
    folders: store.folders.bind(store),
    delete: store.delete.bind(store),
    deleteMany: store.deleteMany.bind(store),
    close() {},
  };
}

for (const seed of [1, 2]) {
  test(`a restore at a random revision equals the history (seed ${seed})`, async (t) => {
    const random = new SeededRandom(seed);
    const ttls = new Map<bigint, number>();
    const live: bigint[] = [];
    const anyKey = (): string => `key/${random.below(60)}`;
    const anyLease = (): bigint => live[random.below(2 * live.length + 1)] ?? 0n;
    const change = async (): Promise<void> => {
      const kind = random.below(20);
      if (kind === 0) {
        const [ID, TTL] = [BigInt(-1 - ttls.size), 1000 + ttls.size];
        await world.call(Lease.methods.leaseGrant, { ID, TTL });
        ttls.set(ID, TTL);
        live.push(ID);
      } else if (kind === 1 && live.length > 2) {
        // The follower learns a TTL only from a lease that still exists.
        await cluster.run(2500);
        await world.call(Lease.methods.leaseRevoke, { ID: live.shift() ?? 0n });
      } else if (kind < 5) {
        const key = anyKey();
        await world.call(KV.methods.deleteRange, { key: utf8(key), rangeEnd: utf8(`${key}5`) });
      } else {
        const keys = new Set(Array.from({ length: 1 + random.below(5) }, anyKey));
        const success = [...keys].map((key) => putOf(key, `${random.below(1e6)}`, anyLease()));
        await world.call(KV.methods.txn, { success });
      }
    };
    for (let step = 0; step < 30; step += 1) await change();
    const options = { fullEveryMs: 8000, chunkBytes: 512 };
    // Two followers overlap, and each is restarted. Writes fail at random.
    const flaky = beforeWrites(() => {
      if (random.below(8) === 0) throw new MatrixError('UNAVAILABLE', 'Injected');
    });
    let [first, second] = [await follow(t, options), await follow(t, { ...options, store: flaky })];
    for (let step = 1; step <= 120; step += 1) {
      await change();
      await cluster.run(random.below(200));
      if (step % 45 === 0) first = await first.stop().then(() => follow(t, options));
      if (step % 70 === 0) second = await second.stop().then(() => follow(t, options));
    }
    await first.stop();
    await second.stop();

    const [period, ...others] = await periods();
    const { first: from, last: to, bases } = must(period, 'A period must exist');
    assert.deepEqual([others, to.revision], [[], (await world.status()).revision]);
    assert.ok(bases.length > 2);
    for (const { backup } of bases)
      await cluster.settle(verifyBackup({ ...context, name: backup.name }));
    for (let round = 0; round < 12; round += 1) {
      const revision = from.revision + random.below(to.revision - from.revision + 1);
      const name = round % 2 === 0 ? bases[0]?.backup.name : undefined;
      const seenBytesMax = round % 3 === 0 ? 1000 : undefined;
      const target = { as: 'copy', replace: true, moment: { revision }, name };
      const restored = await world.restoreOne({ ...target, seenBytesMax });
      const inOnePass = await world.restoreOne({ ...target, dryRun: true });
      assert.deepEqual(restored.keyspace, inOnePass.keyspace);
      const expected = await keysAt('k', revision);
      assert.deepEqual((await keysAt('copy')).map(digestOf), expected.map(digestOf), `${revision}`);
      const { leases } = await world.content('copy');
      for (const { lease } of expected.filter((key) => key.lease !== 0n)) {
        assert.equal(leases.find(({ id }) => id === lease)?.ttlSeconds, ttls.get(lease));
      }
    }
  });
}

test('a revision of several pages and segments is restored entirely or not at all', async (t) => {
  const value = 'v'.repeat(600);
  for (let at = 0; at < 2500; at += 125) {
    const success = Array.from({ length: 125 }, (_, offset) => putOf(`${at + offset}${value}`));
    await world.call(KV.methods.txn, { success });
  }
  // So many followers leave each only a small buffer.
  const names = ['k', ...Array.from({ length: 60 }, (_, index) => `absent-${index}`)];
  const follower = await follow(t, { only: names });
  const before = await world.put('last', 'put');
  await world.call(KV.methods.deleteRange, ALL);
  await follower.stop();
  assert.deepEqual(await pairsAt('latest'), []);
  const last = segmentNames()
    .sort()
    .findLast((name) => /\.0-\d+-\d+\.[1-9]/.test(name));
  store.objects.delete(must(last, 'A segment must start within the revision'));
  assert.equal((await pairsAt('latest')).length, 2501);
  await assert.rejects(pairsAt({ revision: before + 1 }), { code: 'NOT_FOUND' });
});

test('a time includes no later change, also if the location was slow or the follower down', async (t) => {
  let gate: PromiseWithResolvers<void> | undefined;
  const follower = await follow(t, { store: beforeWrites(() => gate?.promise) });
  const times: number[] = [];
  const write = async (): Promise<void> => {
    await world.put('key', `${times.length}`);
    await cluster.run(150);
    times.push(now());
    await cluster.run(times.length % 2 === 0 ? 2 : 2000);
  };
  for (let step = 0; step < 15; step += 1) {
    if (step === 2) gate = Promise.withResolvers();
    await write();
  }
  assert.ok(must(follower.lagMs(), 'A lag') > 10_000);
  gate?.resolve();
  await follower.stop();
  const observed = times.length;
  for (let step = 0; step < 10; step += 1) await write();
  const second = await follow(t);
  await cluster.run(SAVED_MS);
  assert.ok(must(second.lagMs(), 'A lag') < 2000);

  for (const step of [0, 1, 2, 7, observed - 2]) {
    assert.deepEqual(await pairsAt({ at: times[step] ?? 0 }), [`key=${step}`]);
  }
  const [before, after] = await periods();
  const named = /do not cover .* periods are 2027\S+ to \S+ \(revisions \d+ to \d+\), 2027/;
  for (const at of [TIME - 1, times[observed + 3] ?? 0, now() + 1000]) {
    await assert.rejects(pairsAt({ at }), { code: 'NOT_FOUND', text: named });
  }
  assert.equal(before?.chain.end.revision, after?.chain.end.revision, 'No change is missing');
  const { revision } = await world.status();
  assert.deepEqual(await pairsAt({ revision: revision - 4 }), [`key=${times.length - 5}`]);
  assert.deepEqual(await pairsAt({ at: after?.first.at ?? 0 }), [`key=${times.length - 1}`]);
});

test('a compaction, a restore and a new keyspace each start a new period', async (t) => {
  const first = await follow(t);
  await world.put('key', 'first');
  await first.stop();
  const missed = await world.put('key', 'missed');
  await world.call(KV.methods.compact, { revision: await world.put('key', 'compacted') });
  // Earlier reads hold the history for up to a minute.
  await cluster.run(63_000);
  const second = await follow(t);
  await cluster.run(SAVED_MS);
  await world.restoreOne({ replace: true, moment: { revision: missed - 1 } });
  await cluster.run(SAVED_MS);
  await world.put('key', 'deleted');
  await cluster.run(1200);
  await world.remove('k');
  await world.create('k');
  await cluster.run(SAVED_MS);
  await world.put('key', 'new');
  await second.stop();

  assert.equal(notices.filter((line) => line.includes('have a gap')).length, 3);
  const values: string[] = [];
  for (const { last } of await periods()) values.push(...(await pairsAt({ at: last.at })));
  assert.deepEqual(values, ['key=first', 'key=compacted', 'key=deleted', 'key=new']);
  await assert.rejects(pairsAt({ revision: missed }), { code: 'NOT_FOUND' });
  for (const { name } of (await listBackups(context)).backups) {
    await cluster.settle(verifyBackup({ ...context, name }));
  }
});

test('all keyspaces are followed, each whatever happens to the others', async (t) => {
  const changes: FollowOptions['changes'] = {
    identify: (name, limit) => context.changes.identify(name, limit),
    head: (name, limit) => context.changes.head(name, limit),
    read: (query, limit) =>
      query.name === 'k'
        ? Promise.reject(new MatrixError('UNAVAILABLE', 'No leader'))
        : context.changes.read(query, limit),
  };
  const follower = await follow(t, { only: undefined, changes });
  await world.put('key', 'lost');
  await world.create('later');
  await cluster.run(2 * SAVED_MS);
  await world.put('key', 'saved', { keyspace: 'later' });
  await cluster.run(SAVED_MS);
  assert.deepEqual(
    [follower.lagMs('k'), follower.lagMs('later')].map((ms = 0) => ms > 10_000),
    [true, false],
  );
  await world.remove('later');
  await cluster.run(SAVED_MS);
  assert.equal(follower.lagMs('later'), undefined);
  assert.deepEqual(await pairsAt('latest', { keyspace: 'later' }), ['key=saved']);
});

test('a prune deletes the changes before the oldest backup, and verify finds damage', async (t) => {
  const follower = await follow(t, { fullEveryMs: 10_000, keep: 2 });
  const revisions: number[] = [];
  for (let step = 0; step < 18; step += 1) {
    revisions.push(await world.put('key', `${step}`));
    await cluster.run(2000);
  }
  await follower.stop();
  const [period] = await periods();
  const { first, bases, chain } = must(period, 'A period must exist');
  assert.deepEqual([bases.length, chain.segments.length], [3, segmentNames().length]);
  for (const [step, revision] of revisions.entries()) {
    if (revision < first.revision)
      await assert.rejects(pairsAt({ revision }), { code: 'NOT_FOUND' });
    else assert.deepEqual(await pairsAt({ revision }), [`key=${step}`]);
  }

  const verify = () => cluster.settle(verifyBackup({ ...context, name: bases[0]?.backup.name }));
  const [, name = '', other = ''] = segmentNames().sort();
  const object = must(store.objects.get(name), 'A segment must exist');
  for (const at of [3, 20, object.bytes.length - 1]) {
    store.objects.set(name, {
      ...object,
      bytes: object.bytes.map((byte, index) => byte ^ Number(index === at)),
    });
    await assert.rejects(verify(), { reason: 'corrupt', object: name });
  }
  store.objects.set(name, must(store.objects.get(other), 'A segment must exist'));
  await assert.rejects(verify(), { reason: 'corrupt', object: name });
  store.objects.delete(name);
  await assert.rejects(verify(), { reason: 'missing' });

  const names = bases.map(({ backup }) => backup.name);
  await cluster.settle(pruneBackups({ ...context, names }));
  assert.deepEqual([...store.objects.keys()], []);
});

test('a follower does not stall at a corrupt segment', async (t) => {
  const first = await follow(t);
  await world.put('key', 'first');
  await first.stop();
  for (const name of segmentNames())
    store.objects.set(name, { bytes: utf8('junk'), modifiedAt: 0 });
  await world.put('key', 'second');
  const second = await follow(t);
  await world.put('key', 'third');
  await second.stop();
  assert.deepEqual(await pairsAt('latest'), ['key=third']);
});

test('the latest moment is not an earlier one', async (t) => {
  const follower = await follow(t);
  const revisions: number[] = [];
  for (const value of 'abc') {
    revisions.push(await world.put('key', value));
    await cluster.run(SAVED_MS);
  }
  await follower.stop();
  const { segments } = must((await periods())[0], 'A period must exist').chain;
  const lost = segments.find(({ to }) => to.revision - 1 === revisions[1]);
  store.objects.delete(must(lost, 'A segment must end with the second put').object);
  const text = new RegExp(`are missing.* --at-revision ${revisions[0]}$`);
  await assert.rejects(pairsAt('latest'), { reason: 'missing', text });

  await world.put('key', 'unfollowed');
  await world.backUpOnly(['k']);
  assert.deepEqual(await pairsAt('latest'), ['key=unfollowed']);
});

test('a restore to a time without the key does not report corruption', async (t) => {
  const follower = await follow(t);
  const at = now();
  await follower.stop();
  await assert.rejects(pairsAt({ at }, { key: undefined }), { code: 'INVALID_ARGUMENT' });
});

test('a backup of one page does not take the leases of a replacement', async () => {
  await world.put('key', 'replacement');
  await world.backUpOnly(['k']);
  await world.call(Lease.methods.leaseGrant, { ID: 7n, TTL: 1000 });
  await world.call(KV.methods.txn, { success: [putOf('key', 'leased', 7n)] });
  let replaced: Promise<unknown> | undefined;
  const keyspaces = world.intercepted((method) => {
    if (method !== 'leases') return undefined;
    replaced ??= restoreKeyspace({ ...context, keyspace: 'k', replace: true });
    return replaced;
  });
  await world.backUpOnly(['k'], { keyspaces });
  await world.restoreOne({ as: 'copy' });
  assert.deepEqual(await world.pairs({ keyspace: 'copy' }), ['key=replacement']);
});

test('an interrupted replacement leaves the old content, and resumes', async (t) => {
  const follower = await follow(t);
  for (const key of 'abc') await world.put(key, Buffer.alloc(1_200_000, key));
  const moment = { revision: await world.put('small', 'good') };
  const expected = (await keysAt('k')).map(digestOf);
  await world.call(KV.methods.deleteRange, ALL);
  await world.put('small', 'wrong');
  await follower.stop();

  for (const hook of [failing('load', { from: 2 }), failing('open')]) {
    const keyspaces = world.intercepted(hook);
    await assert.rejects(world.restoreOne({ replace: true, moment, keyspaces }), /Injected/);
    assert.deepEqual(await world.pairs(), ['small=wrong']);
  }
  const keyspaces = world.intercepted(failing('load'));
  assert.equal((await world.restoreOne({ replace: true, moment, keyspaces })).outcome, 'resumed');
  assert.deepEqual((await keysAt('k')).map(digestOf), expected);
});

test('a retried restore replaces once, and a new one replaces again', async () => {
  await world.put('key', 'saved');
  const { backup } = await world.backUpOnly(['k']);
  const restore = async (options: Partial<KeyspaceRestoreOptions>) => {
    await world.put('key', 'newer');
    const { outcome } = await world.restoreOne({ replace: true, ...options });
    return [outcome, ...(await world.pairs())];
  };
  const [replaced, skipped] = [
    ['restored', 'key=saved'],
    ['already-restored', 'key=newer'],
  ];
  assert.deepEqual(await restore({ skipIfRestored: true }), replaced);
  assert.deepEqual(await restore({ skipIfRestored: true }), skipped);
  assert.deepEqual(await restore({}), replaced);
  const job = { skipIfRestored: true, restoreId: 'job-1' };
  assert.deepEqual(await restore(job), replaced);
  await world.backUpOnly(['k']);
  assert.deepEqual(await restore(job), skipped);
  assert.deepEqual(await restore({ ...job, restoreId: 'job-2', name: backup.name }), replaced);
});

test('a restore does not replace again if an overlapping run with its id has finished', async () => {
  await world.put('key', 'saved');
  await world.backUpOnly(['k']);
  const job = { keyspace: 'k', replace: true, skipIfRestored: true, restoreId: 'overlapping' };
  const keyspaces = world.intercepted(async (method) => {
    if (method === 'create') await restoreKeyspace({ ...world.context, ...job });
  });
  await assert.rejects(world.restoreOne({ ...job, keyspaces }), /Another run/);
  const { replacement } = await world.status('k');
  assert.deepEqual([replacement, await world.pairs()], [undefined, ['key=saved']]);
});
