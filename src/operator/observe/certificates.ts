// Reads the certificates in Secrets. Anyone may have edited them, so invalid contents are a result
// and not an error.

import { chainIn, signingAuthorityOf } from '../../lib/tls/chain.ts';
import type { KeyPair } from '../../lib/tls/issue.ts';
import { TLS_ANNOTATIONS, TLS_KEYS } from '../cluster/tls-names.ts';
import type { Secret } from '../kube/objects.ts';
import type { Leaf, OwnAuthorities } from '../model/tls-state.ts';

export function textIn(secret: Secret | undefined, key: string): string {
  return Buffer.from(secret?.data?.[key] ?? '', 'base64').toString();
}

export function keyPairIn(secret: Secret | undefined): KeyPair {
  return { cert: textIn(secret, TLS_KEYS.cert), key: textIn(secret, TLS_KEYS.key) };
}

export function previousKeyPairIn(secret: Secret | undefined): KeyPair {
  return { cert: textIn(secret, TLS_KEYS.previousCert), key: textIn(secret, TLS_KEYS.previousKey) };
}

export function ownAuthoritiesIn(secret: Secret | undefined): OwnAuthorities | undefined {
  const current = signingAuthorityOf(keyPairIn(secret));
  const previous = signingAuthorityOf(previousKeyPairIn(secret));
  const generation = Number(secret?.metadata.annotations?.[TLS_ANNOTATIONS.generation] ?? 1);
  return current && { current, previous, generation };
}

/** Returns the certificate, or why it is unusable. The caller checks its dates. */
export function leafIn(secret: Secret | undefined, uri: string): Leaf | string {
  if (secret === undefined) return 'does not exist';
  const chain = chainIn({ ...keyPairIn(secret), ca: textIn(secret, TLS_KEYS.ca) });
  if (typeof chain === 'string') return chain;
  const { uris, ...leaf } = chain;
  const identities = uris.filter((name) => name.startsWith('matrixkv:'));
  if (identities.join() !== uri) return `has a certificate whose URI is not ${uri}`;
  return { ...leaf, profileHash: secret.metadata.annotations?.[TLS_ANNOTATIONS.profile] };
}
