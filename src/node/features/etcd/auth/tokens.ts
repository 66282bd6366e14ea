// The tokens that `Authenticate` returns to the users of a keyspace. No node stores them: a token
// is signed over the user's password hash, with a key that the keyspace gets at `AuthEnable`.

import { createHmac, timingSafeEqual } from 'node:crypto';
import { isKeyspaceName } from '../../../../lib/api/keyspace/keyspace-name.ts';
import type { User } from '../../../../lib/wire/gen/etcd/auth_pb.ts';
import type { AuthState } from '../state/auth/auth-state.ts';

const PREFIX = 'mkvk.';

export function issueToken(keyspace: string, user: User, auth: AuthState): string {
  const claim = `${PREFIX}${keyspace}.${Buffer.from(user.name).toString('base64url')}.`;
  const signature = createHmac('sha256', auth.record.tokenKey).update(claim).update(user.password);
  return claim + signature.digest('base64url');
}

/** The keyspace that a token names, without verifying it. Undefined for other kinds of token. */
export function keyspaceOfToken(token: string): string | undefined {
  const name = token.startsWith(PREFIX) ? token.split('.', 2)[1] : undefined;
  return name !== undefined && isKeyspaceName(name) ? name : undefined;
}

/** Verifies the token and returns its user, or undefined if the token is not valid. */
export function userOfToken(token: string, keyspace: string, auth: AuthState): string | undefined {
  const user = auth.users.get(Buffer.from(token.split('.', 3)[2] ?? '', 'base64url').toString());
  if (user === undefined || !auth.isEnabled) return undefined;
  const [given, expected] = [Buffer.from(token), Buffer.from(issueToken(keyspace, user, auth))];
  const isValid = given.length === expected.length && timingSafeEqual(given, expected);
  return isValid ? user.name : undefined;
}
