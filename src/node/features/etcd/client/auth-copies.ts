// A node's copies of the users and roles of keyspaces (ADR 0076). A copy may be outdated, so the
// node only guesses who a caller is. The replica that executes the call confirms the copy's tag.
//
// Invariant: the node has a copy only if its access policy is as new as the keyspace (ADR 0045).

import type { PolicySource } from '../../../../lib/auth/policy-source.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { SharedRuns } from '../../../../lib/kernel/shared-runs.ts';
import { etcdError, type Failure, failureOf } from '../etcd-error.ts';
import { AuthState } from '../state/auth/auth-state.ts';
import { rangeOf } from '../state/positions.ts';
import { Logins } from './logins.ts';

/** The user whose permissions apply to a call, and the tag of the `AuthState` that was used. */
export interface Permit {
  readonly authTag: number;
  /** Empty if everything is allowed. */
  readonly user: string;
}

export type Denial = Extract<Failure, 'userEmpty' | 'invalidToken' | 'permissionDenied'>;

/** What a client has presented to one keyspace: a token, a certificate or nothing. */
export interface Identity {
  permitIn(auth: AuthState): Permit | Denial;
  /** Keeps the login of an open stream from expiring. Only a token has it. */
  readonly extend?: (() => void) | undefined;
}

export interface AuthCopiesOptions {
  readonly clock: Clock;
  clusterVersion(): number;
  /** Undefined without `--auth`. `confirm` returns whether it could bring the policy up to date. */
  readonly policyCache?: (PolicySource & { confirm(): Promise<boolean> }) | undefined;
  /** The users and roles that the node's own replica has applied, if there is a replica. */
  local(keyspace: string): AuthState | undefined;
  /** Reads the users and roles linearizably. The value is empty if their tag is `knownTag`. */
  fetch(
    request: { readonly keyspace: string; readonly deadline: number },
    knownTag: number,
  ): Promise<{ readonly authTag: number; readonly value: Uint8Array }>;
}

const FETCH_MS = 5000;
const COPIES_BYTES_MAX = 64 * 1024 * 1024;
const COPY_OVERHEAD_BYTES = 4096;
/** Bounds the fetches that strangers can cause. */
const FETCHES_MAX = 128;

export class AuthCopies {
  readonly logins: Logins;
  readonly #options: AuthCopiesOptions;
  /** In insertion order, so that the oldest copy is evicted first. */
  readonly #copies = new Map<string, AuthState>();
  readonly #fetches = new Map<string, SharedRuns<AuthState>>();
  #bytes = 0;

  constructor(options: AuthCopiesOptions) {
    this.#options = options;
    this.logins = new Logins(options);
  }

  /** The cached copy. Undefined if it was never fetched, was evicted, or would be empty. */
  known(keyspace: string): AuthState | undefined {
    return this.#copies.get(keyspace);
  }

  /** Whether the node's policy may still have the permissions for an earlier keyspace. */
  isAheadOfPolicy(keyspace: string, auth: AuthState): boolean {
    const { policyCache } = this.#options;
    if (policyCache === undefined || auth.tag === 0) return false;
    const isAhead = auth.record.policyRevision > (policyCache.policy?.revision ?? 0);
    // A recovery of Prophet can lower the revision, so a confirmed policy counts too.
    return isAhead && this.known(keyspace)?.tag !== auth.tag;
  }

  /** The permit according to the copy. Undefined for a denial, which `confirm` must check. */
  guess(keyspace: string, identity: Identity): Permit | undefined {
    const permit = identity.permitIn(this.known(keyspace) ?? AuthState.NONE);
    return typeof permit === 'string' ? undefined : permit;
  }

  /** Rejects with an EtcdError unless the keyspace knows the caller, now or as of the tag. */
  async confirm(keyspace: string, identity: Identity, authTag?: number): Promise<Permit> {
    const auth = await (authTag === undefined
      ? this.current(keyspace)
      : this.at(keyspace, authTag));
    return requirePermit(identity, auth);
  }

