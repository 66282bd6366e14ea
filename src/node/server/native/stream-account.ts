// Charges a client stream's memory to its user if that user has permissions, and to the budget for
// anonymous callers otherwise. The first message of a stream may hold both its token and a large
// write, so it must be buffered before the caller is known.

import type { Account } from '../admission.ts';

export class StreamAccount {
  readonly #main: Account;
  /** The account of the latest request. */
  #selected: Account | undefined;
  /** The queued bytes that accounts other than the main one count. */
  #queued: Map<Account, number> | undefined;

  constructor(main: Account) {
    this.#main = main;
  }

  /** Returns the account for a request. It also counts the responses until the next request. */
  select(hasPermissions: boolean, user: string | undefined): Account {
    this.#selected = hasPermissions ? this.#main.ofUser(user) : this.#main.anonymous;
    return this.#selected;
  }

  queued(bytes: number): void {
    const account = this.#selected ?? this.#main.anonymous;
    if (account !== this.#main) {
      this.#queued ??= new Map();
      this.#queued.set(account, (this.#queued.get(account) ?? 0) + bytes);
    }
    account.queued(bytes);
  }

  sent(bytes: number): void {
    let rest = bytes;
    for (const [account, queued] of this.#queued ?? []) {
      const part = Math.min(rest, queued);
      if (part === 0) continue;
      rest -= part;
      this.#queued?.set(account, queued - part);
      account.sent(part);
    }
    if (rest > 0) this.#main.sent(rest);
  }

  close(): void {
    this.#main.close();
  }
}
