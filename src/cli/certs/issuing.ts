// Creates the directory of an authority, and issues node directories from it.

import { createPrivateKey, type KeyObject, randomBytes, type X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { dateProblem } from '../../tls/certificate-problems.ts';
import { type NodeIdentity, nodeUri } from '../../tls/identity.ts';
import { certificatesIn } from '../../tls/pem.ts';
import { CliError } from '../exit-codes.ts';
import { readPem, writePems } from './certificate-files.ts';

export const DAY_MS = 86_400_000;
export const DEFAULT_DAYS = { authority: 3650, node: 365 } as const;
/** Certificates start in the past, so that a machine with a slow clock accepts them. */
const BACKDATE_MS = 3_600_000;
/** RFC 5280, appendix A.1. */
const COMMON_NAME_LENGTH_MAX = 64;

export interface Authority {
  readonly directory: string;
  readonly certificate: X509Certificate;
  readonly key: string;
  /** All of ca.crt, which may list further authorities. */
  readonly trusted: string;
}

/** Replaces an existing authority. */
export async function writeAuthority(directory: string, days: number): Promise<Authority> {
  const { createAuthority } = await loadIssuer();
  const { cert, key } = await createAuthority({
    // OpenSSL looks up an issuer by name, so two authorities in one ca.crt need different names.
    commonName: `MatrixKV authority ${randomBytes(6).toString('hex')}`,
    notBefore: Date.now() - BACKDATE_MS,
    notAfter: Date.now() + days * DAY_MS,
  });
  await writePems(directory, { 'ca.key': key, 'ca.crt': cert });
  return await readAuthority(directory);
}

export async function readAuthority(directory: string): Promise<Authority> {
  const trusted = await readPem(directory, 'ca.crt');
  const key = await readPem(directory, 'ca.key');
  if (trusted === undefined || key === undefined) {
    throw new CliError(
      'usage',
      `There is no authority (ca.crt and ca.key) in ${directory}: create one with \`mkv certs authority\`, or specify another with --authority`,
    );
  }
  const privateKey = toPrivateKey(key);
  const certificate =
    privateKey && certificatesIn(trusted).find((one) => one.ca && one.checkPrivateKey(privateKey));
  if (certificate !== undefined) return { directory, certificate, key, trusted };
  throw new CliError(
    'usage',
    `${join(directory, 'ca.key')} is not the unencrypted P-256 key of an authority in ca.crt: use a directory from \`mkv certs authority\``,
  );
}

export interface NodeRequest {
  readonly directory: string;
  readonly identity: NodeIdentity;
  readonly hosts: readonly string[];
  readonly days: number;
  /** The key in the directory, to keep it. Then one rename renews the node. */
  readonly key?: string | undefined;
  /** The directory's ca.crt stays as it is. */
  readonly keepsTrusted?: boolean;
}

/** Returns when the certificate expires, which is never after its authority. */
export async function writeNode(authority: Authority, request: NodeRequest): Promise<number> {
  const { directory, identity, hosts, days, key, keepsTrusted } = request;
  const { certificate } = authority;
  if (dateProblem(certificate, Date.now()) !== undefined) {
    throw new CliError(
      'usage',
      `The authority in ${authority.directory} is valid only from ${certificate.validFrom} to ${certificate.validTo}: check the clock, or create a new one with \`mkv certs authority\``,
    );
  }
  const notAfter = Math.min(Date.now() + days * DAY_MS, Date.parse(certificate.validTo));
  const { issueCertificate } = await loadIssuer();
  // The spaces keep clients from taking the common name for a host name.
  const commonName = `MatrixKV node ${identity.name ?? `of ${identity.cluster}`}`;
  const issued = await issueCertificate(
    { cert: certificate.toString(), key: authority.key },
    {
      commonName: commonName.slice(0, COMMON_NAME_LENGTH_MAX),
      ...{ uris: [nodeUri(identity)], hosts, key, notBefore: Date.now() - BACKDATE_MS, notAfter },
    },
  );
  await writePems(directory, {
    ...(keepsTrusted !== true && { 'ca.crt': authority.trusted }),
    ...(key === undefined && { 'tls.key': issued.key }),
    'tls.crt': issued.cert,
  });
  return notAfter;
}

/** Returns undefined unless the text is a key of the only type that `issue.ts` supports. */
export function toPrivateKey(pem: string): KeyObject | undefined {
  try {
    // With a passphrase, OpenSSL does not prompt for one.
    const key = createPrivateKey({ key: pem, passphrase: '' });
    return key.asymmetricKeyDetails?.namedCurve === 'prime256v1' ? key : undefined;
  } catch {
    return undefined; // The caller names the file.
  }
}

async function loadIssuer(): Promise<typeof import('../../tls/issue.ts')> {
  try {
    return await import('../../tls/issue.ts');
  } catch (error) {
    const reason = CliError.from(error).message;
    throw new CliError('failed', `Creating certificates needs Node 20.19 or newer (${reason})`);
  }
}
