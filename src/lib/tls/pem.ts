// Reads certificates and keys in PEM. OpenSSL silently ignores text that is not a complete
// certificate, which would surface later as a misleading "unknown authority".

import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { reasonOf } from '../kernel/error-text.ts';

/** A certificate, optionally followed by its intermediates, and its private key. Both in PEM. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;

/** Returns an empty list if the text has no certificate, or an incomplete or corrupt one. */
export function certificatesIn(pem: string): readonly X509Certificate[] {
  if (mentionsCertificate(pem.replace(CERTIFICATE, ''))) return [];
  try {
    return parseCertificates(pem);
  } catch {
    return []; // The caller names the file or the option.
  }
}

/** Whether the text has the first or the last line of a certificate. */
export function mentionsCertificate(pem: string): boolean {
  return /-----BEGIN CERT|-----END CERT/.test(pem);
}

export function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

/** Why a client cannot present the pair, or undefined if it can. `names` are for the message. */
export function keyPairProblem({ cert, key }: KeyPair, names: KeyPair): string | undefined {
  const [certificate] = certificatesIn(cert);
  if (certificate === undefined)
    return `${names.cert} is not a PEM certificate${certificateError(cert)}`;
  const privateKey = privateKeyIn(key);
  if (privateKey === undefined) {
    return `${names.key} is not an unencrypted PEM private key${privateKeyError(key)}`;
  }
  if (certificate.checkPrivateKey(privateKey)) return undefined;
  return `${names.key} does not match the first certificate in ${names.cert}`;
}

/** Returns undefined unless the text is a complete, unencrypted private key. */
export function privateKeyIn(pem: string): KeyObject | undefined {
  try {
    return parsePrivateKey(pem);
  } catch {
    return undefined; // The caller names the file or the option.
  }
}

/** OpenSSL's reason for rejecting a certificate in `pem`, as a message suffix, or '' if none. */
export function certificateError(pem: string): string {
  return errorOf(() => parseCertificates(pem));
}

/** Like `certificateError`. OpenSSL's messages contain no part of the key. */
export function privateKeyError(pem: string): string {
  return errorOf(() => parsePrivateKey(pem));
}

function parseCertificates(pem: string): readonly X509Certificate[] {
  return (pem.match(CERTIFICATE) ?? []).map((block) => new X509Certificate(block));
}

function parsePrivateKey(pem: string): KeyObject {
  // The empty passphrase keeps OpenSSL from prompting for one.
  return createPrivateKey({ key: pem, passphrase: '' });
}

function errorOf(parse: () => unknown): string {
  try {
    parse();
    return '';
  } catch (error) {
    return ` (${reasonOf(error)})`;
  }
}
