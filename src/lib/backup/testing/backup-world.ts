// A cluster, a location and a simulated clock, with shorthands for the backup procedures.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { Scheduler } from '../../../../test/sim/world/scheduler.ts';
import { SimulatedClock } from '../../../../test/sim/world/simulated-clock.ts';
import { must } from '../../kernel/assert.ts';
import { utf8, view } from '../../kernel/bytes.ts';
import { sleep } from '../../kernel/clock.ts';
import { generateBytes, SeededRandom } from '../../kernel/random.ts';
import type { ObjectStore } from '../api/object-store.ts';
import type { BackupContext } from '../context.ts';
import { type CreateOptions, type CreateResult, createBackup } from '../create/create-backup.ts';
import { type BackupKey, parseBackupKey } from '../format/backup-key.ts';
import { type PruneOptions, type PruneResult, pruneBackups } from '../prune-backups.ts';
import { type RestoreOptions, restoreBackup } from '../restore/restore-backup.ts';
import { verifyBackup } from '../verify-backup.ts';
import { MemoryCluster } from './memory-cluster.ts';
import { MemoryStore } from './memory-store.ts';
import { WITHOUT_KEYSPACES } from './without-keyspaces.ts';

export const HOUR_MS = 3_600_000;
export const KEY = parseBackupKey(utf8('11'.repeat(32)));
export const OTHER_KEY = parseBackupKey(utf8('22'.repeat(32)));

export interface StoreCall {
  readonly method: 'put' | 'get' | 'list' | 'delete';
  readonly name: string;
}

/** Runs the test on simulated time, and checks that it leaves no timer behind. */
export async function inWorld(
  test: (world: BackupWorld) => Promise<void>,
  options: { readonly seed?: number; readonly key?: BackupKey | undefined } = {},
): Promise<void> {
  const scheduler = new Scheduler();
  const clock = new SimulatedClock({ scheduler });
  clock.setWall(Date.UTC(2027, 0, 1) - clock.wallNow());
  let isDone = false;
  const done = test(new BackupWorld(clock, options)).finally(() => {
    isDone = true;
  });
  const running = scheduler.run({ untilMs: 1000 * HOUR_MS, until: () => isDone });
  await Promise.all([done, running.then((isReached) => assert.ok(isReached, 'The test hangs'))]);
  const events = scheduler.eventsRun();
  await scheduler.run({ untilMs: scheduler.now() + HOUR_MS });
  assert.equal(scheduler.eventsRun(), events, 'A timer outlived its procedure');
}

export function keyAt(index: number): Uint8Array {
  return utf8(`key/${String(index).padStart(5, '0')}`);
}

export class BackupWorld {
  readonly clock: SimulatedClock;
  readonly random: SeededRandom;
  readonly key: BackupKey | undefined;
  readonly store: MemoryStore;
  /** The cluster starts with 300 keys in three shards, which make about 20 chunks. */
  readonly cluster: MemoryCluster;
  readonly notices: string[] = [];

  constructor(clock: SimulatedClock, options: { seed?: number; key?: BackupKey | undefined }) {
    this.clock = clock;
    this.random = new SeededRandom(options.seed ?? 1);
    this.key = options.key;
    this.store = new MemoryStore(clock);
    this.cluster = new MemoryCluster(clock);
    this.rewrite({ from: 0, to: 300 });
    for (const index of [100, 200]) this.cluster.splitAt(keyAt(index));
  }

  get context(): BackupContext {
    const { store, clock, random, key } = this;
    const onProgress: BackupContext['onProgress'] = (event) => {
      if (event.type === 'notice') this.notices.push(event.message);
    };
    return { store, clock, random, key, onProgress };
  }

  rewrite({ from, to }: { readonly from: number; readonly to: number }): void {
    for (let index = from; index < to; index += 1) {
      this.cluster.write(keyAt(index), generateBytes(this.random, 50));
    }
  }

  create(options: Partial<CreateOptions> = {}): Promise<CreateResult> {
    const { snapshots } = this.cluster;
    return createBackup({
      ...WITHOUT_KEYSPACES,
      ...this.context,
      snapshots,
      chunkBytes: 1024,
      ...options,
    });
  }

  verify(name?: string): Promise<unknown> {
    return verifyBackup({ ...this.context, name });
  }

  prune(options: Partial<PruneOptions> = {}): Promise<PruneResult> {
    return pruneBackups({ ...this.context, keep: 1, ...options });
  }

  newCluster(): MemoryCluster {
    return new MemoryCluster(this.clock);
  }

  restoreInto({ restore }: MemoryCluster, options: Partial<RestoreOptions> = {}) {
    return restoreBackup({ ...WITHOUT_KEYSPACES, ...this.context, restore, ...options });
  }

  /** Restores into a new cluster, and returns its entries. */
  async restored(name?: string) {
    const target = this.newCluster();
    await this.restoreInto(target, { name });
    return target.entries();
  }

  wait(delayMs: number): Promise<void> {
    return sleep(this.clock, delayMs);
  }

  names(prefix: string): string[] {
    return [...this.store.objects.keys()].filter((name) => name.startsWith(prefix)).sort();
  }

  /** The stored object itself, to corrupt or age it. */
  object(name: string | undefined): { bytes: Uint8Array; modifiedAt: number } {
    return must(this.store.objects.get(name ?? ''), `No object ${name}`);
  }

  flipBit(name: string | undefined): void {
    const { bytes } = this.object(name);
    const at = this.random.below(bytes.length);
    bytes[at] = (bytes[at] ?? 0) ^ (1 << this.random.below(8));
  }

  /** Edits the newest manifest and corrects its hash, as someone with access to the storage can. */
  forgeManifest(edit: (text: string) => string): void {
    const object = this.object(this.names('backups/').at(-1));
    const original = view(object.bytes).toString('utf8').replace(/^.*\n/, '');
    const text = edit(original);
    assert.notEqual(text, original);
    object.bytes = utf8(`{"id":"${createHash('sha256').update(text).digest('hex')}",\n${text}`);
  }

  /** The same location, with a hook that can delay or fail each call. */
  storeWith(before: (call: StoreCall) => void | Promise<void>): ObjectStore {
    const { store } = this;
    return {
      location: store.location,
      async put(name, bytes, signal) {
        await before({ method: 'put', name });
        return store.put(name, bytes, signal);
      },
      async get(name, bytesMax, signal) {
        await before({ method: 'get', name });
        return store.get(name, bytesMax, signal);
      },
      async *list(name, signal, startAfter) {
        await before({ method: 'list', name });
        yield* store.list(name, signal, startAfter);
      },
      async folders(name, signal) {
        await before({ method: 'list', name });
        return store.folders(name, signal);
      },
      async delete(name, signal, beforeAttempt) {
        await before({ method: 'delete', name });
        return store.delete(name, signal, beforeAttempt);
      },
      async deleteMany(names, signal, beforeAttempt) {
        await Promise.all(names.map(async (name) => before({ method: 'delete', name })));
        return store.deleteMany(names, signal, beforeAttempt);
      },
      close() {},
    };
  }
}
