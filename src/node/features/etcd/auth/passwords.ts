// Hashes and checks passwords with bcrypt, as etcd does, on Node's thread pool.

import { HASH_COST_MAX, isUsableHash } from '../../../../lib/api/keyspace/password-hash.ts';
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

export class Passwords {
  /** Each keyspace has one call at a time in `#threads`, so they take turns. */
  readonly #tenants: FairQueue;
  readonly #threads: DeadlineQueue;

  constructor(clock: Clock) {
    this.#tenants = new FairQueue({ clock, capacity: 1 });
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
    return Buffer.from(await this.#run(call, () => hash(password, salt)));
  }

  async matches(password: string, hash: Uint8Array, call: KeyspaceQueuedCall): Promise<boolean> {
    if (!isUsableHash(hash)) return false;
    const rest = view(hash).toString('latin1', VARIANT_BYTES);
    const { compare } = await import('bcrypt');
    const used = Buffer.from(password).subarray(0, PASSWORD_BYTES_MAX);
    // Go treats all variants alike, and the library rejects some.
    return await this.#run(call, () => compare(used, `$2b$${rest}`));
  }

  #run<Result>(call: KeyspaceQueuedCall, work: () => Promise<Result>): Promise<Result> {
    return this.#tenants.run(call, () => this.#threads.run(call, work));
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
