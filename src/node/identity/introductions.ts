// A node introduces itself to Prophet's members before it participates, and again after each
// renewal of its incarnation (own-identity.ts). Each member records the newest incarnation of the
// other members on its own disk. This detects an outdated data directory, such as one restored from
// a VM snapshot, even if Prophet has no leader (ADR 0008).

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
  /**
   * Whether this node has a replica of Prophet's group, which locks out other disks of its name.
   */
  readonly isMember: () => boolean;
  /** The node must exit. */
  readonly onLeftBehind: (error: unknown) => void;
}

/** A live member responds immediately, but a call to a dead machine hangs. */
const FIRST_ROUND_MS = 1_000;
const RETRY_MS = 1_000;

export class Introductions {
  readonly #options: IntroductionsOptions;
  /** The identity last sent to the members, and the addresses that do not need it again. */
  #announced = '';
  readonly #done = new Set<string>();
  #isClosed = false;

  constructor(options: IntroductionsOptions) {
    this.#options = options;
  }

  /**
   * Resolves when all members have responded, or after a short timeout. Rejects with LEFT_BEHIND if
   * a member knows a newer incarnation.
   */
  async begin(): Promise<void> {
    // A new data directory cannot be a copy.
    if (this.#options.identity.start.earlier.length === 0) return;
    try {
      await Promise.race([this.#announce(), sleep(this.#options.clock, FIRST_ROUND_MS)]);
    } catch (error) {
      await this.#options.identity.withdraw();
      throw error;
    }
  }

  /** Repeats the introductions in the background until `close`. */
  start(): void {
    this.#announceUntilClosed().catch((error: unknown) => {
      if (!this.#isClosed) this.#options.onLeftBehind(error);
    });
  }

  close(): void {
    this.#isClosed = true;
  }

  async #announceUntilClosed(): Promise<void> {
    while (!this.#isClosed) {
      await this.#announce();
      await sleep(this.#options.clock, RETRY_MS);
    }
  }

  async #announce(): Promise<void> {
    const { identity, name, isMember, addressBook } = this.#options;
    const { start, nonce } = identity;
    const member = { name: isMember() ? name : '', nonce, start };
    const announced = `${start.incarnation}/${addressBook.membership?.revision}`;
    if (announced !== this.#announced) this.#done.clear();
    this.#announced = announced;
    // A node that missed the replacement of every member finds the new ones by its configuration.
    const others = [...addressBook.members, ...addressBook.configured].filter(
      (other) => other.name !== name && !this.#done.has(other.address),
    );
    const addresses = [...new Set(others.map(({ address }) => address))];
    const verdicts = await Promise.all(
      addresses.map((address) => introduce(this.#options, { address, member })),
    );
    // A response about an earlier incarnation may be outdated.
    const isCurrent = identity.start.incarnation === start.incarnation;
    if (isCurrent && verdicts.includes('left-behind')) throw copiedStore(`of ${name}`);
    for (const [at, address] of addresses.entries()) {
      const isListed = addressBook.members.some((other) => other.address === address);
      if (verdicts[at] !== 'unknown' || !isListed) this.#done.add(address);
    }
  }
}
