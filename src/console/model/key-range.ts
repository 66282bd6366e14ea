// The ranges of keys that the key browser shows and watches.

import { type Bytes, toLatin1 } from './bytes.ts';

export interface KeyRange {
  readonly start: Bytes;
  /** Exclusive. Empty if the range has no upper bound. */
  readonly end: Bytes;
}

export function rangeOfKey(key: Bytes): KeyRange {
  return { start: key, end: Uint8Array.of(...key, 0) };
}

/** All keys that would appear on a page. `start` is empty on the first one. */
export function rangeOfPage(page: {
  prefix: Bytes;
  start: Bytes;
  next: Bytes | undefined;
}): KeyRange {
  const { prefix, start, next } = page;
  return { start: start.length > 0 ? start : prefix, end: next ?? prefixEnd(prefix) };
}

export function contains({ start, end }: KeyRange, key: Bytes): boolean {
  const wanted = toLatin1(key);
  return toLatin1(start) <= wanted && (end.length === 0 || wanted < toLatin1(end));
}

function prefixEnd(prefix: Bytes): Bytes {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  return prefix.slice(0, last + 1).map((byte, at) => (at === last ? byte + 1 : byte));
}
