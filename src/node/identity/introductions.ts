// A node says who it is to the members of Prophet before it takes part, and again whenever it has
// taken its next number (own-identity.ts). Each of them remembers, on its own disk, the newest
// start of the others: so a data directory that is older than what its node has been since, as a
// snapshot of its machine that was put back, is noticed whether Prophet has a leader or not (ADR
// 0008).

import { type Clock, sleep } from '../../kernel/clock.ts';
import { copiedStore } from '../../kernel/incarnation.ts';
import type { AddressBook } from '../cluster/address-book.ts';
import type { Transport } from '../transport/transport.ts';
import { introduce } from './member-history.ts';
import type { OwnIdentity } from './own-identity.ts';

export interface IntroductionsOptions {
  readonly clock: Clock;
  readonly transport: Pick<Transport, 'call'>;
  readonly addressBook: AddressBook;
  readonly identity: Pick<OwnIdentity, 'nonce' | 'start' | 'withdraw'>;
  /** This node's own name. */
  readonly name: string;
  /** It has a replica of Prophet's group: another disk of its name must not take part any more. */
  readonly isMember: () => boolean;
  /** The node must end. */
  readonly onLeftBehind: (error: unknown) => void;
}

/** Whoever is there answers at once; a machine that is gone does not. */
const FIRST_ROUND_MS = 1_000;
const RETRY_MS = 1_000;

export class Introductions {
  readonly #options: IntroductionsOptions;
  /** What the members were told last, and the addresses that need not be told again. */
  #told = '';
  readonly #done = new Set<string>();
  #isClosed = false;

  constructor(options: IntroductionsOptions) {
    this.#options = options;
  }

  /**
   * Resolves when all members have answered, or after a moment. Rejects LEFT_BEHIND when one knows
   * better.
   */
  async begin(): Promise<void> {
    // A new data directory is nobody's copy.
    if (this.#options.identity.start.earlier.length === 0) return;
    try {
      await Promise.race([this.#ask(), sleep(this.#options.clock, FIRST_ROUND_MS)]);
    } catch (error) {
      await this.#options.identity.withdraw();
      throw error;
    }
  }

  /** Goes on by itself until it is closed. */
  start(): void {
    this.#askUntilClosed().catch((error: unknown) => {
      if (!this.#isClosed) this.#options.onLeftBehind(error);
    });
  }

  close(): void {
    this.#isClosed = true;
  }

  async #askUntilClosed(): Promise<void> {
    while (!this.#isClosed) {
      await this.#ask();
      await sleep(this.#options.clock, RETRY_MS);
    }
  }

  async #ask(): Promise<void> {
    const { identity, name, isMember, addressBook } = this.#options;
    const { start, nonce } = identity;
    const member = { name: isMember() ? name : '', nonce, start };
    const told = `${start.incarnation}/${addressBook.membership?.revision}`;
    if (told !== this.#told) this.#done.clear();
    this.#told = told;
    // A node that missed the replacement of every member finds the new ones by its configuration.
    const others = [...addressBook.members, ...addressBook.configured].filter(
      (other) => other.name !== name && !this.#done.has(other.address),
    );
    const asked = [...new Set(others.map(({ address }) => address))];
    const answers = await Promise.all(
      asked.map((address) => introduce(this.#options, { address, member })),
    );
    // What was said of an earlier number may be true no more.
    const isCurrent = identity.start.incarnation === start.incarnation;
    if (isCurrent && answers.includes('left-behind')) throw copiedStore(`of ${name}`);
    for (const [at, address] of asked.entries()) {
      const isListed = addressBook.members.some((other) => other.address === address);
      if (answers[at] !== 'unknown' || !isListed) this.#done.add(address);
    }
  }
}
