// Creates certificate authorities and certificates. Only this file imports @peculiar/x509, which is
// slow to load, so callers import it on demand.

import 'reflect-metadata';
import { createPrivateKey, createPublicKey, KeyObject } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';
import type { KeyPair } from './pem.ts';

export type { KeyPair };

export interface Validity {
  /** Milliseconds since 1970. */
  readonly notBefore: number;
  readonly notAfter: number;
}

export interface CertificateRequest extends Validity {
  readonly commonName: string;
  /** The organizational unit of the subject. */
  readonly unit?: string;
  readonly uris: readonly string[];
  /** DNS names and IP addresses. */
  readonly hosts: readonly string[];
  /** The P-256 key to certify, in PEM. Default: a new one. */
  readonly key?: string | undefined;
  /** Omits the serverAuth usage. By default both servers and clients can use the certificate. */
  readonly isClientOnly?: boolean;
}

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const RSA = {
  name: 'RSASSA-PKCS1-v1_5',
  modulusLength: 3072,
  publicExponent: Uint8Array.of(1, 0, 1),
  hash: 'SHA-256',
} as const;
type KeyAlgorithm = typeof ALGORITHM | typeof RSA;
const { keyCertSign, cRLSign, digitalSignature } = x509.KeyUsageFlags;

/** With `isRsa`, the key is in PKCS #1, for other programs that can read nothing else. */
export async function createAuthority(
  request: Validity & { readonly commonName: string; readonly isRsa?: boolean },
): Promise<KeyPair> {
  const algorithm = request.isRsa === true ? RSA : ALGORITHM;
  const keys = await generateKeys(algorithm);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    ...datesOf(request),
    name: [{ CN: [request.commonName] }],
    signingAlgorithm: algorithm,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(keyCertSign | cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return toKeyPair(certificate, keys.privateKey);
}

/** The authority must have a P-256 or an RSA key. */
export async function issueCertificate(
  authority: KeyPair,
  request: CertificateRequest,
): Promise<KeyPair> {
  const issuer = new x509.X509Certificate(authority.cert);
  const keys = await (request.key === undefined ? generateKeys() : importKeys(request.key));
  const algorithm = createPrivateKey(authority.key).asymmetricKeyType === 'rsa' ? RSA : ALGORITHM;
  const certificate = await x509.X509CertificateGenerator.create({
    ...datesOf(request),
    subject: [...(request.unit ? [{ OU: [request.unit] }] : []), { CN: [request.commonName] }],
    issuer: issuer.subjectName,
    signingAlgorithm: algorithm,
    publicKey: keys.publicKey,
    signingKey: (await importKeys(authority.key, algorithm)).privateKey,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([
        ...(request.isClientOnly === true ? [] : [x509.ExtendedKeyUsage.serverAuth]),
        x509.ExtendedKeyUsage.clientAuth,
      ]),
      new x509.SubjectAlternativeNameExtension([
        ...request.uris.map((value) => ({ type: 'url', value }) as const),
        ...request.hosts.map((value) => ({ type: isIP(value) ? 'ip' : 'dns', value }) as const),
      ]),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
    ],
  });
  return toKeyPair(certificate, keys.privateKey);
}

function generateKeys(algorithm: KeyAlgorithm = ALGORITHM): Promise<CryptoKeyPair> {
  return crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
}

async function importKeys(
  pem: string,
  algorithm: KeyAlgorithm = ALGORITHM,
): Promise<CryptoKeyPair> {
  const pkcs8 = createPrivateKey(pem).export({ type: 'pkcs8', format: 'der' });
  const spki = createPublicKey(pem).export({ type: 'spki', format: 'der' });
  return {
    privateKey: await crypto.subtle.importKey('pkcs8', pkcs8, algorithm, true, ['sign']),
    publicKey: await crypto.subtle.importKey('spki', spki, algorithm, true, ['verify']),
  };
}

function datesOf({ notBefore, notAfter }: Validity): { notBefore: Date; notAfter: Date } {
  return { notBefore: new Date(notBefore), notAfter: new Date(notAfter) };
}

function toKeyPair(certificate: x509.X509Certificate, privateKey: CryptoKey): KeyPair {
  const type = privateKey.algorithm.name === RSA.name ? 'pkcs1' : 'pkcs8';
  const key = KeyObject.from(privateKey).export({ type, format: 'pem' }).toString();
  return { cert: `${certificate.toString('pem')}\n`, key };
}
