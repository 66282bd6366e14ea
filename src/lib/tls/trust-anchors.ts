// Makes OpenSSL trust every authority in ca.crt. By default it demands a chain to a self-signed
// root, but an administrator may trust only one intermediate authority below that root.
//
// Node's option `allowPartialTrustChain` is not enough: a TLS server ignores it. Such an authority
// is therefore passed with OpenSSL's explicit trust settings.

import type { X509Certificate } from 'node:crypto';
import { certificatesIn, isSignedBy } from './pem.ts';

export interface TrustOptions {
  readonly ca: string;
  readonly allowPartialTrustChain?: true;
}

const ID_KP = [0x06, 0x08, 0x2b, 0x06, 0x01, 0x05, 0x05, 0x07, 0x03];
/** The extended key usages serverAuth and clientAuth, as text and in DER. */
const PURPOSES = [
  { oid: '1.3.6.1.5.5.7.3.1', der: [...ID_KP, 1] },
  { oid: '1.3.6.1.5.5.7.3.2', der: [...ID_KP, 2] },
] as const;
const SEQUENCE = 0x30;

/** The options of a TLS context that trusts the authorities in `ca` (PEM), and no others. */
export function trustOptions(ca: string): TrustOptions {
  const certificates = certificatesIn(ca);
  // If its issuer is listed too, an authority stays subject to that issuer's constraints.
  const anchors = certificates.filter(
    (one) =>
      one.ca && !one.checkIssued(one) && !certificates.some((other) => isSignedBy(one, other)),
  );
  if (anchors.length === 0) return { ca };
  const pems = certificates.map((one) => (anchors.includes(one) ? toTrustedPem(one) : String(one)));
  // Without the option, OpenSSL ignores the dates of an intermediate anchor. A node's server checks
  // them itself (`peerProblem`).
  return { ca: pems.join(''), allowPartialTrustChain: true };
}

/** The format of `openssl x509 -addtrust`: the certificate, followed by its trusted purposes. */
function toTrustedPem(authority: X509Certificate): string {
  // The settings override the authority's own extended key usage, so they must not exceed it.
  const usages: readonly string[] | undefined = authority.keyUsage;
  const purposes = PURPOSES.filter(({ oid }) => usages?.includes(oid) ?? true);
  const list = purposes.flatMap(({ der }) => der);
  const settings = [SEQUENCE, list.length + 2, SEQUENCE, list.length, ...list];
  const base64 = Buffer.concat([authority.raw, Buffer.from(settings)]).toString('base64');
  const lines = base64.replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`;
}
