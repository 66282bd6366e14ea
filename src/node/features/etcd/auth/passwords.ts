// Hashes and checks passwords with bcrypt, as etcd does, on Node's thread pool.

import { createHash } from 'node:crypto';
import { HASH_COST_MAX, isUsableHash } from '../../../../lib/api/keyspace/password-hash.ts';
import { forgetOldest } from '../../../../lib/collections/forget-oldest.ts';
import { view } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { DeadlineQueue } from '../../../../lib/retry/deadline-queue.ts';
import { FairQueue, type KeyspaceQueuedCall } from '../client/fair-queue.ts';
import { CODE, EtcdError } from '../etcd-error.ts';

/** bcrypt ignores the bytes of a password beyond this length. */
export const PASSWORD_BYTES_MAX = 72;

/** etcd's default bcrypt cost. Each increment doubles the hashing time. */
const COST = 10;
/** The pool has four threads, and the disk needs some. */
const THREADS = 2;
/** Such as `$2a$`. */
const VARIANT_BYTES = 4;
/** Far below a node's request slots, which the logins of all keyspaces share with `--auth`. */
const WAITING_MAX = 1024;
const MATCHES_MAX = 4096;

export class Passwords {
  /** Each keyspace has one call at a time in `#threads`, so they take turns. */
  readonly #tenants: FairQueue;
  readonly #threads: DeadlineQueue;
  /** Digests of the passwords that have matched, each with its hash, and so with a salt. */
  readonly #matches = new Set<string>();

  constructor(clock: Clock) {
    this.#tenants = new FairQueue({ clock, capacity: 1, waitingMax: WAITING_MAX });
    this.#threads = new DeadlineQueue({
      clock,
      awaited: 'other logins',
      hasCapacity: ({ running }) => running < THREADS,
    });
  }

  async hash(password: string, call: KeyspaceQueuedCall): Promise<Uint8Array> {
    if (Buffer.byteLength(password) > PASSWORD_BYTES_MAX)
      throw new EtcdError(CODE.unknown, 'bcrypt: password length exceeds 72 bytes');
    const { genSalt, hash } = await import('bcrypt');
    const salt = await genSalt(COST, 'a');
    const run = (): Promise<string> => this.#threads.run(call, () => hash(password, salt));
    return Buffer.from(await this.#tenants.run(call, run));
  }

  async matches(password: string, hash: Uint8Array, call: KeyspaceQueuedCall): Promise<boolean> {
    if (!isUsableHash(hash)) return false;
    const rest = view(hash).toString('latin1', VARIANT_BYTES);
    const { compare } = await import('bcrypt');
    const used = Buffer.from(password).subarray(0, PASSWORD_BYTES_MAX);
    // A known password waits for its turn too. An immediate response would let a stranger test
    // guesses without waiting for bcrypt to reject the wrong ones.
    return await this.#tenants.run(call, async () => {
      const digest = createHash('sha256').update(hash).update(used).digest('base64');
      if (this.#matches.has(digest)) return true;
      // Go treats all variants alike, and the library rejects some.
      if (!(await this.#threads.run(call, () => compare(used, `$2b$${rest}`)))) return false;
      forgetOldest(this.#matches.add(digest), MATCHES_MAX);
      return true;
    });
  }
}

/**
 * Rejects a bcrypt hash from a client if its user could never log in. As in etcd, other bytes are a
 * way to lock a user out.
 */
export function checkHash(hash: Uint8Array): Uint8Array {
  if (isUsableHash(hash) || view(hash).toString('latin1', 0, 2) !== '$2') return hash;
  const text = `The bcrypt hash must be valid, and its cost must be at most ${HASH_COST_MAX}`;
  throw new EtcdError(CODE.invalidArgument, text);
}
