// Decides what a poll does when it has events but could not reach one of its shards. Always
// returning the events would leave the watcher stale without an error. Always failing would let one
// shard without a quorum block all others. So a node alternates while such polls keep occurring.

import { MatrixError } from '../../../../lib/kernel/errors.ts';

const DELIVER_MS = 15_000;
/** How long polls fail. It outlasts one poll, so each active watcher tries another node. */
const FAIL_MS = 5_000;
/** The outage is over after this time without such a poll. */
const QUIET_MS = 30_000;

/** This error must reach the client, because a local retry would succeed and hide the outage. */
export class PartialOutageError extends MatrixError {}

export class PartialOutage {
  #startedAt = 0;
  #seenAt = Number.NEGATIVE_INFINITY;

  /** Records such a poll. Failing it loses nothing, because the watcher keeps its token. */
  shouldFail(now: number): boolean {
    if (now - this.#seenAt > QUIET_MS) this.#startedAt = now;
    this.#seenAt = now;
    return (now - this.#startedAt) % (DELIVER_MS + FAIL_MS) >= DELIVER_MS;
  }
}
