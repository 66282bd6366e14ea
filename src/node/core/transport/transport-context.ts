// The state shared by the parts of a transport, and the reporting of drops and rejected handshakes.

import type { Clock } from '../../../lib/kernel/clock.ts';
import { type ErrorCode, MatrixError } from '../../../lib/kernel/errors.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import { TLS_REQUIRED_PREFIX } from '../../../lib/kernel/tls-required.ts';
import type { Handshake } from './handshake.ts';
import type { TransportLimits } from './limits.ts';
import type { Wire } from './wire-port.ts';

export interface TransportContext {
  readonly wire: Wire;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly limits: TransportLimits;
  readonly handshake: Handshake;
  readonly rejections: RejectionLog;
  /** Reports that the cluster was recovered without this node (ADR 0017). */
  leftBehind(error: MatrixError): void;
}

export type DropReason = 'queue-full' | 'unreachable' | 'malformed' | 'wrong-store' | 'stranger';

export function countDropped(observer: Observer, reason: DropReason, count: number): void {
  if (count > 0) observer.metrics.count('matrixkv_transport_dropped_total', count, { reason });
}

const REJECTION_CODES: readonly ErrorCode[] = ['STORE_MISMATCH', 'LEFT_BEHIND', 'UNSUPPORTED'];

/** Returns the error if it is a handshake rejection, which means that nothing was processed. */
export function rejectionIn(error: MatrixError | undefined): MatrixError | undefined {
  const isRejection = error !== undefined && REJECTION_CODES.includes(error.code);
  return isRejection ? error : undefined;
}

/** Rewrites the advice of a TLS-only port, which assumes that the caller is a client. */
export function withNodeRemedy(error: MatrixError, address: string): MatrixError {
  if (error.code !== 'UNSUPPORTED' || !error.text.startsWith(TLS_REQUIRED_PREFIX)) return error;
  const text = `The node at ${address} accepts only TLS: start this node with --tls-dir`;
  return new MatrixError(error.code, text, { cause: error });
}

const LOG_INTERVAL_MS = 60_000;
/** The address comes from the peer and can have any length. */
const ADDRESS_LENGTH_MAX = 256;
/** Beyond this many addresses the map is cleared. At worst, a log line is repeated. */
const ADDRESSES_MAX = 1024;

/**
 * Logs hellos that this node or the peer rejected. It logs once a minute per address, because the
 * rejection repeats with every connection attempt.
 */
export class RejectionLog {
  readonly #clock: Clock;
  readonly #observer: Observer;
  readonly #loggedAt = new Map<string, number>();

  constructor(options: { readonly clock: Clock; readonly observer: Observer }) {
    this.#clock = options.clock;
    this.#observer = options.observer;
  }

  report(from: string, error: MatrixError): void {
    const address = from.slice(0, ADDRESS_LENGTH_MAX);
    this.#observer.metrics.count('matrixkv_transport_handshakes_refused_total');
    const now = this.#clock.now();
    const loggedAt = this.#loggedAt.get(address);
    if (loggedAt !== undefined && now - loggedAt < LOG_INTERVAL_MS) return;
    if (this.#loggedAt.size >= ADDRESSES_MAX) this.#loggedAt.clear();
    this.#loggedAt.set(address, now);
    this.#observer.log.warn(
      { address, code: error.code, reason: error.text },
      'Handshake was rejected',
    );
  }
}
