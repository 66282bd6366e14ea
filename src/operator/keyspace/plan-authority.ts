// Plans the client authority of a keyspace (`spec.clientAuthority`), whose key the operator hands
// out. Pure.
//
// A user without roles records in the cluster that the operator has set an authority, and which.
// It outlives the resource and the Secret, so the trust can always be removed, an administrator's
// own authorities are left alone, and a Secret that comes back revives no revoked authority.

import { type Authority, chainIn } from '../../lib/tls/chain.ts';
import { certificatesIn, type KeyPair } from '../../lib/tls/pem.ts';
import { TLS_KEYS } from '../cluster/tls-names.ts';
import { requiresTls } from '../model/tls-mode.ts';
import { isCovered } from '../objects/is-covered.ts';
import { textIn } from '../observe/certificates.ts';
import { no } from '../status/finding.ts';
import { AUTHORITY_KEY, authoritySecretOf } from './keyspace-objects.ts';
import type { KeyspaceAction, KeyspacePlan, KeyspaceWorld } from './keyspace-world.ts';
import { authorityUserOf, hasClientAuthority, isAuthorityUser, isObjectOf } from './resource.ts';

/** `isOpen` says that the keyspace is open after the preceding actions. */
export function planAuthority(
  world: KeyspaceWorld,
  { isOpen }: { readonly isOpen: boolean },
): KeyspacePlan {
  const { resource, cluster, stored, authoritySecret } = world;
  const users = 'users' in stored ? stored.users.map(({ name }) => name) : [];
  const recorded = users.filter(isAuthorityUser);
  const revocations = recorded.map((user): KeyspaceAction => ({ type: 'revoke', user }));
  if (!hasClientAuthority(resource)) {
    const isObsolete = authoritySecret !== undefined && isObjectOf(authoritySecret, resource);
    const deletion = isObsolete ? [{ type: 'delete', object: authoritySecret } as const] : [];
    return { actions: [...revocations, ...deletion] };
  }
  if (!requiresTls(cluster)) {
    const message = 'spec.clientAuthority needs a cluster that requires TLS';
    return { actions: [], problem: no('AuthorityNotSupported', message) };
  }
  const published = publishedAuthorityOf(world);
  // Clients must learn a new authority of the cluster even while the keyspace is unavailable.
  const refresh = published === undefined ? [] : planRefresh(world, published);
  if (!isOpen || !('users' in stored)) return { actions: refresh };
  if (published === undefined || recorded.join() !== authorityUserOf(resource, published)) {
    return { actions: [...revocations, { type: 'create-authority' }] };
  }
  // A restored keyspace may trust an earlier authority, or none.
  const auth = stored.keyspace?.auth;
  const isTrusted = auth?.enabled && auth.clientAuthorities.join() === published.fingerprint;
  return { actions: isTrusted ? refresh : [{ type: 'trust', pem: published.pem }, ...refresh] };
}

/** The first certificate in the Secret, if the key belongs to it. */
export function publishedAuthorityOf({
  authoritySecret,
}: KeyspaceWorld): (Authority & KeyPair) | undefined {
  const cert = certificatesIn(textIn(authoritySecret, TLS_KEYS.ca))[0]?.toString() ?? '';
  const key = textIn(authoritySecret, AUTHORITY_KEY);
  const chain = chainIn({ cert, key, ca: cert });
  return typeof chain === 'string' ? undefined : { ...chain.authority, cert, key };
}

function planRefresh(world: KeyspaceWorld, pair: KeyPair): readonly KeyspaceAction[] {
  const { cluster, authoritySecret } = world;
  // Wait for a lost trust ConfigMap, because Kamaji restarts its control planes at each change.
  if (authoritySecret === undefined || !cluster.tls?.trusted.length) return [];
  const object = authoritySecretOf(world, pair);
  return isCovered(object, authoritySecret) ? [] : [{ type: 'write', object }];
}
