// When a certificate was issued. Its validity cannot tell, because it is backdated and in whole
// seconds, so `mkv certs` states the time in the subject.

import type { X509Certificate } from 'node:crypto';
import { formatTime, parseTime } from '../kernel/clock.ts';

/** Certificates start in the past, so that a machine with a slow clock accepts them. */
export const BACKDATE_MS = 3_600_000;

/** The organizational unit that states the time. */
export function issueTimeUnit(wallMs: number): string {
  return `Issued ${formatTime(wallMs)}`;
}

/** Without a stated time it is the start of the validity, which can only be too early. */
export function issueTimeOf({ subject, validFrom }: X509Certificate): number {
  const notBefore = parseTime(validFrom) ?? 0;
  const [, stated = ''] = /^OU=Issued (\S+)$/m.exec(subject) ?? [];
  const issuedAt = parseTime(stated) ?? notBefore;
  // Another authority may sign any subject, so the time must fit the validity.
  return Math.floor(issuedAt / 1000) * 1000 === notBefore + BACKDATE_MS ? issuedAt : notBefore;
}
