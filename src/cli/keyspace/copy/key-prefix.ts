// The prefix under which one customer of a shared etcd has its keys.

import { InvalidArgumentError } from 'commander';
import { type KeyRange, prefixEnd, utf8 } from '../../../lib/kernel/bytes.ts';

/** The limits let the prefix be a part of a keyspace's `source`. */
export function toKeyPrefix(text: string): string {
  if (/^[!-~]{1,127}\/$/.test(text)) return text;
  throw new InvalidArgumentError(
    'Use up to 128 printable ASCII characters that end with a slash, such as /a/, because /a would also match /ab/.',
  );
}

/** All keys if there is no prefix. */
export function rangeOf(prefix = ''): KeyRange {
  const start = utf8(prefix);
  return { start, end: prefixEnd(start) };
}

/** Another prefix of the same etcd is another source. */
export function originOf(whole: string, prefix: string | undefined): string {
  return prefix === undefined ? whole : `${whole} under ${prefix}`;
}
