// Reads a list of certificates in PEM. OpenSSL silently ignores text that is not a complete
// certificate, which would surface later as a misleading "unknown authority".

import { X509Certificate } from 'node:crypto';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;

/** Returns an empty list if the text has no certificate, or an incomplete or corrupt one. */
export function certificatesIn(pem: string): readonly X509Certificate[] {
  if (mentionsCertificate(pem.replace(CERTIFICATE, ''))) return [];
  try {
    return (pem.match(CERTIFICATE) ?? []).map((block) => new X509Certificate(block));
  } catch {
    return []; // The caller names the file or the option.
  }
}

/** Whether the text has the first or the last line of a certificate. */
export function mentionsCertificate(pem: string): boolean {
  return /-----BEGIN CERT|-----END CERT/.test(pem);
}
