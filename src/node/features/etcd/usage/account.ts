// The usage of one keyspace on this node, as metrics and as a report of the last seconds.

import {
  KEYSPACE_LIMITS,
  type KeyspaceLimit,
} from '../../../../lib/api/keyspace/keyspace-fullness.ts';
import type { Metrics, Series } from '../../../../lib/kernel/observer.ts';
import type { KeyspaceReport } from '../../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { Shares } from '../state/content.ts';

/** What only the leader exports, so that a keyspace does not count once for each replica. */
export interface LeaderView {
  readonly sizeBytes: number;
  readonly quotaBytes: number;
  readonly keys: number;
  readonly isReadOnly: boolean;
  readonly shares: Shares;
  readonly limits: KeyspaceLimit[];
}

const REQUESTS = 'matrixkv_keyspace_requests_total';
const THREAD_SECONDS = 'matrixkv_keyspace_thread_seconds_total';
const MEMORY_BYTES = 'matrixkv_keyspace_memory_bytes';
const WATCHES = 'matrixkv_keyspace_watches';
const FULL = 'matrixkv_keyspace_full';
const FILL_RATIO = 'matrixkv_keyspace_fill_ratio';
const SIZE_BYTES = 'matrixkv_keyspace_size_bytes';
const QUOTA_BYTES = 'matrixkv_keyspace_quota_bytes';
const KEYS = 'matrixkv_keyspace_keys';
const READ_ONLY = 'matrixkv_keyspace_read_only';
const RECEIVED_BYTES = 'matrixkv_keyspace_received_bytes_total';
const SENT_BYTES = 'matrixkv_keyspace_sent_bytes_total';

export class Account {
  readonly requests: Counter;
  readonly threadSeconds: Counter;
  memoryBytes = 0;
  watches = 0;
  /** The traffic that is not published yet. */
  receivedBytes = 0;
  sentBytes = 0;
  /**
   * The periods for which the published traffic stays at 0. Without a replica, the first call
   * opens the account, and `increase()` would miss that call unless Prometheus has scraped the 0.
   */
  heldPeriods: number;
  /** Undefined unless this node leads the keyspace. */
  led: LeaderView | undefined;
  /** The periods that have ended since the keyspace was last known to exist. */
  silentPeriods = 0;
  readonly #labels: { readonly keyspace: string };
  readonly #metrics: Metrics;

  constructor(keyspace: string, metrics: Metrics, heldPeriods: number) {
    this.heldPeriods = heldPeriods;
    this.#labels = { keyspace };
    this.#metrics = metrics;
    this.requests = new Counter(metrics.series(REQUESTS, this.#labels));
    this.threadSeconds = new Counter(metrics.series(THREAD_SECONDS, this.#labels));
  }

  endPeriod(): void {
    this.requests.endPeriod();
    this.threadSeconds.endPeriod();
    this.silentPeriods += 1;
    if (this.heldPeriods > 0) this.heldPeriods -= 1;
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
      full: this.led?.limits ?? [],
    };
  }

  publishGauges(): void {
    this.#metrics.gauge(MEMORY_BYTES, this.memoryBytes, this.#labels);
    this.#metrics.gauge(WATCHES, this.watches, this.#labels);
    this.#publishTraffic();
    if (this.led === undefined) this.#forgetLeaderView();
    else this.#publishLeaderView(this.led);
  }

  forgetSeries(): void {
    for (const name of [
      REQUESTS,
      THREAD_SECONDS,
      MEMORY_BYTES,
      WATCHES,
      RECEIVED_BYTES,
      SENT_BYTES,
    ])
      this.#metrics.forget(name, this.#labels);
    this.#forgetLeaderView();
  }

  #publishTraffic(): void {
    const isHeld = this.heldPeriods > 0;
    this.#metrics.count(RECEIVED_BYTES, isHeld ? 0 : this.receivedBytes, this.#labels);
    this.#metrics.count(SENT_BYTES, isHeld ? 0 : this.sentBytes, this.#labels);
    if (isHeld) return;
    this.receivedBytes = 0;
    this.sentBytes = 0;
  }

  #publishLeaderView({
    sizeBytes,
    quotaBytes,
    keys,
    isReadOnly,
    shares,
    limits,
  }: LeaderView): void {
    this.#metrics.gauge(SIZE_BYTES, sizeBytes, this.#labels);
    this.#metrics.gauge(QUOTA_BYTES, quotaBytes, this.#labels);
    this.#metrics.gauge(KEYS, keys, this.#labels);
    this.#metrics.gauge(READ_ONLY, Number(isReadOnly), this.#labels);
    for (const limit of KEYSPACE_LIMITS)
      this.#metrics.gauge(FULL, Number(limits.includes(limit)), { ...this.#labels, limit });
    for (const [limit, share] of Object.entries(shares))
      this.#metrics.gauge(FILL_RATIO, share, { ...this.#labels, limit });
  }

  #forgetLeaderView(): void {
    for (const name of [SIZE_BYTES, QUOTA_BYTES, KEYS, READ_ONLY])
      this.#metrics.forget(name, this.#labels);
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
