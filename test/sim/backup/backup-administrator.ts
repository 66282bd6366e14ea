// A simulated administrator who creates one backup after another in the same location, so that each
// builds on the chunks of the one before. The last one starts after the faults, and must succeed.

import type { Entry } from '../../../src/lib/backup/api/entries.ts';
import type { ClusterSnapshotService } from '../../../src/lib/backup/api/snapshot-service.ts';
import { createBackup } from '../../../src/lib/backup/create/create-backup.ts';
import { readBackupRange } from '../../../src/lib/backup/read-backup-range.ts';
import { MemoryStore } from '../../../src/lib/backup/testing/memory-store.ts';
import { WITHOUT_KEYSPACES } from '../../../src/lib/backup/testing/without-keyspaces.ts';
import { verifyBackup } from '../../../src/lib/backup/verify-backup.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { EMPTY } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between, chance, fork, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { checkCountersIn, isOfCounters } from '../counters/counter-clients.ts';
import type { Actor, ActorContext } from '../simulation.ts';
import { checkAtomicRead, type Span } from './atomic-read.ts';
import { CommandProcess } from './command-process.ts';
import { StoredVersions } from './stored-versions.ts';

export interface FinishedBackup {
  readonly name: string;
  readonly entries: readonly Entry[];
  /** The duration of the call that took its snapshot. */
  readonly span: Span;
}

/** A snapshot that begins before the stores have registered only waits for its timeout. */
const START_MS = 2_000;
const GAP_MS_MAX = 100;
/** Safety must not depend on the write pause, so half of the attempts have one that expires. */
const SHORT_PAUSE_MS_MAX = 100;
/** A few entries per chunk. */
const CHUNK_BYTES = 64;
const BACKUPS_PER_KILL = 6;
const KILL_CALLS_MAX = 6;

export class BackupAdministrator implements Actor {
  readonly store: MemoryStore;
  readonly backups: FinishedBackup[] = [];
  readonly #context: ActorContext;
  readonly #versions: StoredVersions;
  #isLeaving = false;
  #isDone = false;

  constructor(context: ActorContext) {
    this.#context = context;
    this.store = new MemoryStore(context.clock);
    this.#versions = new StoredVersions(context.world);
  }

  start(): void {
    this.#run().catch((error: unknown) => this.#context.scheduler.fail(error));
  }

  leave(): void {
    this.#isLeaving = true;
  }

  isDone(): boolean {
    return this.#isDone;
  }

  check(): void {
    for (const { name, entries, span } of this.backups) {
      checkCountersIn(`Backup ${name}`, entries);
      const items = this.#versions.itemsOf(entries.filter((entry) => !isOfCounters(entry)));
      checkAtomicRead(this.#context.history.operations(), { name: `Backup ${name}`, items, span });
    }
  }

  async #run(): Promise<void> {
    const { clock, random } = this.#context;
    await sleep(clock, START_MS);
    while (!this.#isDone) {
      await sleep(clock, between(random, 1, GAP_MS_MAX));
      const isLast = this.#isLeaving;
      this.#isDone = (await this.#backUp()) && isLast;
    }
  }

  /** Returns whether the backup succeeded. */
  async #backUp(): Promise<boolean> {
    const { random, scheduler, world } = this.#context;
    const isKilled = chance(random, 1, BACKUPS_PER_KILL);
    const process = new CommandProcess({
      ...this.#context,
      isFaulty: () => !this.#isLeaving,
      killAtCall: isKilled ? between(random, 1, KILL_CALLS_MAX) : undefined,
    });
    const spans: Span[] = [];
    const command = createBackup({
      ...WITHOUT_KEYSPACES,
      store: this.store,
      clock: process.clock,
      random: fork(random),
      snapshots: this.#timed(process.snapshots, spans),
      chunkBytes: CHUNK_BYTES,
      // The clocks of the nodes are skewed.
      skipClockCheck: true,
      onProgress: (event) => {
        if (event.type === 'notice') scheduler.record(`backup: ${event.message}`);
      },
    });
    const exit = await process.run(command);
    world.count(`backup ${exit.type}`);
    scheduler.record(`backup ${exit.type} ${exit.type === 'failed' ? exit.error.text : ''}`);
    if (exit.type !== 'succeeded') return false;
    const { backup, skippedShards } = exit.result;
    if (!this.#isLeaving) world.count('backup during the faults');
    if (backup.shards > 1) world.count('backup of several shards');
    if (skippedShards > 0) world.count('backup that skipped a shard');
    const span = must(spans.at(-1), 'A backup has a snapshot');
    this.backups.push({ name: backup.name, entries: await this.#read(backup.name), span });
    return true;
  }

  /** Varies the pause, and adds the duration of each successful `create` to `spans`. */
  #timed(snapshots: ClusterSnapshotService, spans: Span[]): ClusterSnapshotService {
    const { history, random } = this.#context;
    return {
      ...snapshots,
      create: async (request, options) => {
        const isShort = !this.#isLeaving && chance(random, 1, 2);
        const pauseMaxMs = isShort ? between(random, 1, SHORT_PAUSE_MS_MAX) : request.pauseMaxMs;
        const first = history.mark().position;
        const snapshot = await snapshots.create({ ...request, pauseMaxMs }, options);
        spans.push({ first, last: history.mark().position - 1 });
        return snapshot;
      },
    };
  }

  async #read(name: string): Promise<readonly Entry[]> {
    const { clock } = this.#context;
    const context = { store: this.store, clock, random: new SeededRandom(1), name };
    await verifyBackup(context);
    const { entries } = await readBackupRange({ ...context, range: { start: EMPTY, end: EMPTY } });
    const all: Entry[] = [];
    for await (const entry of entries) all.push(entry);
    return all;
  }
}
