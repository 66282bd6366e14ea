// The usage of one keyspace on this node, as metrics and as a report of the last seconds.

import {
  KEYSPACE_LIMITS,
  type KeyspaceLimit,
} from '../../../../lib/api/keyspace/keyspace-fullness.ts';
import type { Metrics, Series } from '../../../../lib/kernel/observer.ts';
import type { KeyspaceReport } from '../../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { Shares } from '../state/content.ts';

export interface Fullness {
  readonly shares: Shares;
  readonly limits: KeyspaceLimit[];
}

const REQUESTS = 'matrixkv_keyspace_requests_total';
const THREAD_SECONDS = 'matrixkv_keyspace_thread_seconds_total';
const MEMORY_BYTES = 'matrixkv_keyspace_memory_bytes';
const WATCHES = 'matrixkv_keyspace_watches';
const FULL = 'matrixkv_keyspace_full';
const FILL_RATIO = 'matrixkv_keyspace_fill_ratio';

export class Account {
  readonly requests: Counter;
  readonly threadSeconds: Counter;
  memoryBytes = 0;
  watches = 0;
  /** Undefined unless this node leads the keyspace. */
  fullness: Fullness | undefined;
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

  /** `windowMs` is the time since the previous period began. */
  report(windowMs: number): KeyspaceReport {
    return {
      name: this.#labels.keyspace,
      windowMs,
      requests: this.requests.recent,
      threadMicros: Math.round(this.threadSeconds.recent * 1e6),
      memoryBytes: this.memoryBytes,
      watches: this.watches,
      full: this.fullness?.limits ?? [],
    };
  }

  publishGauges(): void {
    this.#metrics.gauge(MEMORY_BYTES, this.memoryBytes, this.#labels);
    this.#metrics.gauge(WATCHES, this.watches, this.#labels);
    if (this.fullness === undefined) this.#forgetFullness();
    else this.#publishFullness(this.fullness);
  }

  forgetSeries(): void {
    for (const name of [REQUESTS, THREAD_SECONDS, MEMORY_BYTES, WATCHES])
      this.#metrics.forget(name, this.#labels);
    this.#forgetFullness();
  }

  #publishFullness({ shares, limits }: Fullness): void {
    for (const limit of KEYSPACE_LIMITS)
      this.#metrics.gauge(FULL, Number(limits.includes(limit)), { ...this.#labels, limit });
    for (const [limit, share] of Object.entries(shares))
      this.#metrics.gauge(FILL_RATIO, share, { ...this.#labels, limit });
  }

  #forgetFullness(): void {
    for (const name of [FULL, FILL_RATIO])
      for (const limit of KEYSPACE_LIMITS) this.#metrics.forget(name, { ...this.#labels, limit });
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
