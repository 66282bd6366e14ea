// Every pair of create, prune, verify and restore at one location on real storage. The first one
// stops at its most vulnerable call while the second one runs. Then it continues, or it is killed
// and runs again.

import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import type { ObjectStore } from '../../../src/lib/backup/api/object-store.ts';
import type { BackupContext } from '../../../src/lib/backup/context.ts';
import { createBackup } from '../../../src/lib/backup/create/create-backup.ts';
import { listBackups } from '../../../src/lib/backup/list-backups.ts';
import { listChunks } from '../../../src/lib/backup/location/chunks.ts';
import { LOCK_EXPIRY_MS } from '../../../src/lib/backup/location/lock.ts';
import { pruneBackups } from '../../../src/lib/backup/prune-backups.ts';
import { restoreBackup } from '../../../src/lib/backup/restore/restore-backup.ts';
import { MemoryCluster } from '../../../src/lib/backup/testing/memory-cluster.ts';
import { WITHOUT_KEYSPACES } from '../../../src/lib/backup/testing/without-keyspaces.ts';
import { verifyBackup } from '../../../src/lib/backup/verify-backup.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { SystemRandom } from '../../../src/lib/kernel/random.ts';

/** The call at which each command stops, as a method and the start of an object's name. */
const STOPS = {
  create: 'put backups/',
  prune: 'delete chunks/',
  verify: 'get chunks/',
  restore: 'get chunks/',
} as const;

type Command = keyof typeof STOPS;

const COMMANDS: readonly Command[] = ['create', 'prune', 'verify', 'restore'];

/** `open` returns an empty location. The suite closes it. */
export function describeOverlaps(
  title: string,
  open: (t: TestContext) => Promise<ObjectStore>,
): void {
  describe(title, { concurrency: 4 }, () => {
    for (const first of COMMANDS) {
      for (const second of COMMANDS) {
        for (const isKilled of [false, true]) {
          test(`${second} runs during a ${isKilled ? 'killed ' : ''}${first}`, async (t) => {
            const store = await open(t);
            t.after(() => store.close());
            await overlap(new Location(store), { first, second, isKilled });
          });
        }
      }
    }
  });
}

async function overlap(
  location: Location,
  { first, second, isKilled }: { first: Command; second: Command; isKilled: boolean },
): Promise<void> {
  const [older, newer] = [await location.backUp('older'), await location.backUp('newer')];
  // A new backup reuses the chunk that a prune would delete.
  location.write('older');
  const stopped = Promise.withResolvers<void>();
  const resumed = Promise.withResolvers<void>();
  let isDead = false;
  const runFirst = location.command(first, older);
  const running = runFirst({
    store: location.storeWith(async (call) => {
      if (call.startsWith(STOPS[first])) stopped.resolve();
      if (call.startsWith(STOPS[first])) await resumed.promise;
      if (isDead) throw new MatrixError('CANCELLED', 'Killed');
    }),
  });
  await Promise.race([stopped.promise, running.then(() => assert.fail('It did not stop'))]);
  const leftLocks = await location.locks();
  if (isKilled) {
    isDead = true;
    resumed.resolve();
    await assert.rejects(running, /Killed/);
  }

  const waiting = Promise.withResolvers<void>();
  const runSecond = location.command(second, first === 'prune' ? newer : older);
  const overlapping = runSecond({
    onProgress: (event) => {
      if (event.type === 'notice' && event.message.startsWith('Waiting')) waiting.resolve();
    },
  });
  await Promise.race([overlapping, waiting.promise]);
  if (isKilled) location.agedLocks = leftLocks;
  resumed.resolve();
  await Promise.all([overlapping, isKilled ? runFirst({}) : running]);

  const { context } = location;
  for (const { name } of (await listBackups(context)).backups) {
    await verifyBackup({ ...context, name });
  }
  const { kept } = await pruneBackups({ ...context, keep: 1, graceMs: 0 });
  assert.deepEqual([kept.length, (await listChunks(context)).size], [1, 1]);
  await verifyBackup(context);
}

interface Backup {
  readonly name: string;
  readonly entries: ReturnType<MemoryCluster['entries']>;
}

class Location {
  readonly context: BackupContext;
  /** These are listed as if their holder had been dead for long enough. */
  agedLocks: readonly string[] = [];
  readonly #store: ObjectStore;
  readonly #cluster = new MemoryCluster(new SystemClock());
  #targets = 0;

  constructor(store: ObjectStore) {
    this.#store = store;
    const ports = { clock: new SystemClock(), random: new SystemRandom() };
    this.context = { store: this.storeWith(async () => {}), ...ports };
  }

  write(value: string): void {
    this.#cluster.write(utf8('key'), utf8(value));
  }

  async backUp(value: string): Promise<Backup> {
    this.write(value);
    const { backup } = await createBackup({
      ...WITHOUT_KEYSPACES,
      ...this.context,
      snapshots: this.#cluster.snapshots,
    });
    return { name: backup.name, entries: this.#cluster.entries() };
  }

  /** The result may be called again, as a user repeats a command. */
  command(
    command: Command,
    { name, entries }: Backup,
  ): (changes: Partial<BackupContext>) => Promise<unknown> {
    const cluster = new MemoryCluster(this.context.clock);
    this.#targets += 1;
    const target = `cluster ${this.#targets}`;
    return async (changes) => {
      const context = { ...this.context, ...changes };
      if (command === 'prune') return await pruneBackups({ ...context, keep: 1, graceMs: 0 });
      if (command === 'verify') return await verifyBackup({ ...context, name });
      if (command === 'create') {
        return await createBackup({
          ...WITHOUT_KEYSPACES,
          ...context,
          snapshots: this.#cluster.snapshots,
        });
      }
      await restoreBackup({
        ...WITHOUT_KEYSPACES,
        ...context,
        name,
        target,
        restore: cluster.restore,
      });
      return assert.deepEqual(cluster.entries(), entries);
    };
  }

  async locks(): Promise<string[]> {
    const names: string[] = [];
    for await (const { name } of this.#store.list('locks/')) names.push(name);
    return names;
  }

  storeWith(before: (call: string) => Promise<void>): ObjectStore {
    const store = this.#store;
    const ageOf = (name: string): number =>
      this.agedLocks.includes(name) ? 2 * LOCK_EXPIRY_MS : 0;
    return {
      location: store.location,
      put: (name, ...rest) => before(`put ${name}`).then(() => store.put(name, ...rest)),
      get: (name, ...rest) => before(`get ${name}`).then(() => store.get(name, ...rest)),
      delete: (name, ...rest) => before(`delete ${name}`).then(() => store.delete(name, ...rest)),
      async deleteMany(names, ...rest) {
        for (const name of names) await before(`delete ${name}`);
        await store.deleteMany(names, ...rest);
      },
      folders: (name, ...rest) => before(`list ${name}`).then(() => store.folders(name, ...rest)),
      async *list(prefix, ...rest) {
        await before(`list ${prefix}`);
        for await (const object of store.list(prefix, ...rest)) {
          yield { ...object, modifiedAt: object.modifiedAt - ageOf(object.name) };
        }
      },
      close() {},
    };
  }
}
