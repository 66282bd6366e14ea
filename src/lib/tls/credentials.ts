// Validates a node's certificate, key and trusted authorities as one set, so that a node never
// presents a certificate that its peers would reject. No message contains any part of the key.

import { constants, type KeyObject, type X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { duplexPair } from 'node:stream';
import {
  connect,
  createSecureContext,
  createServer,
  type SecureContext,
  type SecureContextOptions,
  type TLSSocket,
} from 'node:tls';
import { parseTime } from '../kernel/clock.ts';
import { invalid } from '../kernel/errors.ts';
import { peerProblem } from './certificate-problems.ts';
import type { TlsFiles } from './directory.ts';
import { checkNodeIdentity } from './identity.ts';
import {
  certificateError,
  certificatesIn,
  mentionsCertificate,
  privateKeyError,
  privateKeyIn,
} from './pem.ts';
import { isAnchoredIn } from './presented-chain.ts';
import { trustOptions } from './trust-anchors.ts';

export interface Credentials {
  readonly files: TlsFiles;
  /** The options behind `context`, for a TLS server, which does not accept a SecureContext. */
  readonly options: SecureContextOptions;
  readonly context: SecureContext;
  /** The validity of the node's certificate, in milliseconds since 1970. */
  readonly notBefore: number;
  readonly notAfter: number;
  /** The earliest expiry among the certificate's intermediates and its authority in ca.crt. */
  readonly authorityNotAfter: number;
  /** The SHA-256 fingerprint of the node's certificate. */
  readonly fingerprint: string;
  /** The SHA-256 fingerprints of the certificates in ca.crt. */
  readonly authorities: readonly string[];
  /** The certificates in ca.crt. */
  readonly anchors: readonly X509Certificate[];
}

export interface CredentialsOwner {
  readonly clusterId: string;
  readonly name: string;
}

/** Rejects with INVALID_ARGUMENT. */
export async function checkCredentials(
  files: TlsFiles,
  { wallMs, ...owner }: CredentialsOwner & { readonly wallMs: number },
): Promise<Credentials> {
  const chain = requireCertificates(files.cert, { file: 'tls.crt' });
  const authorities = requireCertificates(files.ca, { file: 'ca.crt' });
  const [own] = chain;
  if (!own.checkPrivateKey(requirePrivateKey(files.key))) {
    reject(
      'tls.key does not match the first certificate in tls.crt: replace both files, and list ' +
        "the node's certificate before any intermediate",
    );
  }
  checkOwner(own, owner);
  const options = {
    cert: chain.join(''),
    key: files.key,
    ...trustOptions(authorities.join('')),
    minVersion: 'TLSv1.3',
    // A resumed session would skip the verification of the peer's certificate.
    secureOptions: constants.SSL_OP_NO_TICKET,
  } as const;
  const problem = await handshakeProblem(options, { anchors: authorities, wallMs }).catch(
    (error: Error) => error.message,
  );
  if (problem !== undefined) reject(`tls.crt would be rejected by other nodes. ${problem}`);
  return {
    files,
    options,
    context: createSecureContext(options),
    notBefore: parseTime(own.validFrom) ?? 0,
    notAfter: parseTime(own.validTo) ?? 0,
    authorityNotAfter: signersNotAfter(chain, { anchors: authorities }),
    anchors: authorities,
    fingerprint: own.fingerprint256,
    authorities: authorities.map(({ fingerprint256 }) => fingerprint256),
  };
}

/** The signers' earliest expiry. If ca.crt has an authority and its renewal, the later counts. */
function signersNotAfter(
  chain: readonly X509Certificate[],
  { anchors }: Pick<Credentials, 'anchors'>,
): number {
  const notAfter = ({ validTo }: X509Certificate): number => parseTime(validTo) ?? 0;
  const own = anchors.filter((anchor) => isAnchoredIn(chain, { anchors: [anchor] }));
  const intermediates = chain.slice(1).filter((link) => link.subject !== link.issuer);
  // A self-signed certificate has no authority but itself.
  const authority = Math.max(...(own.length > 0 ? own : chain).map(notAfter));
  return Math.min(authority, ...intermediates.map(notAfter));
}

function requireCertificates(
  pem: string,
  { file }: { readonly file: string },
): readonly [X509Certificate, ...X509Certificate[]] {
  const [first, ...others] = certificatesIn(pem);
  if (first !== undefined) return [first, ...others];
  if (mentionsCertificate(pem)) {
    reject(
      `${file} has an incomplete or corrupt certificate: write the file again${certificateError(pem)}`,
    );
  }
  return reject(
    `${file} has no certificate in PEM format, which starts with -----BEGIN CERTIFICATE-----`,
  );
}

function requirePrivateKey(pem: string): KeyObject {
  if (/BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: 4,ENCRYPTED/.test(pem)) {
    reject('tls.key is encrypted: remove its passphrase with `openssl pkey`');
  }
  return (
    privateKeyIn(pem) ??
    reject(`tls.key has no complete private key in PEM format${privateKeyError(pem)}`)
  );
}

function checkOwner(certificate: X509Certificate, { clusterId, name }: CredentialsOwner): void {
  const check = checkNodeIdentity(certificate, clusterId);
  if (check.type === 'rejected') reject(`tls.crt does not identify this node. ${check.reason}`);
  const named = check.identity.name ?? name;
  if (named === name) return;
  reject(`tls.crt is for node ${named}, but this node is ${name}: use this node's certificate`);
}

/** Connects the set to itself in memory, so that OpenSSL verifies it as a server and a client. */
async function handshakeProblem(
  options: SecureContextOptions,
  trust: Pick<Credentials, 'anchors'> & { readonly wallMs: number },
): Promise<string | undefined> {
  const server = createServer({ ...options, requestCert: true, rejectUnauthorized: false });
  const accepted = new Promise<TLSSocket>((resolve, fail) => {
    server.on('secureConnection', resolve).on('tlsClientError', fail);
  });
  const [near, far] = duplexPair();
  const client = connect({
    ...options,
    socket: near,
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  });
  server.emit('connection', far);
  try {
    const [peer] = await Promise.all([accepted, once(client, 'secureConnect')]);
    peer.on('error', () => {}); // The result is known, and the connection is about to be destroyed.
    return peerProblem(client, trust) ?? peerProblem(peer, trust);
  } finally {
    client.on('error', () => {}).destroy();
    far.destroy();
  }
}

function reject(text: string): never {
  throw invalid(text);
}
