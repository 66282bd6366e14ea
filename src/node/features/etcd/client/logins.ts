// Expires the logins to keyspaces as etcd does its simple tokens: each node forgets a login that it
// has not seen for five minutes (ADR 0076).

import type { Clock } from '../../../../lib/kernel/clock.ts';
import { LOGIN_EXPIRY_VERSION } from '../../../../lib/kernel/cluster/cluster-version.ts';

/** A token whose signature is valid. */
export interface Login {
  readonly keyspace: string;
  readonly user: string;
  /** Tells the token from the keyspace's others. */
  readonly id: number;
  /** Milliseconds since 1970. Undefined if the token was issued before cluster version 18. */
  readonly issuedAt: number | undefined;
}

export interface LoginsOptions {
  readonly clock: Clock;
  clusterVersion(): number;
}

/** etcd's default `--auth-token-ttl`. */
export const LOGIN_TTL_MS = 300_000;
/**
 * For each keyspace. A further login displaces none that is in use, and only an open stream extends
 * it. The limit on watchers bounds those.
 */
const LOGINS_MAX = 10_000;

export class Logins {
  readonly #options: LoginsOptions;
  /** When each login was last used, by keyspace and id. */
  readonly #usedAt = new Map<string, Map<number, number>>();
  #sweptAt: number;

  constructor(options: LoginsOptions) {
    this.#options = options;
    this.#sweptAt = options.clock.now();
  }

  /** The time for a new token. Undefined while an older node would reject a token that has one. */
  get issuedAt(): number | undefined {
    const { clock, clusterVersion } = this.#options;
    return clusterVersion() >= LOGIN_EXPIRY_VERSION ? Math.floor(clock.wallNow()) : undefined;
  }

  /** Extends the login, or returns false if it has expired. */
  use(login: Login, by: 'call' | 'stream' = 'call'): boolean {
    const now = this.#options.clock.now();
    if (now - this.#sweptAt >= LOGIN_TTL_MS) this.#sweep(now);
    const known = this.#usedAt.get(login.keyspace);
    const usedAt = known?.get(login.id);
    if ((usedAt === undefined || now - usedAt >= LOGIN_TTL_MS) && !this.#isNew(login)) return false;
    if (known === undefined) this.#usedAt.set(login.keyspace, new Map([[login.id, now]]));
    else if (usedAt !== undefined || by === 'stream' || known.size < LOGINS_MAX)
      known.set(login.id, now);
    return true;
  }

  #isNew({ issuedAt }: Login): boolean {
    if (issuedAt === undefined) return this.issuedAt === undefined;
    // A clock that is far ahead must not issue a token that lasts.
    return Math.abs(this.#options.clock.wallNow() - issuedAt) < LOGIN_TTL_MS;
  }

  #sweep(now: number): void {
    this.#sweptAt = now;
    for (const [keyspace, known] of this.#usedAt) {
      for (const [id, usedAt] of known) if (now - usedAt >= LOGIN_TTL_MS) known.delete(id);
      if (known.size === 0) this.#usedAt.delete(keyspace);
    }
  }
}
