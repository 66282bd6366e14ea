// Keys that wait to be worked on, of the form `namespace/name`. An event only puts a key in; what
// is to be done is found out by looking at the world when its turn comes.
//
// - A key is worked on by one run at a time, and other keys run beside it up to a limit.
// - A key that waits is not added twice. One that is added while it runs has a run of its own
//   afterwards, as the present one may have looked already.
// - A run that failed is repeated by itself, more and more seldom. Whoever adds the key sooner gets
//   a run sooner: a corrected specification must not wait for minutes.
//
// There are never more keys than objects, so the queue has no bound of its own.

import { AssertionError } from '../../kernel/assert.ts';
import type { Clock, Timer } from '../../kernel/clock.ts';
import type { Observer } from '../../kernel/observer.ts';
import type { Random } from '../../kernel/random.ts';
import { nextBackoffMs } from '../../retry/backoff.ts';
import { KubeError } from '../kube/kube-client.ts';

export interface WorkQueueOptions {
  readonly work: (key: string) => Promise<void>;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly parallelMax?: number;
}

const FAILED = 'A look at a cluster failed, and is repeated';
const PARALLEL_MAX = 4;
const PAUSE_FIRST_MS = 1_000;
const PAUSE_MS_MAX = 300_000;

export class WorkQueue {
  readonly #options: WorkQueueOptions;
  readonly #waiting = new Set<string>();
  readonly #running = new Map<string, Promise<void>>();
  readonly #later = new Map<string, { readonly at: number; readonly timer: Timer }>();
  /** How often in a row the runs of a key failed. */
  readonly #failures = new Map<string, number>();
  #willBegin = false;
  #isClosed = false;

  constructor(options: WorkQueueOptions) {
    this.#options = options;
  }

  add(key: string): void {
    if (this.#isClosed) return;
    this.#waiting.add(key);
    if (this.#willBegin) return;
    // Not within the event that told of the change: the others that came with it are to be seen as
    // well.
    this.#willBegin = true;
    this.#options.clock.soon(() => {
      this.#willBegin = false;
      this.#beginRuns();
    });
  }

  /**
   * Of several such wishes for one key the earliest counts, and is fulfilled whatever happens
   * before it.
   */
  addAfter(key: string, delayMs: number): void {
    if (this.#isClosed) return;
    const { clock } = this.#options;
    const at = clock.now() + delayMs;
    const sooner = this.#later.get(key);
    if (sooner !== undefined && sooner.at <= at) return;
    sooner?.timer.cancel();
    const timer = clock.after(delayMs, () => {
      this.#later.delete(key);
      this.add(key);
    });
    this.#later.set(key, { at, timer });
  }

  /** Nothing begins any more. Resolves when what was running has ended. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const { timer } of this.#later.values()) timer.cancel();
    this.#later.clear();
    this.#waiting.clear();
    await Promise.all(this.#running.values());
  }

  #beginRuns(): void {
    const { parallelMax = PARALLEL_MAX, observer } = this.#options;
    for (const key of this.#waiting) {
      if (this.#running.size >= parallelMax) break;
      if (this.#running.has(key)) continue;
      this.#waiting.delete(key);
      this.#running.set(key, this.#run(key));
    }
    observer.metrics.gauge('matrixkv_operator_queue_depth', this.#waiting.size);
  }

  async #run(key: string): Promise<void> {
    const { work, clock, observer } = this.#options;
    const beganAt = clock.now();
    let result = 'done';
    try {
      await work(key);
      this.#failures.delete(key);
    } catch (error) {
      // A broken invariant ends the process, here as everywhere.
      if (error instanceof AssertionError) throw error;
      result = 'failed';
      this.#repeatLater(key, error);
    }
    observer.metrics.count('matrixkv_operator_reconciles_total', 1, { result });
    observer.metrics.observe('matrixkv_operator_reconcile_seconds', (clock.now() - beganAt) / 1000);
    this.#running.delete(key);
    this.#beginRuns();
  }

  #repeatLater(key: string, error: unknown): void {
    const { random, observer } = this.#options;
    const round = this.#failures.get(key) ?? 0;
    this.#failures.set(key, round + 1);
    const backoff = { firstMs: PAUSE_FIRST_MS, maxMs: PAUSE_MS_MAX, round };
    const wantedMs = error instanceof KubeError ? (error.retryAfterMs ?? 0) : 0;
    const pauseMs = Math.max(nextBackoffMs(random, backoff), wantedMs);
    const text = error instanceof Error ? error.message : String(error);
    // What the API server refuses is daily business.
    if (error instanceof KubeError) observer.log.warn({ key, pauseMs, error: text }, FAILED);
    else observer.log.error({ key, pauseMs, err: error }, FAILED);
    this.addAfter(key, pauseMs);
  }
}
