// The certificates of `mkv local --tls`: the authority in DIR/tls, and one directory for each node
// below it. Valid certificates are kept, because a browser remembers its exception by certificate.

import type { X509Certificate } from 'node:crypto';
import { dateProblem } from '../../tls/certificate-problems.ts';
import { alternativeNames, nodeUri } from '../../tls/identity.ts';
import { certificatesIn } from '../../tls/pem.ts';
import { readPem } from '../certs/certificate-files.ts';
import {
  type Authority,
  DAY_MS,
  DEFAULT_DAYS,
  type NodeRequest,
  readAuthority,
  toPrivateKey,
  writeAuthority,
  writeNode,
} from '../certs/issuing.ts';
import { CliError } from '../exit-codes.ts';
import type { LocalCluster } from './cluster-file.ts';
import { authorityDirectoryOf, tlsDirectoryOf } from './directory.ts';
import { LOCAL_HOST } from './ports.ts';

const RENEW_BEFORE_MS = 60 * DAY_MS;

/** Issues whatever is missing or expires soon. No node may be running. Returns ca.crt. */
export async function provideCertificates(
  directory: string,
  { cluster, note }: { readonly cluster: LocalCluster; readonly note: (line: string) => void },
): Promise<string> {
  const authority = await provideAuthority(authorityDirectoryOf(directory), note);
  for (const { name } of cluster.nodes) {
    const request = {
      directory: tlsDirectoryOf(directory, name),
      identity: { cluster: cluster.clusterId, name },
      hosts: ['localhost', LOCAL_HOST, '::1'],
      days: DEFAULT_DAYS.node,
    };
    if (!(await isUsable(request, authority))) await writeNode(authority, request);
  }
  return authority.trusted;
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
  if ((await readPem(directory, 'ca.crt')) !== undefined) {
    note(
      `Replacing the expiring or unusable authority in ${directory}: clients need the new ca.crt`,
    );
  }
  return await writeAuthority(directory, DEFAULT_DAYS.authority);
}

async function isUsable(
  { directory, identity }: NodeRequest,
  authority: Authority,
): Promise<boolean> {
  const [certificate] = certificatesIn((await readPem(directory, 'tls.crt')) ?? '');
  const key = toPrivateKey((await readPem(directory, 'tls.key')) ?? '');
  if (certificate === undefined || key === undefined) return false;
  return (
    isFresh(certificate) &&
    certificate.checkPrivateKey(key) &&
    certificate.verify(authority.certificate.publicKey) &&
    certificate.checkIP(LOCAL_HOST) !== undefined &&
    alternativeNames(certificate, 'URI').includes(nodeUri(identity)) &&
    (await readPem(directory, 'ca.crt')) === authority.trusted
  );
}

function isFresh(certificate: X509Certificate): boolean {
  const now = Date.now();
  return [now, now + RENEW_BEFORE_MS].every((at) => dateProblem(certificate, at) === undefined);
}
