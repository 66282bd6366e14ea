// The certificates of the other end of a connection, for checking them again after ca.crt changes.

import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { isSignedBy } from './pem.ts';

const CHAIN_LENGTH_MAX = 8;

/**
 * The other end's certificate, followed by its signers. Empty if it has presented none. Only the
 * certificate itself is listed unless OpenSSL has verified it.
 */
export function presentedChain(socket: TLSSocket): readonly X509Certificate[] {
  const chain: X509Certificate[] = [];
  // Node returns an empty object without a certificate, and null for a closed connection.
  let next: Partial<DetailedPeerCertificate> | null | undefined = socket.getPeerCertificate(
    socket.authorized,
  );
  while (next?.raw !== undefined && chain.length < CHAIN_LENGTH_MAX) {
    const certificate = new X509Certificate(next.raw);
    const last = chain.at(-1);
    // Node links the certificates by their names alone, and a root to itself.
    if (last !== undefined && (last.raw.equals(next.raw) || !isSignedBy(last, certificate))) break;
    chain.push(certificate);
    next = next.issuerCertificate;
  }
  return chain;
}

/** Whether a certificate in ca.crt has signed a link of the chain. */
export function isAnchoredIn(
  chain: readonly X509Certificate[],
  { anchors }: { readonly anchors: readonly X509Certificate[] },
): boolean {
  return chain.some((link) => anchors.some((anchor) => isSignedBy(link, anchor)));
}
