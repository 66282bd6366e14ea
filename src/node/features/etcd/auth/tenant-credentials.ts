// With `--auth`, admits a client that presents a keyspace's own token, or a certificate of its own
// authority. Only the etcd API asks for these credentials, and each one reaches one keyspace.

import type { ClientConnection } from '../../../../lib/auth/access-control.ts';
import { type Denial, denial, type Proof } from '../../../../lib/auth/caller.ts';
import type { Credential } from '../../../../lib/auth/credential.ts';
import { forgetOldest } from '../../../../lib/collections/forget-oldest.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Certificate } from '../../../../lib/tls/client-authority.ts';
import { type AuthCopies, clusterIdentity, type Identity } from '../client/auth-copies.ts';
import { EtcdError } from '../etcd-error.ts';
import type { AuthState } from '../state/auth/auth-state.ts';
import { certificateIdentity, type Provable, tokenIdentity } from './identities.ts';

export interface TenantCredentialsOptions {
  readonly clock: Clock;
  readonly auth: AuthCopies;
  readonly client: ClientConnection;
}

/** A token, or else the certificate of the connection. */
export type Presented = string | Certificate;

interface Entry {
  readonly credential: Credential;
  readonly since: number;
}

/** A rejected credential is verified again after this time, as the keyspace may change. */
const REJECTION_KEPT_MS = 1000;
/** A proxy may carry several users on one connection. */
const CREDENTIALS_MAX = 8;
const INVALID_TOKEN = denial('invalid', 'The keyspace rejects the token: authenticate again');

const identities = new WeakMap<Credential, Identity>();

/** Undefined for a certificate that the policy cannot restrict. */
export function identityOf(credential: Credential, keyspace: string): Identity | undefined {
  if (credential.isSuperuser) return undefined;
  return identities.get(credential) ?? clusterIdentity(() => credential.mayUseKeyspace(keyspace));
}

/** Verifies and caches the keyspace credentials that one connection presents. */
export class TenantCredentials {
  readonly #options: TenantCredentialsOptions;
  readonly #known = new Map<string, Entry>();

  constructor(options: TenantCredentialsOptions) {
    this.#options = options;
  }

  /** `fallback` verifies a certificate that `keyspace` rejects. */
  of(presented: Presented, keyspace: string, fallback?: string): Credential {
    const { clock, client, auth } = this.#options;
    const isToken = typeof presented === 'string';
    const key = isToken ? `${keyspace} ${presented}` : `${keyspace}/${fallback}`;
    const known = this.#known.get(key);
    if (known !== undefined && this.#isUsable(known, isToken)) return known.credential;
    const identity = isToken
      ? tokenIdentity(presented, keyspace, auth.logins)
      : certificateIdentity(presented);
    const method = isToken ? 'token' : 'certificate';
    const verdict = this.#verify(identity, keyspace, method).then((first) =>
      first === undefined && fallback ? this.#verify(identity, fallback, method) : first,
    );
    const credential = client.delegate(method, verdict);
    identities.set(credential, identity);
    this.#known.set(key, { credential, since: clock.now() });
    forgetOldest(this.#known, CREDENTIALS_MAX);
    return credential;
  }

  /** An outdated certificate is not verified again, because its client must reconnect. */
  #isUsable({ credential, since }: Entry, isToken: boolean): boolean {
    if (credential.verification !== undefined || credential.hasPermissions) return true;
    const { clock, client } = this.#options;
    if (clock.now() - since < REJECTION_KEPT_MS) return true;
    return !isToken && client.certificateState() === 'outdated';
  }

  /** Returns undefined for a certificate that both the cluster and the keyspace reject. */
  async #verify(
    identity: Provable,
    keyspace: string,
    method: 'token' | 'certificate',
  ): Promise<Proof | Denial | undefined> {
    const { clock, auth } = this.#options;
    const rejected = method === 'token' ? INVALID_TOKEN : undefined;
    let state: AuthState | undefined = auth.known(keyspace);
    try {
      if (state === undefined || !identity.validityIn(state)) state = await auth.lookUp(keyspace);
    } catch (error) {
      if (error instanceof MatrixError) return denial('unavailable', error.text);
      // A stranger must not learn that the keyspace does not exist.
      if (error instanceof EtcdError) return rejected;
      throw error;
    }
    const validity = identity.validityIn(state);
    const now = clock.wallNow();
    if (validity === undefined || now < validity.notBefore || now >= validity.notAfter)
      return rejected;
    // This only admits the client. The replica that executes a call confirms its identity.
    const isTrusted = (): boolean => {
      const known = auth.known(keyspace);
      return known === undefined || identity.validityIn(known) !== undefined;
    };
    const user = `keyspace/${keyspace}`;
    return { type: 'proof', method, user, keyspace, expiresAt: validity.notAfter, isTrusted };
  }
}
