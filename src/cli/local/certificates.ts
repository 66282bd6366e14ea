// The certificates of `mkv local --tls`: the authority in DIR/tls, and one directory for each node
// and for the admin below it. Valid certificates are kept, because a browser remembers its
// exception by certificate.

import type { X509Certificate } from 'node:crypto';
import { dateProblem } from '../../lib/tls/certificate-problems.ts';
import { alternativeNames } from '../../lib/tls/identity.ts';
import { certificatesIn } from '../../lib/tls/pem.ts';
import { readOptionalPem } from '../certs/certificate-files.ts';
import {
  type Authority,
  clientSubject,
  DAY_MS,
  DEFAULT_DAYS,
  type IssueRequest,
  nodeSubject,
  readAuthority,
  type Subject,
  toPrivateKey,
  writeAuthority,
  writeCertificate,
} from '../certs/issuing.ts';
import { findKeyPair } from '../credentials.ts';
import { CliError } from '../exit-codes.ts';
import type { Security } from '../http/endpoints.ts';
import type { LocalCluster } from './cluster-file.ts';
import { authorityDirectoryOf, clientDirectoryOf, tlsDirectoryOf } from './directory.ts';
import { LOCAL_HOST } from './ports.ts';

const RENEW_BEFORE_MS = 60 * DAY_MS;

/**
 * Issues whatever is missing or expires soon. No node may be running. Returns what the supervisor
 * needs to call the nodes.
 */
export async function provideCertificates(
  directory: string,
  { cluster, note }: { readonly cluster: LocalCluster; readonly note: (line: string) => void },
): Promise<Security> {
  const authority = await provideAuthority(authorityDirectoryOf(directory), note);
  const provide = async (path: string, subject: Subject): Promise<void> => {
    // The admin certificate lasts as long as a node's, because the authority's key is next to it.
    const request = { directory: path, subject, days: DEFAULT_DAYS.node };
    if (!(await isUsable(request, authority))) await writeCertificate(authority, request);
  };
  const { clusterId } = cluster;
  for (const { name } of cluster.nodes) {
    const subject = nodeSubject({ cluster: clusterId, name }, ['localhost', LOCAL_HOST, '::1']);
    await provide(tlsDirectoryOf(directory, name), subject);
  }
  const ca = async (): Promise<string> => authority.trusted;
  if (cluster.isAuth !== true) return { ca };
  const admin = clientDirectoryOf(directory, cluster);
  await provide(admin, clientSubject(clusterId, { type: 'admin' }));
  return { ca, keyPair: await findKeyPair(admin) };
}

async function provideAuthority(
  directory: string,
  note: (line: string) => void,
): Promise<Authority> {
  try {
    const authority = await readAuthority(directory);
    if (isFresh(authority.certificate)) return authority;
  } catch (error) {
    // A missing or corrupt authority is replaced, but not one that merely cannot be read.
    if (!(error instanceof CliError && error.code === 'INVALID_ARGUMENT')) throw error;
  }
  if ((await readOptionalPem(directory, 'ca.crt')) !== undefined) {
    note(
      `Replacing the expiring or unusable authority in ${directory}: clients need the new ca.crt`,
    );
  }
  return await writeAuthority(directory, DEFAULT_DAYS.authority);
}

async function isUsable(
  { directory, subject }: IssueRequest,
  authority: Authority,
): Promise<boolean> {
  const [certificate] = certificatesIn((await readOptionalPem(directory, 'tls.crt')) ?? '');
  const key = toPrivateKey((await readOptionalPem(directory, 'tls.key')) ?? '');
  if (certificate === undefined || key === undefined) return false;
  return (
    isFresh(certificate) &&
    certificate.checkPrivateKey(key) &&
    certificate.verify(authority.certificate.publicKey) &&
    (subject.hosts.length === 0 || certificate.checkIP(LOCAL_HOST) !== undefined) &&
    alternativeNames(certificate, 'URI').includes(subject.uri) &&
    (await readOptionalPem(directory, 'ca.crt')) === authority.trusted
  );
}

function isFresh(certificate: X509Certificate): boolean {
  const now = Date.now();
  return [now, now + RENEW_BEFORE_MS].every((at) => dateProblem(certificate, at) === undefined);
}
