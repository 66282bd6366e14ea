// Charges the memory of a client stream to the main budget while its caller has permissions, and
// to the budget for anonymous callers otherwise. The first message of a stream may hold both its
// token and a large write, so it must be buffered before the caller is known.

import type { Account } from '../admission.ts';

export class StreamAccount {
  readonly main: Account;
  readonly #hasPermissions: () => boolean;
  /** The queued bytes that the anonymous budget counts. */
  #anonymousBytes = 0;

  constructor(main: Account, hasPermissions: () => boolean) {
    this.main = main;
    this.#hasPermissions = hasPermissions;
  }

  get current(): Account {
    return this.#hasPermissions() ? this.main : this.main.anonymous;
  }

  queued(bytes: number): void {
    const account = this.current;
    if (account !== this.main) this.#anonymousBytes += bytes;
    account.queued(bytes);
  }

  sent(bytes: number): void {
    const anonymous = Math.min(bytes, this.#anonymousBytes);
    this.#anonymousBytes -= anonymous;
    if (anonymous > 0) this.main.anonymous.sent(anonymous);
    if (bytes > anonymous) this.main.sent(bytes - anonymous);
  }
}
