// Rejects a call whose host name is that of another keyspace (ADR 0083). A name such as
// `our-etcd.example.com` may just as well be a load balancer's, so the node asks Prophet.

import { forgetOldest } from '../../../../lib/collections/forget-oldest.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import { ignoreCallFailure } from '../../../core/routing/fan-out.ts';
import type { CatalogEntry } from '../../../prophet/protocol.ts';
import { type EtcdCall, type EtcdMethod, withCheck } from '../etcd-call.ts';
import { ignoreNotFound } from '../etcd-error.ts';
import type { AuthCopies } from './auth-copies.ts';
import type { KeyspaceShards } from './keyspace-shards.ts';
import type { LeaderMonitor } from './leader-monitor.ts';

export interface HostNamesOptions {
  readonly clock: Clock;
  readonly auth: AuthCopies;
  readonly shards: KeyspaceShards;
  readonly leaders: LeaderMonitor;
}

type Checked = Pick<EtcdCall, 'keyspace' | 'identity' | 'rival' | 'authorizeRival'>;
type Use = 'exists' | 'deleted' | 'unused';

/** A name that had no keyspace at its last lookup. */
interface Absence {
  readonly use: Exclude<Use, 'exists'>;
  /** When the last lookup began, even if it has failed. */
  askedAt: number;
}

const REFRESH_MS = 1000;
/** After this time without a call, the next one waits for the lookup. */
const STALE_MS = 3000;
const LOOKUP_MS = 2000;
const NAMES_MAX = 1024;

export class HostNames {
  readonly #options: HostNamesOptions;
  readonly #absences = new Map<string, Absence>();
  /** Lookups share it, so that no client can keep Prophet busy with lists. */
  #listing: Promise<readonly CatalogEntry[]> | undefined;

  constructor(options: HostNamesOptions) {
    this.#options = options;
  }

  guard(method: EtcdMethod): EtcdMethod {
    return withCheck(method, (call) => (call.rival === undefined ? undefined : this.check(call)));
  }

  /** Rejects if the host name counts. The call must be authorized for its own keyspace. */
  async check(call: Checked): Promise<void> {
    if (call.rival === undefined) return;
    const use = await this.#useOf(call.rival, call);
    // A deleted keyspace counts against credentials, or its clients would move to their other one.
    if (use !== 'unused') call.authorizeRival?.();
    if (use === 'exists')
      throw invalid('The host name selects another keyspace than the rest of the request');
  }

  async #useOf(name: string, { keyspace, identity }: Checked): Promise<Use> {
    const { clock, auth, leaders } = this.#options;
    if (leaders.openReplica(name) !== undefined) this.#absences.delete(name);
    const known = this.#absences.get(name);
    if (known === undefined) {
      // Without `--auth`, this is the first check of the caller.
      if (identity !== undefined) await auth.confirm(keyspace, identity).catch(ignoreNotFound);
      return await this.#lookUp(name);
    }
    const ageMs = clock.now() - known.askedAt;
    if (ageMs < REFRESH_MS) return known.use;
    known.askedAt = clock.now();
    // Running clients must not depend on Prophet.
    const lookup = this.#lookUp(name).catch(ignoreCallFailure);
    return ageMs < STALE_MS ? known.use : ((await lookup) ?? known.use);
  }

  async #lookUp(keyspace: string): Promise<Use> {
    const { clock, shards, leaders } = this.#options;
    if (leaders.openReplica(keyspace) !== undefined) return 'exists';
    const askedAt = clock.now();
    const context = { keyspace, deadline: askedAt + LOOKUP_MS };
    this.#listing ??= shards.list(context).finally(() => {
      this.#listing = undefined;
    });
    if ((await this.#listing).some(({ name }) => name === keyspace)) {
      this.#absences.delete(keyspace);
      return 'exists';
    }
    const use = (await shards.wasDropped(context)) ? 'deleted' : 'unused';
    this.#absences.set(keyspace, { use, askedAt });
    forgetOldest(this.#absences, NAMES_MAX);
    return use;
  }
}
