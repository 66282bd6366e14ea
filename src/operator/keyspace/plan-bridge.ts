// Plans the Secret of a keyspace during a move. A cluster accepts only its own certificates, so the
// client certificate comes from the keyspace's authority, which moves with it (ADR 0086). Pure.

import { validityUnder } from '../../lib/tls/client-authority.ts';
import { certificatesIn } from '../../lib/tls/pem.ts';
import { keyPairIn } from '../observe/certificates.ts';
import { clientProfileOf, secretOf, trustedPemOf, withKeyPair } from './keyspace-objects.ts';
import { existingIn, type KeyspacePlan, type KeyspaceWorld } from './keyspace-world.ts';
import { publishedAuthorityOf } from './plan-authority.ts';
import { clientTlsOf, planWrite } from './plan-secret.ts';
import { hasClientAuthority } from './resource.ts';

/** Undefined unless the keyspace is moving, and has an authority. */
export function planBridge(world: KeyspaceWorld): KeyspacePlan | undefined {
  const { resource, cluster, destination, secret } = world;
  const tls = clientTlsOf(cluster);
  const authority = hasClientAuthority(resource) ? publishedAuthorityOf(world) : undefined;
  if (destination === undefined || tls === undefined || authority === undefined) return undefined;
  const object = secretOf(resource, trustedPemOf(world));
  const [certificate] = certificatesIn(keyPairIn(secret).cert);
  const expiresAt = (certificate && validityUnder(certificate, authority.pem)?.notAfter) ?? 0;
  if (expiresAt - cluster.now > tls.spec.durationMs / 3)
    return { actions: planWrite(withKeyPair(object, keyPairIn(secret)), world) };
  // Clients may load the certificate at once, so the keyspace must already accept it.
  const trusted = existingIn(world)?.keyspace.auth?.clientAuthorities;
  if (trusted?.includes(authority.fingerprint) !== true) return undefined;
  // The URI only remembers the cluster's user, which clients with the last certificate still are.
  const profile = { ...clientProfileOf(world, tls.spec), commonName: 'root' };
  return { actions: [{ type: 'issue-bridge', object, profile, authority }] };
}
