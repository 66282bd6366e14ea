// Charges the memory of a client stream to the main budget while its caller has permissions, and
// to the budget for anonymous callers otherwise. The first message of a stream may hold both its
// token and a large write, so it must be buffered before the caller is known.

import type { Account } from '../admission.ts';

export class StreamAccount {
  readonly #main: Account;
  /** As of the latest request. */
  #hasPermissions = false;
  /** The queued bytes that the anonymous budget counts. */
  #anonymousBytes = 0;

  constructor(main: Account) {
    this.#main = main;
  }

  /** Returns the account for a request. It also counts the responses until the next request. */
  select(hasPermissions: boolean): Account {
    this.#hasPermissions = hasPermissions;
    return hasPermissions ? this.#main : this.#main.anonymous;
  }

  queued(bytes: number): void {
    if (!this.#hasPermissions) this.#anonymousBytes += bytes;
    this.select(this.#hasPermissions).queued(bytes);
  }

  sent(bytes: number): void {
    const anonymous = Math.min(bytes, this.#anonymousBytes);
    this.#anonymousBytes -= anonymous;
    if (anonymous > 0) this.#main.anonymous.sent(anonymous);
    if (bytes > anonymous) this.#main.sent(bytes - anonymous);
  }

  close(): void {
    this.#main.close();
  }
}
