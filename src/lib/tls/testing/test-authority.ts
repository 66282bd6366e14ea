// A certificate authority for tests, which also issues the certificates that must be rejected.

import 'reflect-metadata';
import { createPrivateKey, KeyObject } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as x509 from '@peculiar/x509';
import {
  type CertificateRequest,
  createAuthority,
  issueCertificate,
  type KeyPair,
} from '../issue.ts';

export const DAY_MS = 86_400_000;
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

export interface TestCredentials extends KeyPair {
  readonly ca: string;
}

export interface HierarchyOptions {
  /** Default: none, which creates a root. */
  readonly parent?: TestAuthority;
  readonly notAfter?: number;
  /** The extended key usages, as object identifiers. Default: any. */
  readonly usages?: readonly string[];
}

export class TestAuthority {
  readonly #pair: KeyPair;

  private constructor(pair: KeyPair) {
    this.#pair = pair;
  }

  static async create(commonName = 'test authority'): Promise<TestAuthority> {
    const validity = { notBefore: Date.now() - 30 * DAY_MS, notAfter: Date.now() + 30 * DAY_MS };
    return new TestAuthority(await createAuthority({ commonName, ...validity }));
  }

  /** An authority that may sign further authorities, unlike those of `create`. */
  static async inHierarchy(
    commonName: string,
    { parent, notAfter = Date.now() + 30 * DAY_MS, usages }: HierarchyOptions = {},
  ): Promise<TestAuthority> {
    const keys = await crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
    const subject = `CN=${commonName}`;
    const certificate = await x509.X509CertificateGenerator.create({
      subject,
      issuer: parent ? new x509.X509Certificate(parent.cert).subject : subject,
      notBefore: new Date(Date.now() - 30 * DAY_MS),
      notAfter: new Date(notAfter),
      signingAlgorithm: ALGORITHM,
      publicKey: keys.publicKey,
      signingKey: parent ? await parent.#signingKey() : keys.privateKey,
      extensions: [
        new x509.BasicConstraintsExtension(true, undefined, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
        ...(usages ? [new x509.ExtendedKeyUsageExtension([...usages])] : []),
      ],
    });
    const key = KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' }).toString();
    return new TestAuthority({ cert: `${certificate.toString('pem')}\n`, key });
  }

  get cert(): string {
    return this.#pair.cert;
  }

  get key(): string {
    return this.#pair.key;
  }

  /** By default, the certificate is currently valid for the loopback addresses. */
  async issue(uri: string, changes: Partial<CertificateRequest> = {}): Promise<TestCredentials> {
    const pair = await issueCertificate(this.#pair, {
      commonName: 'test',
      uris: [uri],
      hosts: ['localhost', '127.0.0.1', '::1'],
      notBefore: Date.now() - DAY_MS,
      notAfter: Date.now() + DAY_MS,
      ...changes,
    });
    return { ...pair, ca: this.cert };
  }

  /** Like cert-manager, which also appends an intermediate authority to tls.crt. */
  async issueWithChain(uri: string): Promise<TestCredentials> {
    const files = await this.issue(uri);
    return { ...files, cert: files.cert + this.cert };
  }

  #signingKey(): Promise<CryptoKey> {
    const pkcs8 = createPrivateKey(this.#pair.key).export({ type: 'pkcs8', format: 'der' });
    return crypto.subtle.importKey('pkcs8', pkcs8, ALGORITHM, false, ['sign']);
  }
}

/** A certificate with only a common name, from the first authority in `cert`, whose key is RSA. */
export async function issueWithRsa({ cert, key }: KeyPair, commonName: string): Promise<KeyPair> {
  const signingAlgorithm = { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' };
  const pkcs8 = createPrivateKey(key).export({ type: 'pkcs8', format: 'der' });
  const keys = await crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: `CN=${commonName}`,
    issuer: new x509.X509Certificate(x509.PemConverter.decodeFirst(cert)).subjectName,
    notBefore: new Date(Date.now() - DAY_MS),
    notAfter: new Date(Date.now() + 3650 * DAY_MS),
    signingAlgorithm,
    publicKey: keys.publicKey,
    signingKey: await crypto.subtle.importKey('pkcs8', pkcs8, signingAlgorithm, false, ['sign']),
  });
  const own = KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' });
  return { cert: certificate.toString('pem'), key: own.toString() };
}

/** Writes the files that `--tls-dir` names. */
export async function writeTlsDirectory(
  directory: string,
  { cert, key, ca }: TestCredentials,
): Promise<void> {
  await mkdir(directory, { recursive: true });
  await writeFile(join(directory, 'tls.crt'), cert);
  await writeFile(join(directory, 'tls.key'), key);
  await writeFile(join(directory, 'ca.crt'), ca);
}
