// Bounds the time for which deleted and overwritten values stay in a node's files (ADR 0084). Every
// layer frees space only under pressure, so an idle node would keep them forever.

import { type Clock, sleep, type Timer } from '../../../../lib/kernel/clock.ts';
import type { SpaceAccount } from '../../../../lib/kernel/cluster/disk-level.ts';
import type { LogIndex, ShardId } from '../../../../lib/kernel/ids.ts';
import type { Engine } from '../../storage/engine.ts';
import type { StoreContext } from '../store-context.ts';
import type { TurnLoop } from '../turn-loop.ts';

export interface ScrubberOptions extends Pick<StoreContext, 'host' | 'failed'> {
  readonly clock: Clock;
  readonly intervalMs: number;
  readonly engine: Pick<Engine, 'scrub'>;
  readonly loop: Pick<TurnLoop, 'enqueue'>;
  readonly space: Pick<SpaceAccount, 'check'>;
}

/** The time of the last pass is not stored, so the first one must come before the next restart. */
const FIRST_PASS_MS = 3_600_000;
/** By default 15 minutes, in which a busy log passes the mark by itself. */
const WAITS_PER_INTERVAL = 96;
/** A step is followed by a pause that is this many times as long. */
const PAUSE_FACTOR = 9;
const SPACE_CHECK_MS = 60_000;

export class Scrubber {
  readonly #options: ScrubberOptions;
  readonly #stop = new AbortController();
  /** What each replica had applied when the previous pass began. */
  #lastMarks: ReadonlyMap<ShardId, LogIndex> = new Map();

  constructor(options: ScrubberOptions) {
    this.#options = options;
  }

  start(): Timer {
    this.#run().catch((error: unknown) => {
      // A stopped store closes its engine, which rejects the rest of a step.
      if (!this.#stop.signal.aborted) this.#options.failed(error);
    });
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
    const { host, intervalMs } = this.#options;
    const waitMs = intervalMs / WAITS_PER_INTERVAL;
    const marks = new Map(Array.from(host.all(), (one) => [one.shardId, one.status().applied]));
    if (!(await this.#wait(waitMs))) return;
    this.#truncateLogs(marks);
    // Entries that are truncated by then need not move from the WAL to LevelDB.
    if (await this.#wait(waitMs)) await this.#scrubFiles();
  }

  #truncateLogs(marks: ReadonlyMap<ShardId, LogIndex>): void {
    const { host, loop } = this.#options;
    for (const [shardId, mark] of marks) {
      const replica = host.get(shardId);
      if (replica === undefined) continue;
      // A follower has until the next pass, or a short outage would cost a snapshot of every shard.
      const matches = Array.from(replica.status().progress?.values() ?? [], ({ match }) => match);
      const index = Math.max(Math.min(mark, ...matches), this.#lastMarks.get(shardId) ?? 0);
      // Enqueue directly in the loop, so that the group keeps hibernating.
      if (replica.compactLogTo(index)) loop.enqueue(replica);
    }
    this.#lastMarks = marks;
  }

  async #scrubFiles(): Promise<void> {
    const { clock, engine } = this.#options;
    if (!(await this.#waitForSpace())) return;
    let startedAt = clock.now();
    for await (const _ of engine.scrub?.() ?? []) {
      await this.#wait(PAUSE_FACTOR * (clock.now() - startedAt));
      if (!(await this.#waitForSpace())) return;
      startedAt = clock.now();
    }
  }

  /** A step needs space for a copy, and may free almost none. */
  async #waitForSpace(): Promise<boolean> {
    const { signal } = this.#stop;
    while (!signal.aborted && this.#options.space.check('reclaim') === 'used')
      await this.#wait(SPACE_CHECK_MS);
    return !signal.aborted;
  }

  /** Returns false once the store has stopped. */
  async #wait(ms: number): Promise<boolean> {
    const { signal } = this.#stop;
    // In steps, because a timer cannot wait for weeks.
    for (let leftMs = ms; leftMs > 0; leftMs -= FIRST_PASS_MS)
      await sleep(this.#options.clock, Math.min(leftMs, FIRST_PASS_MS), signal);
    return !signal.aborted;
  }
}
