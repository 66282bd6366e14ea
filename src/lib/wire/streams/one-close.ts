// Ensures that a stream's `onClose` is called exactly once and last, regardless of the order in
// which the connection reports its events.

import type { MatrixError } from '../../kernel/errors.ts';
import type { Link, LinkEvents } from './link.ts';

export class OneClose {
  readonly #report: (error: MatrixError | undefined) => void;
  #isClosed = false;

  constructor(report: (error: MatrixError | undefined) => void) {
    this.#report = report;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Reports the close synchronously. For connection events. */
  now(error: MatrixError | undefined): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#report(error);
  }

  /**
   * Reports the close in a microtask, for link methods, which must return before their owner is
   * called. Returns false if the stream is already closed.
   */
  soon(error: MatrixError | undefined): boolean {
    if (this.#isClosed) return false;
    this.#isClosed = true;
    queueMicrotask(() => this.#report(error));
    return true;
  }

  unlessClosed(event: () => void): void {
    if (!this.#isClosed) event();
  }
}

/** A link that carries nothing and closes with the error. */
export function failedLink<Sent>(
  error: MatrixError,
  events: Pick<LinkEvents<never>, 'onClose'>,
): Link<Sent> {
  new OneClose((reason) => events.onClose(reason)).soon(error);
  return { write: () => true, end: () => {}, destroy: () => {}, pause: () => {}, resume: () => {} };
}
