// Bounds the time for which deleted and overwritten values stay in a node's files (ADR 0084). Every
// layer frees space only under pressure, so an idle node would keep them forever.

import { compareBytes } from '../../../../lib/kernel/bytes.ts';
import { type Clock, sleep, type Timer } from '../../../../lib/kernel/clock.ts';
import type { Engine } from '../../storage/engine.ts';
import { dataRange } from '../../storage/keys.ts';
import type { StoreContext } from '../store-context.ts';
import type { TurnLoop } from '../turn-loop.ts';
import type { SpaceReclaimer } from './space-reclaimer.ts';

export interface ScrubberOptions extends Pick<StoreContext, 'host' | 'kindOf' | 'failed'> {
  readonly clock: Clock;
  readonly intervalMs: number;
  readonly engine: Pick<Engine, 'scrub'>;
  readonly loop: Pick<TurnLoop, 'enqueue'>;
  readonly reclaimer: Pick<SpaceReclaimer, 'compactAll'>;
}

/** The time of the last pass is not stored, so the first one must come before the next restart. */
const FIRST_PASS_MS = 3_600_000;
/** By default 15 minutes, after which a follower that still lacks an entry has been replaced. */
const WAITS_PER_INTERVAL = 96;
/** LevelDB is compacted in ranges of about this much data, because none can be interrupted. */
const RANGE_BYTES = 64 * 1024 * 1024;

export class Scrubber {
  readonly #options: ScrubberOptions;
  readonly #stop = new AbortController();

  constructor(options: ScrubberOptions) {
    this.#options = options;
  }

  start(): Timer {
    this.#run().catch(this.#options.failed);
    return { cancel: () => this.#stop.abort() };
  }

  async #run(): Promise<void> {
    const { clock, intervalMs } = this.#options;
    let dueAt = clock.now() + Math.min(intervalMs, FIRST_PASS_MS);
    while (await this.#wait(dueAt - clock.now())) {
      dueAt = clock.now() + intervalMs;
      await this.#pass();
    }
  }

  async #pass(): Promise<void> {
    const { host, loop, engine, reclaimer, intervalMs } = this.#options;
    const waitMs = intervalMs / WAITS_PER_INTERVAL;
    const marks = Array.from(host.all(), (one) => [one.shardId, one.status().applied] as const);
    if (!(await this.#wait(waitMs))) return;
    for (const [shardId, index] of marks) {
      const replica = host.get(shardId);
      // Enqueue directly in the loop, so that the group keeps hibernating.
      if (replica?.compactLogTo(index)) loop.enqueue(replica);
    }
    // Entries that are truncated by then need not move from the WAL to LevelDB.
    if (!(await this.#wait(waitMs))) return;
    await engine.scrub?.();
    reclaimer.compactAll(this.#boundaries());
  }

  /** Returns false once the store has stopped. */
  async #wait(ms: number): Promise<boolean> {
    const { signal } = this.#stop;
    // In steps, because a timer cannot wait for weeks.
    for (let leftMs = ms; leftMs > 0; leftMs -= FIRST_PASS_MS)
      await sleep(this.#options.clock, Math.min(leftMs, FIRST_PASS_MS), signal);
    return !signal.aborted;
  }

  #boundaries(): Uint8Array[] {
    const { host, kindOf } = this.#options;
    const shards = host.ordered().map(({ meta, sizeBytes }) => {
      const { start } = kindOf(meta).valueRange?.(meta) ?? dataRange(meta);
      return { start, sizeBytes };
    });
    const boundaries: Uint8Array[] = [];
    let bytes = 0;
    for (const { start, sizeBytes } of shards.sort((a, b) => compareBytes(a.start, b.start))) {
      if (bytes >= RANGE_BYTES) boundaries.push(start);
      bytes = (bytes >= RANGE_BYTES ? 0 : bytes) + sizeBytes;
    }
    return boundaries;
  }
}
