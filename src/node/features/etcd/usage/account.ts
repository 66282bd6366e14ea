// The usage of one keyspace on this node, as metrics and as a report of the last seconds.

import type { Metrics, Series } from '../../../../lib/kernel/observer.ts';
import type { KeyspaceReport } from '../../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';

const REQUESTS = 'matrixkv_keyspace_requests_total';
const THREAD_SECONDS = 'matrixkv_keyspace_thread_seconds_total';
const MEMORY_BYTES = 'matrixkv_keyspace_memory_bytes';
const WATCHES = 'matrixkv_keyspace_watches';

export class Account {
  readonly requests: Counter;
  readonly threadSeconds: Counter;
  memoryBytes = 0;
  watches = 0;
  /** The periods that have ended since the keyspace was last known to exist. */
  silentPeriods = 0;
  readonly #labels: { readonly keyspace: string };
  readonly #metrics: Metrics;

  constructor(keyspace: string, metrics: Metrics) {
    this.#labels = { keyspace };
    this.#metrics = metrics;
    this.requests = new Counter(metrics.series(REQUESTS, this.#labels));
    this.threadSeconds = new Counter(metrics.series(THREAD_SECONDS, this.#labels));
  }

  endPeriod(): void {
    this.requests.endPeriod();
    this.threadSeconds.endPeriod();
    this.silentPeriods += 1;
  }

  /** `windowMs` has passed since the previous period began. */
  report(windowMs: number): KeyspaceReport {
    return {
      name: this.#labels.keyspace,
      windowMs,
      requests: this.requests.recent,
      threadMicros: Math.round(this.threadSeconds.recent * 1e6),
      memoryBytes: this.memoryBytes,
      watches: this.watches,
    };
  }

  publishGauges(): void {
    this.#metrics.gauge(MEMORY_BYTES, this.memoryBytes, this.#labels);
    this.#metrics.gauge(WATCHES, this.watches, this.#labels);
  }

  forgetSeries(): void {
    for (const name of [REQUESTS, THREAD_SECONDS, MEMORY_BYTES, WATCHES])
      this.#metrics.forget(name, this.#labels);
  }
}

/** A metric that also knows how much it has grown in the previous period and the current one. */
class Counter {
  readonly #series: Series;
  #previous = 0;
  #current = 0;

  constructor(series: Series) {
    this.#series = series;
  }

  get recent(): number {
    return this.#previous + this.#current;
  }

  add(amount: number): void {
    this.#current += amount;
    this.#series.record(amount);
  }

  endPeriod(): void {
    this.#previous = this.#current;
    this.#current = 0;
  }
}
