// Ends a request that has no result, because the service threw an error or missed the deadline.

import { AssertionError } from '../../lib/kernel/assert.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import type { Outcome } from '../../lib/kernel/errors.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import type { Observer } from '../../lib/kernel/observer.ts';

/** Extra time after the deadline for the service to report the outcome. */
export const GRACE_MS = 500;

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

export interface DeadlineOptions {
  readonly clock: Pick<Clock, 'after'>;
  readonly timeoutMs: number;
  /** The outcome to report if the call never returns. */
  readonly outcome: Outcome;
  /** Called on timeout, so that the work can be cancelled. */
  readonly giveUp: () => void;
}

/**
 * A safety net: the service enforces the deadline itself, because it knows the outcome of a write.
 * The server waits slightly longer, so that a hung service cannot hold a client and its ticket
 * indefinitely.
 */
export function withinDeadline<T>(work: Promise<T>, options: DeadlineOptions): Promise<T> {
  const { clock, timeoutMs, outcome, giveUp } = options;
  return new Promise((resolve, reject) => {
    const timer = clock.after(timeoutMs + GRACE_MS, () => {
      reject(noResponse(timeoutMs, outcome));
      giveUp();
    });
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

export function noResponse(timeoutMs: number, outcome: Outcome): MatrixError {
  return new MatrixError('TIMEOUT', `No response within ${timeoutMs} ms`, { outcome });
}

/** Waits for the work of a shutdown, but no longer than the timeout. */
export async function waitAtMost(
  work: Promise<unknown>,
  { clock, timeoutMs }: Pick<DeadlineOptions, 'clock' | 'timeoutMs'>,
): Promise<void> {
  const late = Promise.withResolvers<void>();
  const timer = clock.after(timeoutMs, late.resolve);
  await Promise.race([work, late.promise]);
  timer.cancel();
}
