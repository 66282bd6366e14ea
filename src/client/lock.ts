// A lock is a key that is put, if absent, under a lease of the same name. Revoking the lease
// releases it, which deletes the key only at the holder's version. The queue in `lock/` only
// decides who tries next, so a client that ignores it is still excluded (ADR 0051).

import type { Bytes, CallOptions, Check } from './item.ts';

export interface LockOptions {
  /** How long a holder or waiter that has crashed can delay the others. Default: 10,000. */
  readonly ttlMs?: number | undefined;
  /** The value of the key while the lock is held, such as the holder's name. Default: empty. */
  readonly value?: Bytes | undefined;
  /** Ends the wait with CANCELLED. It has no effect on a lock that is held. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Ends the wait with TIMEOUT. Default: no limit. With 0, the call tries once, and rejects with
   * PRECONDITION_FAILED if the lock is held or has waiters.
   */
  readonly timeoutMs?: number | undefined;
}

/** A lock protects nothing outside the store unless its fencing token is checked there. */
export interface Lock extends AsyncDisposable {
  /** The version of the key, which is higher for each later holder. `proclaim` raises it. */
  readonly fencingToken: number;
  /** A batch with this entry is applied only while the lock is held. */
  readonly check: Check;
  /**
   * Aborted when the lock may be lost: its lease may have ended, its key was deleted or
   * overwritten, it is being released, or the client was closed.
   */
  readonly signal: AbortSignal;
  /**
   * Changes the value of the key and keeps the lock. Rejects with the reason of `signal` if the
   * lock is lost. Concurrent calls take turns. A batch with `check` that overlaps the call may be
   * rejected although the lock is held.
   */
  proclaim(value: Bytes, options?: CallOptions): Promise<void>;
  /** Deletes the key, unless it belongs to another holder by now. Idempotent. */
  release(options?: CallOptions): Promise<void>;
}
