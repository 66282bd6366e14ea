// Decides which user, and role of the same name, the certificate of a keyspace names.

import { checkClientIdentity } from '../../lib/tls/identity.ts';
import { certificatesIn } from '../../lib/tls/pem.ts';
import { clusterIdOf } from '../model/world.ts';
import { keyPairIn } from '../observe/certificates.ts';
import type { KeyspaceInput, KeyspaceWorld } from './keyspace-world.ts';
import { newUserOf, userPrefixOf } from './resource.ts';
import { storedNameOf } from './stored-name.ts';

export type UserInput = KeyspaceInput & Partial<Pick<KeyspaceWorld, 'secret' | 'stored'>>;

/**
 * A resource that was restored with its Secret has a new uid, but its clients already use that
 * Secret's certificate. So the user in the Secret stays, unless the cluster shows it as revoked.
 */
export function userOf(input: UserInput): string {
  const { resource, stored } = input;
  const user = publishedUserOf(input);
  const isRevoked =
    stored &&
    'users' in stored &&
    !stored.users.some(({ name, hasRole }) => name === user && hasRole);
  const isOwn = user.startsWith(userPrefixOf(storedNameOf(resource)));
  return isOwn && !isRevoked ? user : newUserOf(resource);
}

function publishedUserOf({ cluster, secret }: UserInput): string {
  const [certificate] = certificatesIn(keyPairIn(secret).cert);
  const check = certificate && checkClientIdentity(certificate, clusterIdOf(cluster));
  return (check?.type === 'client' && check.identity.name) || '';
}
