// A work queue of `namespace/name` keys. A watch event only enqueues a key, and the reconcile
// determines what to do from the current state.
//
// - At most one run processes a key at a time. Different keys run concurrently, up to a limit.
// - Waiting keys are deduplicated. A key that is added while it runs gets another run afterwards,
//   because the current run may have read its state already.
// - A failed run is retried with exponential backoff. Adding the key bypasses the backoff, so that
//   a corrected spec does not wait for minutes.
//
// The queue needs no size limit, because there are never more keys than objects.

import { AssertionError } from '../../lib/kernel/assert.ts';
import type { Timer } from '../../lib/kernel/clock.ts';
import { nextBackoffMs } from '../../lib/retry/backoff.ts';
import { KubeError } from '../kube/kube-client.ts';
import type { ProcessPorts } from '../kube/process-ports.ts';

export interface WorkQueueOptions extends ProcessPorts {
  readonly work: (key: string) => Promise<void>;
  readonly parallelMax?: number;
}

const FAILED = 'Reconcile failed; retrying with backoff';
const PARALLEL_MAX = 4;
const BACKOFF_FIRST_MS = 1_000;
const BACKOFF_MS_MAX = 300_000;

export class WorkQueue {
  readonly #options: WorkQueueOptions;
  /** The time at which each key was added. */
  readonly #waiting = new Map<string, number>();
  /** Oldest first. */
  readonly #running = new Map<string, { readonly beganAt: number; readonly run: Promise<void> }>();
  readonly #later = new Map<string, { readonly at: number; readonly timer: Timer }>();
  /** The number of consecutive failures per key. */
  readonly #failures = new Map<string, number>();
  #willBegin = false;
  #isClosed = false;

  constructor(options: WorkQueueOptions) {
    this.#options = options;
  }

  add(key: string): void {
    if (this.#isClosed) return;
    if (!this.#waiting.has(key)) this.#waiting.set(key, this.#options.clock.now());
    if (this.#willBegin) return;
    // Defer the run, so that it sees the other changes that arrived with this one.
    this.#willBegin = true;
    this.#options.clock.soon(() => {
      this.#willBegin = false;
      this.#beginRuns();
    });
  }

  /**
   * Adds the key after a delay. If several delays are pending for a key, the earliest applies. Runs
   * in the meantime do not cancel it.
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

  /** Starts no more runs, and resolves when the current ones have finished. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const { timer } of this.#later.values()) timer.cancel();
    this.#later.clear();
    this.#waiting.clear();
    await Promise.all([...this.#running.values()].map(({ run }) => run));
  }

  /** Called before a scrape, because a stuck run causes no event that could update the gauges. */
  publishGauges(): void {
    const { clock, observer } = this.#options;
    const { metrics } = observer;
    const [oldest] = this.#running.values();
    const seconds = oldest === undefined ? 0 : (clock.now() - oldest.beganAt) / 1000;
    metrics.gauge('matrixkv_operator_queue_depth', this.#waiting.size);
    metrics.gauge('matrixkv_operator_reconciles_in_flight', this.#running.size);
    metrics.gauge('matrixkv_operator_longest_running_reconcile_seconds', seconds);
    metrics.gauge('matrixkv_operator_failing_clusters', this.#failures.size);
  }

  #beginRuns(): void {
    const { parallelMax = PARALLEL_MAX, clock, observer } = this.#options;
    for (const [key, addedAt] of this.#waiting) {
      if (this.#running.size >= parallelMax) break;
      if (this.#running.has(key)) continue;
      this.#waiting.delete(key);
      const beganAt = clock.now();
      observer.metrics.observe('matrixkv_operator_queue_wait_seconds', (beganAt - addedAt) / 1000);
      this.#running.set(key, { beganAt, run: this.#run(key, beganAt) });
    }
  }

  async #run(key: string, beganAt: number): Promise<void> {
    const { work, clock, observer } = this.#options;
    let result = 'done';
    try {
      await work(key);
      this.#failures.delete(key);
    } catch (error) {
      // A failed assertion must crash the process.
      if (error instanceof AssertionError) throw error;
      result = 'failed';
      this.#retryLater(key, error);
    }
    observer.metrics.count('matrixkv_operator_reconciles_total', 1, { result });
    observer.metrics.observe('matrixkv_operator_reconcile_seconds', (clock.now() - beganAt) / 1000);
    this.#running.delete(key);
    this.#beginRuns();
  }

  #retryLater(key: string, error: unknown): void {
    const { random, observer } = this.#options;
    const round = this.#failures.get(key) ?? 0;
    this.#failures.set(key, round + 1);
    const backoff = { firstMs: BACKOFF_FIRST_MS, maxMs: BACKOFF_MS_MAX, round };
    const wantedMs = error instanceof KubeError ? (error.retryAfterMs ?? 0) : 0;
    const pauseMs = Math.max(nextBackoffMs(random, backoff), wantedMs);
    // API server errors are routine, so they are only warnings.
    if (error instanceof KubeError)
      observer.log.warn({ key, pauseMs, error: error.message }, FAILED);
    else observer.log.error({ key, pauseMs, err: error }, FAILED);
    this.addAfter(key, pauseMs);
  }
}
