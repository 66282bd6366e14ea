// Applications that compete for one `kv.lock`. No two may hold it at once, where a holder counts
// until it releases the lock or its signal is aborted, and each has a higher fencing token.

import type { Client } from '../../../src/client/client.ts';
import { LEASE_TTL_MS_MIN } from '../../../src/lib/api/kv/kv-limits.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between } from '../../../src/lib/kernel/random.ts';
import { isRejection } from '../clients/rejections.ts';
import { violated } from '../invariants/violation.ts';
import type { ActorContext } from '../simulation.ts';
import { TERM_MS_MAX } from './lifetime-clients.ts';
import { pick } from './node-calls.ts';

interface Holder {
  readonly fencingToken: number;
  readonly signal: AbortSignal;
  isReleased: boolean;
}

const TIMEOUT_MS = 3_000;
/** A long hold needs renewals, and may outlast a partition. */
const HOLDS_MS_MAX = [100, 2 * TERM_MS_MAX];
const PAUSE_MS_MAX = 300;

export class LockHolders {
  readonly #key: string;
  readonly #isOver: () => boolean;
  #last: Holder | undefined;
  #attempts = 0;

  constructor(key: string, isOver: () => boolean) {
    this.#key = key;
    this.#isOver = isOver;
  }

  async compete({ clock, random, world, scheduler }: ActorContext, client: Client): Promise<void> {
    while (!this.#isOver()) {
      await sleep(clock, between(random, 1, PAUSE_MS_MAX));
      this.#attempts += 1;
      const value = `holder ${this.#attempts}`;
      // One call may put its value again under a new lease.
      world.allowRepeats({ key: utf8(this.#key), value: utf8(value) });
      const ttlMs = between(random, LEASE_TTL_MS_MIN, TERM_MS_MAX);
      const options = { ttlMs, value, timeoutMs: TIMEOUT_MS };
      const lock = await client.lock(this.#key, options).catch(ignoreRejection);
      if (lock === undefined) continue;
      const holder = { fencingToken: lock.fencingToken, signal: lock.signal, isReleased: false };
      scheduler.record(`${value} has the lock with token ${holder.fencingToken}`);
      this.#acquired(holder);
      world.count('lock acquired');
      await sleep(clock, between(random, 1, pick(random, HOLDS_MS_MAX)));
      if (lock.signal.aborted) world.count('lock lost');
      holder.isReleased = true;
      await lock.release().catch(ignoreRejection);
    }
  }

  #acquired(holder: Holder): void {
    // The response may have been so late that the lease has ended, which the signal must say.
    if (holder.signal.aborted) return;
    const last = this.#last;
    this.#last = holder;
    if (last === undefined) return;
    const tokens = `${last.fencingToken} and ${holder.fencingToken}`;
    if (!last.isReleased && !last.signal.aborted) violated(`The holders ${tokens} overlap`);
    if (last.fencingToken >= holder.fencingToken) violated(`The fencing tokens are ${tokens}`);
  }
}

function ignoreRejection(error: unknown): undefined {
  if (!isRejection(error)) throw error;
  return undefined;
}
