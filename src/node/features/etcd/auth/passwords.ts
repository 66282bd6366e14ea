// Hashes and checks passwords with bcrypt, as etcd does, on Node's thread pool.

import { view } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { DeadlineQueue } from '../../../../lib/retry/deadline-queue.ts';
import { FairQueue, type KeyspaceQueuedCall } from '../client/fair-queue.ts';
import { CODE, EtcdError } from '../etcd-error.ts';

/** bcrypt ignores the bytes of a password beyond this length. */
export const PASSWORD_BYTES_MAX = 72;

/** etcd's default bcrypt cost. Each increment doubles the hashing time. */
const COST = 10;
/** A tenant can set a hash, whose cost would otherwise occupy a thread for days. */
const COST_MAX = 14;
/** The pool has four threads, and the disk needs some. */
const THREADS = 2;
const HASH = /^\$2[a-z]\$(?<rest>(?<cost>\d\d)\$[./A-Za-z\d]{53})$/;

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
    const { rest, cost } = partsOf(hash);
    if (rest === undefined || cost > COST_MAX) return false;
    const { compare } = await import('bcrypt');
    const used = Buffer.from(password).subarray(0, PASSWORD_BYTES_MAX);
    // Go treats all variants alike, and the library rejects some.
    return await this.#run(call, () => compare(used, `$2b$${rest}`));
  }

  #run<Result>(call: KeyspaceQueuedCall, work: () => Promise<Result>): Promise<Result> {
    return this.#tenants.run(call, () => this.#threads.run(call, work));
  }
}

/** Rejects a hash from a client if its bcrypt cost would make logins too slow. */
export function checkCost(hash: Uint8Array): Uint8Array {
  if (partsOf(hash).cost <= COST_MAX) return hash;
  throw new EtcdError(CODE.invalidArgument, `The bcrypt cost must be at most ${COST_MAX}`);
}

function partsOf(hash: Uint8Array): { readonly rest: string | undefined; readonly cost: number } {
  const { rest, cost = 0 } = HASH.exec(view(hash).toString('latin1'))?.groups ?? {};
  return { rest, cost: Number(cost) };
}
