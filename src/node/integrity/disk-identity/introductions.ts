// A node introduces itself to Prophet's members before it participates, and again after each
// renewal of its incarnation (own-identity.ts). Each member records the newest incarnation of the
// other members on its own disk. This detects an outdated data directory, such as one restored from
// a VM snapshot, even if Prophet has no leader (ADR 0008).

import { sleep } from '../../../lib/kernel/clock.ts';
import { copiedStore, type Start } from '../../../lib/kernel/cluster/incarnation.ts';
import type { PeerAccess } from '../../prophet/client/address-book.ts';
import { introduce } from './member-history.ts';
import type { OwnIdentity } from './own-identity.ts';

export interface IntroductionsOptions extends PeerAccess {
  readonly identity: Pick<OwnIdentity, 'nonce' | 'start' | 'withdraw'>;
  /** This node's own name. */
  readonly name: string;
  /**
   * Whether this node has a replica of Prophet's group, which locks out other disks of its name.
   */
  readonly isMember: () => boolean;
  /** Called if a member knows a newer incarnation of this directory. The node must exit. */
  readonly onLeftBehind: (error: unknown) => void;
}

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
    const { start } = this.#options.identity;
    const [previous, ...earlier] = start.earlier;
    // A new data directory cannot be a copy.
    if (previous === undefined) return;
    try {
      // Send the previous start first, which reveals a copy too and which the original shares. A
      // member that recorded the new start of a rejected copy would lock the original out.
      const responded = await this.#introduce({ incarnation: previous, earlier }, this.#pending());
      await this.#announce(responded);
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
      await this.#announce(this.#pending());
      await sleep(this.#options.clock, RETRY_MS);
    }
  }

  /** The addresses of the members that have not seen the current incarnation. */
  #pending(): readonly string[] {
    const { identity, name, addressBook } = this.#options;
    const announced = `${identity.start.incarnation}/${addressBook.membership?.revision}`;
    if (announced !== this.#announced) this.#done.clear();
    this.#announced = announced;
    // A node that missed the replacement of every member finds the new ones by its configuration.
    const others = [...addressBook.members, ...addressBook.configured].filter(
      (other) => other.name !== name && !this.#done.has(other.address),
    );
    return [...new Set(others.map(({ address }) => address))];
  }

  async #announce(addresses: readonly string[]): Promise<void> {
    const { identity, addressBook } = this.#options;
    const responded = await this.#introduce(identity.start, addresses);
    for (const address of addresses) {
      const isListed = addressBook.members.some((other) => other.address === address);
      if (responded.includes(address) || !isListed) this.#done.add(address);
    }
  }

  /** Returns the addresses that responded. */
  async #introduce(start: Start, addresses: readonly string[]): Promise<readonly string[]> {
    const { identity, name, isMember } = this.#options;
    const { incarnation } = identity.start;
    const member = { name: isMember() ? name : '', nonce: identity.nonce, start };
    const verdicts = await Promise.all(
      addresses.map((address) => introduce(this.#options, { address, member })),
    );
    // The responses may be outdated if the incarnation has been renewed meanwhile.
    const isCurrent = identity.start.incarnation === incarnation;
    if (isCurrent && verdicts.includes('left-behind')) throw copiedStore(`of ${name}`);
    return addresses.filter((_, at) => verdicts[at] !== 'unknown');
  }
}