  /** The state with this tag, which a response has reported, or a later one. */
  async at(keyspace: string, tag: number): Promise<AuthState> {
    const known = this.known(keyspace) ?? AuthState.NONE;
    if (known.tag === tag) return known;
    const local = this.#options.local(keyspace);
    // A replica that lags must not bring back an older copy, which would reject new tokens.
    const isNewer = local?.tag === tag && local.record.revision >= known.record.revision;
    const isUsable = isNewer && !this.isAheadOfPolicy(keyspace, local);
    return isUsable ? this.#keep(keyspace, local) : await this.current(keyspace);
  }

  /** Like `current`, for a caller who is not authenticated yet and can name any keyspace. */
  lookUp(keyspace: string): Promise<AuthState> {
    const hasRoom = this.#fetches.size < FETCHES_MAX || this.#fetches.get(keyspace)?.hasNext;
    if (hasRoom || this.#held(keyspace) !== undefined) return this.current(keyspace);
    return Promise.reject(new MatrixError('OVERLOADED', 'Too many keyspaces are being looked up'));
  }

  /** Fetches a state that includes every change that was acknowledged before this call. */
  current(keyspace: string): Promise<AuthState> {
    const known = this.#fetches.get(keyspace);
    if (known !== undefined) return known.run();
    const fetches: SharedRuns<AuthState> = new SharedRuns(() =>
      this.#fetch(keyspace).finally(() => {
        if (!fetches.hasNext) this.#fetches.delete(keyspace);
      }),
    );
    this.#fetches.set(keyspace, fetches);
    return fetches.run();
  }

  #held(keyspace: string): AuthState | undefined {
    return this.#options.local(keyspace) ?? this.known(keyspace);
  }

  async #fetch(keyspace: string): Promise<AuthState> {
    const { clock, fetch, policyCache } = this.#options;
    const held = this.#held(keyspace) ?? AuthState.NONE;
    try {
      const { authTag, value } = await fetch(
        { keyspace, deadline: clock.now() + FETCH_MS },
        held.tag,
      );
      const auth = authTag === held.tag ? held : new AuthState(value);
      if (this.isAheadOfPolicy(keyspace, auth) && (await policyCache?.confirm()) !== true) {
        const text = `This node's access policy is older than keyspace ${keyspace}, and Prophet does not respond`;
        throw new MatrixError('UNAVAILABLE', text);
      }
      return this.#keep(keyspace, auth);
    } catch (error) {
      if (failureOf(error) === 'keyspaceNotFound') this.#forget(keyspace);
      throw error;
    }
  }

  #keep(keyspace: string, auth: AuthState): AuthState {
    this.#forget(keyspace);
    if (auth.tag === 0) return auth;
    this.#copies.set(keyspace, auth);
    this.#bytes += sizeOf(auth);
    for (const oldest of this.#copies.keys()) {
      if (this.#bytes <= COPIES_BYTES_MAX) break;
      this.#forget(oldest);
    }
    return auth;
  }

  #forget(keyspace: string): void {
    const auth = this.known(keyspace);
    if (auth !== undefined) this.#bytes -= sizeOf(auth);
    this.#copies.delete(keyspace);
  }
}

/**
 * A user of the cluster may do everything. Its permission is checked again under each new tag,
 * because the keyspace may be another one than when its call was admitted.
 */
export function clusterIdentity(isAllowed: () => boolean): Identity {
  let permit: Permit | undefined;
  return {
    permitIn: ({ tag }) => {
      if (permit?.authTag === tag) return permit;
      if (!isAllowed()) return 'permissionDenied';
      permit = { authTag: tag, user: '' };
      return permit;
    },
  };
}

export function requirePermit(identity: Identity, auth: AuthState): Permit {
  const permit = identity.permitIn(auth);
  if (typeof permit === 'string') throw etcdError(permit);
  return permit;
}

function sizeOf({ usage }: AuthState): number {
  return COPY_OVERHEAD_BYTES + usage.indexBytes;
}

/** Undefined if the caller may read the range. */
export function denialOfRead(
  identity: Identity,
  auth: AuthState,
  keys: Parameters<typeof rangeOf>[0],
): Denial | undefined {
  const permit = identity.permitIn(auth);
  if (typeof permit === 'string') return permit;
  if (permit.user === '') return undefined;
  return auth.permissionsOf(permit.user).covers('read', rangeOf(keys))
    ? undefined
    : 'permissionDenied';
}
