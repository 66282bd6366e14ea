// Polls Prophet for store addresses on a node that has no store. Stores receive the addresses in
// heartbeat responses. A Prophet-only node sends no heartbeats, but it still needs the addresses to
// route key-value requests.

import { type Clock, every, type Timer } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { Transport } from '../../core/transport/transport.ts';
import type { AddressBook } from './address-book.ts';
import type { ProphetService } from './prophet-calls.ts';

export interface AddressRefreshOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly prophet: Pick<ProphetService, 'stores'>;
  readonly addressBook: AddressBook;
  readonly transport: Pick<Transport, 'learn'>;
}

const REFRESH_MS = 2000;
const CALL_TIMEOUT_MS = 1500;

export class AddressRefresh {
  readonly #options: AddressRefreshOptions;
  #timer: Timer | undefined;
  #isPolling = false;
  #isClosed = false;

  constructor(options: AddressRefreshOptions) {
    this.#options = options;
  }

  /** Starts polling. Idempotent. */
  start(): void {
    if (this.#timer !== undefined || this.#isClosed) return;
    this.#timer = every(this.#options.clock, REFRESH_MS, () => void this.#poll());
    void this.#poll();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #poll(): Promise<void> {
    if (this.#isPolling) return;
    this.#isPolling = true;
    const { clock, observer, prophet, addressBook, transport } = this.#options;
    try {
      const { stores } = await prophet.stores({}, clock.now() + CALL_TIMEOUT_MS);
      const present = stores.filter(({ state, address }) => state !== 'removed' && address);
      if (this.#isClosed) return;
      addressBook.learn(present);
      transport.learn(present);
    } catch (error) {
      // Keep the previous addresses until the next poll.
      if (!(error instanceof MatrixError)) throw error;
      observer.log.debug({ error }, 'Failed to fetch store addresses from Prophet');
    } finally {
      this.#isPolling = false;
    }
  }
}
