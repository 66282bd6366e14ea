// Counts and logs failed TLS handshakes and rejected certificates. The other end retries, so each
// reason is logged once a minute per host.

import type { Clock } from '../../../lib/kernel/clock.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';

export const TLS_FAILURE_REASONS = [
  'plaintext',
  'protocol',
  'timeout',
  'overloaded',
  'certificate',
  'identity',
] as const;

export interface TlsFailure {
  readonly reason: (typeof TLS_FAILURE_REASONS)[number];
  readonly text: string;
}

const LOG_INTERVAL_MS = 60_000;
/** Further failures within the interval are only counted. */
const LINES_PER_INTERVAL_MAX = 64;

export class TlsFailures {
  readonly #clock: Clock;
  readonly #observer: Observer;
  readonly #logged = new Set<string>();
  #intervalStart = Number.NEGATIVE_INFINITY;

  constructor(options: { readonly clock: Clock; readonly observer: Observer }) {
    this.#clock = options.clock;
    this.#observer = options.observer;
  }

  /** `address` is the other end: a host if it connected, and `host:port` if this node dialed. */
  report(address: string | undefined, { reason, text }: TlsFailure): void {
    this.#observer.metrics.count('matrixkv_tls_handshake_failures_total', 1, { reason });
    if (this.#clock.now() - this.#intervalStart >= LOG_INTERVAL_MS) {
      this.#intervalStart = this.#clock.now();
      this.#logged.clear();
    }
    const key = `${address} ${text}`;
    if (this.#logged.has(key) || this.#logged.size >= LINES_PER_INTERVAL_MAX) return;
    this.#logged.add(key);
    this.#observer.log.warn({ address, kind: reason, reason: text }, 'TLS handshake failed');
  }
}
