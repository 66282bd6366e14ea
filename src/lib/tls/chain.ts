// Inspects certificates for a program that manages them. It checks keys and signatures, and leaves
// the dates to the caller, who must also handle certificates that have expired.

import { createPrivateKey, type X509Certificate } from 'node:crypto';
import { parseTime } from '../kernel/clock.ts';
import type { TlsFiles } from './directory.ts';
import { alternativeNames } from './identity.ts';
import type { KeyPair } from './issue.ts';
import { certificatesIn, isSignedBy } from './pem.ts';

/** Bounds the input, because the check is quadratic and a tenant controls its own Secret. */
const CERTIFICATES_LENGTH_MAX = 64 * 1_024;

/** A trust anchor: a root or an intermediate. Times are milliseconds since 1970. */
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
  return certificatesIn(pem)
    .filter(({ ca }) => ca)
    .map(toAuthority);
}

/** Returns the pair's authority, or undefined if `issueCertificate` cannot sign with the pair. */
export function signingAuthorityOf({ cert, key }: KeyPair): Authority | undefined {
  const [root] = certificatesIn(cert);
  if (root === undefined || !isRoot(root) || !hasKey(root, key)) return undefined;
  const curve = root.publicKey.asymmetricKeyDetails?.namedCurve;
  return curve === 'prime256v1' ? toAuthority(root) : undefined;
}

/** Returns the chain, or else the reason as a sentence without a subject ("has no ..."). */
export function chainIn({ cert, key, ca }: TlsFiles): Chain | string {
  if (cert.length + ca.length > CERTIFICATES_LENGTH_MAX) {
    return 'has more than 64 KiB of certificates';
  }
  const chain = certificatesIn(cert);
  const [own] = chain;
  if (own === undefined || !hasKey(own, key)) return 'has no certificate with a matching key';
  const path = pathToAnchor(chain, { anchors: certificatesIn(ca) });
  const anchor = path.at(-1);
  if (anchor === undefined) return 'lacks the authority of its certificate in ca.crt';
  return {
    fingerprint: own.fingerprint256,
    uris: alternativeNames(own, 'URI'),
    authority: toAuthority(anchor),
    notBefore: parseTime(own.validFrom) ?? 0,
    notAfter: Math.min(...path.map(({ validTo }) => parseTime(validTo) ?? 0)),
  };
}

/** The chain up to the highest anchor that it reaches, then that anchor. Empty if there is none. */
function pathToAnchor(
  chain: readonly X509Certificate[],
  { anchors }: { readonly anchors: readonly X509Certificate[] },
): readonly X509Certificate[] {
  let path: readonly X509Certificate[] = [];
  for (const [index, link] of chain.entries()) {
    const anchor = anchors.find((one) => isIssuedBy(link, one));
    if (anchor !== undefined) path = [...chain.slice(0, index + 1), anchor];
    const next = chain[index + 1];
    if (next === undefined || !isIssuedBy(link, next)) break;
  }
  return path;
}

function isRoot(certificate: X509Certificate): boolean {
  return isIssuedBy(certificate, certificate);
}

function isIssuedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return issuer.ca && isSignedBy(certificate, issuer);
}

function hasKey(certificate: X509Certificate, key: string): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(key));
  } catch {
    return false; // The text is not a private key.
  }
}

function toAuthority(anchor: X509Certificate): Authority {
  const notAfter = parseTime(anchor.validTo) ?? 0;
  return { fingerprint: anchor.fingerprint256, pem: anchor.toString(), notAfter };
}
