// Explains why a certificate failed verification: OpenSSL's code alone names neither the
// certificate nor the remedy.

import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { formatTime, parseTime } from '../kernel/clock.ts';
import { alternativeNames } from './identity.ts';
import { isAnchoredIn, presentedChain } from './presented-chain.ts';

const UNKNOWN_AUTHORITY: readonly string[] = [
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'CERT_SIGNATURE_FAILURE',
];

const AUTHORITY_OUT_OF_DATE =
  'The authority of the certificate has expired or is not valid yet: check the clock, or replace the authority';

const ADVICE_FOR_NODES =
  'use a certificate from an authority in ca.crt. Add an authority there only if it is new, and never one that was replaced';

/** Bounds the issuer in messages, because anyone can present a certificate with a 100 KB name. */
const ISSUER_LENGTH_MAX = 256;

/** Why the other end's certificate is not trusted, or undefined if it is. */
export function verificationProblem(
  socket: TLSSocket,
  { wallMs, authorityAdvice }: { readonly wallMs: number; readonly authorityAdvice: string },
): string | undefined {
  const [certificate] = presentedChain(socket);
  // Checked first, because Node marks a resumed session without a certificate as authorized.
  if (certificate === undefined) return 'No certificate was presented';
  if (socket.authorized) return dateProblem(certificate, wallMs);
  // Node's types declare an Error, but the value is OpenSSL's code.
  const code = String(socket.authorizationError);
  if (UNKNOWN_AUTHORITY.includes(code)) {
    const issuer = describeIssuer(certificate);
    return `Certificate is signed by ${issuer}, which is not a trusted authority: ${authorityAdvice} (${code})`;
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return `${hostProblem(certificate)} (${code})`;
  const problem = dateProblem(certificate, wallMs);
  if (problem !== undefined) return `${problem} (${code})`;
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID') {
    return `${AUTHORITY_OUT_OF_DATE} (${code})`;
  }
  return `Certificate cannot be verified (${code}): it must be issued for both server and client authentication by an authority in ca.crt`;
}

/** Adds a check that Node's TLS server skips: the dates of an intermediate authority in ca.crt. */
export function peerProblem(
  socket: TLSSocket,
  { anchors, wallMs }: { readonly anchors: readonly X509Certificate[]; readonly wallMs: number },
): string | undefined {
  const problem = verificationProblem(socket, { wallMs, authorityAdvice: ADVICE_FOR_NODES });
  if (problem !== undefined) return problem;
  const valid = anchors.filter((anchor) => dateProblem(anchor, wallMs) === undefined);
  if (valid.length === anchors.length) return undefined;
  const chain = presentedChain(socket);
  const isOutOfDate = isAnchoredIn(chain, { anchors }) && !isAnchoredIn(chain, { anchors: valid });
  return isOutOfDate ? AUTHORITY_OUT_OF_DATE : undefined;
}

/** Why the certificate is not valid at this time, or undefined if it is. */
export function dateProblem(certificate: X509Certificate, wallMs: number): string | undefined {
  const notBefore = parseTime(certificate.validFrom) ?? 0;
  const notAfter = parseTime(certificate.validTo) ?? 0;
  if (wallMs > notAfter) {
    return `Certificate expired at ${formatTime(notAfter)}: renew tls.crt, which the node reloads without a restart`;
  }
  if (wallMs >= notBefore) return undefined;
  return `Certificate is not valid before ${formatTime(notBefore)}: check the clocks of both machines`;
}

/** Despite its type, the issuer is undefined if its name is empty. */
function describeIssuer({ issuer = '' }: X509Certificate): string {
  const isLong = issuer.length > ISSUER_LENGTH_MAX;
  return JSON.stringify(isLong ? `${issuer.slice(0, ISSUER_LENGTH_MAX)}...` : issuer);
}

function hostProblem(certificate: X509Certificate): string {
  const hosts = [
    ...alternativeNames(certificate, 'DNS'),
    ...alternativeNames(certificate, 'IP Address'),
  ];
  const names = hosts.length === 0 ? 'no host' : `only ${hosts.join(', ')}`;
  return `Certificate is valid for ${names}: connect by one of its names, or issue a certificate that includes this host`;
}
