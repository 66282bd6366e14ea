// The tokens that `Authenticate` returns to the users of a keyspace. No node stores them: a token
// is signed over the user's password hash, with a key that the keyspace gets at `AuthEnable`.

import { createHmac, timingSafeEqual } from 'node:crypto';
import { isKeyspaceName } from '../../../../lib/api/keyspace/keyspace-name.ts';
import type { User } from '../../../../lib/wire/gen/etcd/auth_pb.ts';
import type { Login } from '../client/logins.ts';
import type { AuthState } from '../state/auth/auth-state.ts';

const PREFIX = 'mkvk.';

export function issueToken(
  { keyspace, issuedAt }: Pick<Login, 'keyspace' | 'issuedAt'>,
  user: User,
  auth: AuthState,
): string {
  const time = issuedAt === undefined ? '' : `${issuedAt}.`;
  const claim = `${PREFIX}${keyspace}.${Buffer.from(user.name).toString('base64url')}.${time}`;
  const signature = createHmac('sha256', auth.record.tokenKey).update(claim).update(user.password);
  return claim + signature.digest('base64url');
}

/** The keyspace that a token names, without verifying it. Undefined for other kinds of token. */
export function keyspaceOfToken(token: string): string | undefined {
  const name = token.startsWith(PREFIX) ? token.split('.', 2)[1] : undefined;
  return name !== undefined && isKeyspaceName(name) ? name : undefined;
}

/** Verifies the token's signature. Undefined if it is not valid. */
export function loginOfToken(token: string, keyspace: string, auth: AuthState): Login | undefined {
  const [, , name = '', time, signature] = token.split('.', 5);
  const user = auth.users.get(Buffer.from(name, 'base64url').toString());
  if (user === undefined || !auth.isEnabled || auth.isReleased) return undefined;
  const issuedAt = signature === undefined ? undefined : Number(time);
  const given = Buffer.from(token);
  const expected = Buffer.from(issueToken({ keyspace, issuedAt }, user, auth));
  if (given.length !== expected.length || !timingSafeEqual(given, expected)) return undefined;
  const id = Buffer.from(signature ?? time ?? '', 'base64url').readUIntBE(0, 6);
  return { keyspace, user: user.name, id, issuedAt };
}
