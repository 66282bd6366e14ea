// A certificate authority for tests, which also issues the certificates that must be rejected.

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type CertificateRequest,
  createAuthority,
  issueCertificate,
  type KeyPair,
} from '../issue.ts';

export const DAY_MS = 86_400_000;

export interface TestCredentials extends KeyPair {
  readonly ca: string;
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

  get cert(): string {
    return this.#pair.cert;
  }

  /** By default, the certificate is currently valid for the loopback addresses. */
  async issue(uri: string, changes: Partial<CertificateRequest> = {}): Promise<TestCredentials> {
    const pair = await issueCertificate(this.#pair, {
      ...{ commonName: 'test', uris: [uri], hosts: ['localhost', '127.0.0.1', '::1'] },
      ...{ notBefore: Date.now() - DAY_MS, notAfter: Date.now() + DAY_MS },
      ...changes,
    });
    return { ...pair, ca: this.cert };
  }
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
