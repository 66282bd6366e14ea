// Ends a request that has no result, because the service threw an error or missed the deadline.

import { AssertionError } from '../../lib/kernel/assert.ts';
import type { Clock, Timer } from '../../lib/kernel/clock.ts';
import type { Outcome } from '../../lib/kernel/errors.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import type { Observer } from '../../lib/kernel/observer.ts';

/** Extra time after the deadline for the service to report the outcome. */
export const GRACE_MS = 500;
/** The time that a client has to read the end of its stream. A shutdown waits this long at most. */
export const LAST_READ_MS = 500;

/** One instance for all clients, because thousands of watchers can disconnect at once. */
export const DISCONNECTED = new MatrixError('CANCELLED', 'The client has disconnected', {
  outcome: 'not-applied',
});

/** The error for the client of a watch whose signal is aborted. */
export function abortReason({ reason }: AbortSignal): MatrixError {
  return reason instanceof MatrixError ? reason : DISCONNECTED;
}

export interface FailureOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  /** The name of the route or call that failed. */
  readonly route: string;
}

/**
 * Converts a thrown value into an error for the client, and logs unexpected errors. A failed
 * assertion still crashes the process, even though a promise caught it.
 */
export function toFailure(error: unknown, { clock, observer, route }: FailureOptions): MatrixError {
  if (error instanceof AssertionError) {
    // Rethrow outside any handler, after the response has had a chance to be sent.
    clock.soon(() => {
      throw error;
    });
  }
  const failure = MatrixError.from(error);
  if (failure.code === 'INTERNAL') observer.log.error({ error, route }, 'Request failed');
  return failure;
}

export interface SafetyNetOptions {
  readonly clock: Pick<Clock, 'after'>;
  readonly timeoutMs: number;
  /** The outcome to report if the call never returns. */
  readonly outcome: Outcome;
  /** Called on timeout, so that the work can be cancelled. */
  readonly giveUp: (error: MatrixError) => void;
}

/**
 * The service enforces the deadline itself, because it knows the outcome of a write. The server
 * waits slightly longer, so that a hung service cannot hold a client and its allocation
 * indefinitely.
 */
export function startSafetyNet({ clock, timeoutMs, outcome, giveUp }: SafetyNetOptions): Timer {
  return clock.after(timeoutMs + GRACE_MS, () =>
    giveUp(new MatrixError('TIMEOUT', `No response within ${timeoutMs} ms`, { outcome })),
  );
}

/** Settles as the work does, or rejects when the safety net gives up. */
export function withinDeadline<T>(work: Promise<T>, options: SafetyNetOptions): Promise<T> {
  const { clock, timeoutMs, outcome } = options;
  return new Promise((resolve, reject) => {
    const giveUp = (error: MatrixError): void => {
      reject(error);
      options.giveUp(error);
    };
    const timer = startSafetyNet({ clock, timeoutMs, outcome, giveUp });
    work.then(
      (value) => {
        timer.cancel();
        resolve(value);
      },
      (error: unknown) => {
        timer.cancel();
        reject(error);
      },
    );
  });
}
