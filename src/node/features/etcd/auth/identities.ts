// Finds the user of a keyspace behind a token or a certificate (etcd: AuthInfoFromCtx).

import {
  type Certificate,
  commonNameOf,
  type Validity,
  validityUnder,
} from '../../../../lib/tls/client-authority.ts';
import type { Denial, Identity, Permit } from '../client/auth-copies.ts';
import type { Login, Logins } from '../client/logins.ts';
import { AuthState, ROOT } from '../state/auth/auth-state.ts';
import { loginOfToken } from './tokens.ts';

/** A token or certificate that the keyspace can verify, also with authentication disabled. */
export interface Provable extends Identity {
  /** The period in which the credential is valid. Undefined if the keyspace rejects it. */
  validityIn(auth: AuthState): Validity | undefined;
}

const ALWAYS: Validity = { notBefore: 0, notAfter: Number.POSITIVE_INFINITY };
const WITHOUT_USERS: Permit = { authTag: AuthState.NONE.tag, user: '' };

/** A caller's identity without `--auth`. As in etcd, tokens count only while auth is enabled. */
export function optionalIdentity(token?: Identity): Identity {
  return {
    extend: token?.extend,
    permitIn: (auth) => {
      if (auth.isEnabled) return token?.permitIn(auth) ?? 'userEmpty';
      return auth.tag === 0 ? WITHOUT_USERS : { authTag: auth.tag, user: '' };
    },
  };
}

export function tokenIdentity(token: string, keyspace: string, logins: Logins): Provable {
  let login: Login | undefined;
  const verify = cachedBy<Permit | Denial>(tagOf, (auth) => {
    login = loginOfToken(token, keyspace, auth);
    return login === undefined ? 'invalidToken' : permitOf(login.user, auth);
  });
  const extend = (): boolean => login !== undefined && logins.use(login, 'stream');
  const permitIn = (auth: AuthState): Permit | Denial => {
    const permit = verify(auth);
    return login !== undefined && logins.use(login) ? permit : 'invalidToken';
  };
  const validityIn = (auth: AuthState): Validity | undefined =>
    typeof permitIn(auth) === 'string' ? undefined : ALWAYS;
  return { permitIn, validityIn, extend };
}

/** The user is the certificate's common name. The caller must check the validity period. */
export function certificateIdentity(certificate: Certificate): Provable {
  const user = commonNameOf(certificate, 'subject');
  const underAuthorities = cachedBy(
    ({ record }) => record.clientAuthorities,
    ({ record }) => validityUnder(certificate, record.clientAuthorities),
  );
  const validityIn = cachedBy(tagOf, (auth) =>
    auth.isReleased ? undefined : underAuthorities(auth),
  );
  const permitIn = cachedBy<Permit | Denial>(tagOf, (auth) =>
    validityIn(auth) === undefined ? 'invalidToken' : permitOf(user, auth),
  );
  return { permitIn, validityIn };
}

/** Unlike in etcd, disabling authentication gives a certificate no more than its user has. */
function permitOf(user: string, auth: AuthState): Permit | Denial {
  if (auth.hasRole(user, ROOT)) return { authTag: auth.tag, user: '' };
  return user === '' ? 'userEmpty' : { authTag: auth.tag, user };
}

function tagOf({ tag }: AuthState): number {
  return tag;
}

/** Keeps the last result, because a signature is too slow to check for each call. */
function cachedBy<Result>(
  keyOf: (auth: AuthState) => number | string,
  compute: (auth: AuthState) => Result,
): (auth: AuthState) => Result {
  let last: { readonly key: number | string; readonly result: Result } | undefined;
  return (auth) => {
    const key = keyOf(auth);
    if (last?.key !== key) last = { key, result: compute(auth) };
    return last.result;
  };
}
