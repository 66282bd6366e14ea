// Writes the directory of a certificate authority, and issues node and client certificates from it.

import { type KeyObject, randomBytes, type X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { dateProblem } from '../../lib/tls/certificate-problems.ts';
import {
  type ClientIdentity,
  clientUri,
  type NodeIdentity,
  nodeUri,
} from '../../lib/tls/identity.ts';
import { BACKDATE_MS, issueTimeUnit } from '../../lib/tls/issue-time.ts';
import { certificatesIn, privateKeyIn } from '../../lib/tls/pem.ts';
import { usageError } from '../exit-codes.ts';
import { readOptionalPem, writePems } from './certificate-files.ts';

export const DAY_MS = 86_400_000;
export const DEFAULT_DAYS = {
  authority: 3650,
  node: 365,
  user: 90,
  monitor: 365,
  admin: 1,
} as const;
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
  const trusted = await readOptionalPem(directory, 'ca.crt');
  const key = await readOptionalPem(directory, 'ca.key');
  if (trusted === undefined || key === undefined) {
    throw usageError(
      `There is no authority (ca.crt and ca.key) in ${directory}: create one with \`mkv certs authority\`, or specify another with --authority`,
    );
  }
  const privateKey = toPrivateKey(key);
  const certificate =
    privateKey && certificatesIn(trusted).find((one) => one.ca && one.checkPrivateKey(privateKey));
  if (certificate !== undefined) return { directory, certificate, key, trusted };
  throw usageError(
    `${join(directory, 'ca.key')} is not the unencrypted P-256 key of an authority in ca.crt: use a directory from \`mkv certs authority\``,
  );
}

/** Whom a certificate identifies. */
export interface Subject {
  readonly uri: string;
  /** Shown by other tools. Its spaces keep clients from taking it for a host name. */
  readonly commonName: string;
  /** Empty for a client, whose certificate no server can present. */
  readonly hosts: readonly string[];
}

export function nodeSubject(identity: NodeIdentity, hosts: readonly string[]): Subject {
  const commonName = `MatrixKV node ${identity.name ?? `of ${identity.cluster}`}`;
  return { uri: nodeUri(identity), commonName, hosts };
}

export function clientSubject(clusterId: string, identity: ClientIdentity): Subject {
  const commonName = `MatrixKV ${identity.type} ${identity.name ?? `of ${clusterId}`}`;
  return { uri: clientUri(clusterId, identity), commonName, hosts: [] };
}

export interface IssueRequest {
  readonly directory: string;
  readonly subject: Subject;
  readonly days: number;
  /** The existing private key, to keep it. A renewal then takes only one atomic rename. */
  readonly key?: string | undefined;
  /** The directory's ca.crt stays as it is. */
  readonly keepsTrusted?: boolean;
}

/** Returns when the certificate expires, which is never after its authority. */
export async function writeCertificate(
  authority: Authority,
  request: IssueRequest,
): Promise<number> {
  const { directory, subject, days, key, keepsTrusted } = request;
  const { uri, commonName, hosts } = subject;
  const { certificate } = authority;
  if (dateProblem(certificate, Date.now()) !== undefined) {
    throw usageError(
      `The authority in ${authority.directory} is valid only from ${certificate.validFrom} to ${certificate.validTo}: check the clock, or create a new one with \`mkv certs authority\``,
    );
  }
  const notAfter = Math.min(Date.now() + days * DAY_MS, Date.parse(certificate.validTo));
  const { issueCertificate } = await loadIssuer();
  const now = Date.now();
  const issued = await issueCertificate(
    { cert: certificate.toString(), key: authority.key },
    {
      commonName: commonName.slice(0, COMMON_NAME_LENGTH_MAX),
      ...(hosts.length === 0 && { unit: issueTimeUnit(now) }),
      uris: [uri],
      hosts,
      key,
      notBefore: now - BACKDATE_MS,
      notAfter,
      isClientOnly: hosts.length === 0,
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
  const key = privateKeyIn(pem);
  return key?.asymmetricKeyDetails?.namedCurve === 'prime256v1' ? key : undefined;
}

/** Loaded on demand, so that the other commands start without the X.509 library. */
function loadIssuer(): Promise<typeof import('../../lib/tls/issue.ts')> {
  return import('../../lib/tls/issue.ts');
}
