// Inspects certificates for a program that manages them. It checks keys and signatures, and leaves
// the dates to the caller, who must also handle certificates that have expired.

import { createPrivateKey, type X509Certificate } from 'node:crypto';
import { parseTime } from '../kernel/clock.ts';
import type { TlsFiles } from './directory.ts';
import { alternativeNames } from './identity.ts';
import type { KeyPair } from './issue.ts';
import { certificatesIn } from './pem.ts';

/** A root certificate. Times are milliseconds since 1970. */
export interface Authority {
  readonly fingerprint: string;
  readonly pem: string;
  readonly notAfter: number;
}

/** A certificate that has its key and a chain to its authority. */
export interface Chain {
  readonly fingerprint: string;
  readonly uris: readonly string[];
  readonly authority: Authority;
  readonly notBefore: number;
  /** The earliest expiry in the chain. */
  readonly notAfter: number;
}

export function authoritiesIn(pem: string): readonly Authority[] {
  return certificatesIn(pem).filter(isRoot).map(toAuthority);
}

/** Undefined unless `issueCertificate` can sign with the pair. */
export function signingAuthorityOf({ cert, key }: KeyPair): Authority | undefined {
  const [root] = certificatesIn(cert);
  if (root === undefined || !isRoot(root) || !hasKey(root, key)) return undefined;
  const curve = root.publicKey.asymmetricKeyDetails?.namedCurve;
  return curve === 'prime256v1' ? toAuthority(root) : undefined;
}

/** Returns the chain, or the end of a sentence about the files that says why they have none. */
export function chainIn({ cert, key, ca }: TlsFiles): Chain | string {
  const chain = certificatesIn(cert);
  const [own] = chain;
  if (own === undefined || !hasKey(own, key)) return 'has no certificate with a matching key';
  const leadsTo = (root: X509Certificate): boolean =>
    chain.every((certificate, index) => isSignedBy(certificate, chain[index + 1] ?? root));
  const root = certificatesIn(ca).filter(isRoot).find(leadsTo);
  if (root === undefined) return 'lacks the root authority of its certificate in ca.crt';
  return {
    fingerprint: own.fingerprint256,
    uris: alternativeNames(own, 'URI'),
    authority: toAuthority(root),
    notBefore: parseTime(own.validFrom) ?? 0,
    notAfter: Math.min(...[...chain, root].map(({ validTo }) => parseTime(validTo) ?? 0)),
  };
}

function isRoot(certificate: X509Certificate): boolean {
  return isSignedBy(certificate, certificate);
}

function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return issuer.ca && certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

function hasKey(certificate: X509Certificate, key: string): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(key));
  } catch {
    return false; // The text is not a private key.
  }
}

function toAuthority(root: X509Certificate): Authority {
  const notAfter = parseTime(root.validTo) ?? 0;
  return { fingerprint: root.fingerprint256, pem: root.toString(), notAfter };
}
