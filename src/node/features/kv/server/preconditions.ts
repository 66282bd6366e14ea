// Maps versions to entity tags. A key's version is its strong ETag, so compare-and-set is standard
// HTTP: `If-Match: "17"` overwrites only that version, `If-Match: *` requires that the key exists,
// and `If-None-Match: *` requires that it does not (RFC 9110, 13.1).

import type { Precondition } from '../../../../lib/api/kv/kv-types.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import type { Headers } from '../../../server/routes/route.ts';
import { headerOf } from '../../../server/routes/route.ts';

const STRONG_TAG = /^"([1-9]\d{0,15})"$/;
const TAG_LIST = /^[\s,]*(?:(?:W\/)?"[^"]*"[\s,]*)*$/;

export function entityTag(version: number): string {
  return `"${version}"`;
}

/** The precondition of a write. An ambiguous header is rejected, never ignored. */
export function writePrecondition(headers: Headers): Precondition | undefined {
  const ifMatch = headerOf(headers, 'if-match')?.trim();
  const ifNoneMatch = headerOf(headers, 'if-none-match')?.trim();
  if (ifMatch !== undefined && ifNoneMatch !== undefined) {
    throw invalid('If-Match and If-None-Match cannot be used together');
  }
  if (ifNoneMatch !== undefined) {
    if (ifNoneMatch === '*') return { type: 'absent' };
    throw invalid(`If-None-Match of a write must be *, not ${ifNoneMatch}`);
  }
  if (ifMatch === undefined) return undefined;
  if (ifMatch === '*') return { type: 'present' };
  const version = Number(STRONG_TAG.exec(ifMatch)?.[1] ?? Number.NaN);
  if (!Number.isSafeInteger(version)) {
    throw invalid(`If-Match must be * or one version in quotes like "17", not ${ifMatch}`);
  }
  return { type: 'version', version };
}

/** The precondition as a field to spread into a write request. */
export function preconditionIn(headers: Headers): { readonly precondition?: Precondition } {
  const precondition = writePrecondition(headers);
  return precondition === undefined ? {} : { precondition };
}

/**
 * Returns why If-Match excludes this version from a read, or undefined if it does not. Throws if
 * nothing matches and the header is malformed, because 412 would imply that the version has
 * changed.
 */
export function readMismatch(headers: Headers, version: number): string | undefined {
  const ifMatch = headerOf(headers, 'if-match')?.trim() ?? '';
  if (ifMatch === '' || ifMatch === '*') return undefined;
  const tag = entityTag(version);
  const tags = ifMatch.split(',').map((part) => part.trim());
  if (tags.includes(tag)) return undefined;
  if (!TAG_LIST.test(ifMatch)) {
    throw invalid(`If-Match must be * or versions in quotes like "17", not ${ifMatch}`);
  }
  // RFC 9110, 13.1.1. Proxies that compress responses make tags weak.
  if (tags.includes(`W/${tag}`)) return `If-Match never matches a weak tag: send ${tag} without W/`;
  return `If-Match does not match the current version ${tag}`;
}

/** True if the client has this version, so the response is 304. GET uses weak comparison. */
export function isNotModified(headers: Headers, version: number): boolean {
  const ifNoneMatch = headerOf(headers, 'if-none-match');
  if (ifNoneMatch === undefined) return false;
  if (ifNoneMatch.trim() === '*') return true;
  const tag = entityTag(version);
  return ifNoneMatch.split(',').some((part) => part.trim().replace(/^W\//, '') === tag);
}
