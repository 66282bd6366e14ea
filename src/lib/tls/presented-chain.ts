// The certificates of the other end of a connection, for checking them again after ca.crt changes.

import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { isSignedBy } from './pem.ts';

const SIGNERS_MAX = 8;
/** Reading a chain is slow, and in Node 26.8 it also removes the signers from the socket. */
const CHAINS = new WeakMap<TLSSocket, readonly X509Certificate[]>();

/**
 * The other end's certificate, followed by the signers that it has sent. Empty if it has presented
 * none. Only the certificate itself is listed unless OpenSSL has verified it.
 */
export function presentedChain(socket: TLSSocket): readonly X509Certificate[] {
  return CHAINS.getOrInsertComputed(socket, readChain);
}

function readChain(socket: TLSSocket): readonly X509Certificate[] {
  // `getPeerCertificate` would cost ten times as much, because its result must be parsed again.
  const own = socket.getPeerX509Certificate();
  if (own === undefined) return [];
  // Despite its name, `issuerCertificate` is only the next certificate that was sent.
  const others: X509Certificate[] = [];
  for (let next = own.issuerCertificate; next !== undefined; next = next.issuerCertificate)
    if (socket.authorized && others.length < SIGNERS_MAX) others.push(next);
  const chain = [own];
  for (const link of chain) {
    const at = others.findIndex((one) => isSignedBy(link, one));
    if (at >= 0) chain.push(...others.splice(at, 1));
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
