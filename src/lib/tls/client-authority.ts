// Checks a client certificate against the authorities of one keyspace. OpenSSL never trusts those,
// so their certificates are worth nothing elsewhere. The handshake has proved only that the client
// holds the key.

import type { X509Certificate } from 'node:crypto';
import { parseTime } from '../kernel/clock.ts';
import { certificatesIn, isSignedBy } from './pem.ts';

export type Certificate = X509Certificate;

/** Milliseconds since 1970. */
export interface Validity {
  readonly notBefore: number;
  readonly notAfter: number;
}

const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';

/** Undefined unless one of the authorities signed the certificate directly, for client use. */
export function validityUnder(certificate: Certificate, authorities: string): Validity | undefined {
  const issuer = certificatesIn(authorities)
    .filter((one) => one.ca && isSignedBy(certificate, one))
    .sort((a, b) => timeOf(b.validTo) - timeOf(a.validTo))[0];
  if (issuer === undefined || ![certificate, issuer].every(isForClients)) return undefined;
  return {
    notBefore: Math.max(timeOf(certificate.validFrom), timeOf(issuer.validFrom)),
    notAfter: Math.min(timeOf(certificate.validTo), timeOf(issuer.validTo)),
  };
}

/** Returns the last of several common names, as Go does, or '' if there is none. */
export function commonNameOf(certificate: Certificate, of: 'subject' | 'issuer'): string {
  const names: string | readonly string[] = certificate.toLegacyObject()[of]?.CN ?? [];
  return [names].flat().at(-1) ?? '';
}

function isForClients(certificate: Certificate): boolean {
  const usages: readonly string[] | undefined = certificate.keyUsage;
  return usages?.includes(CLIENT_AUTH) ?? true;
}

function timeOf(text: string): number {
  return parseTime(text) ?? 0;
}
