// Converts a scan page into reads of single keys. A page may be assembled from several shards and
// is then not a snapshot. It is therefore checked as one read of each key that it covers, within
// the duration of the call: a returned key was present, and a skipped key was absent.
//
// The server chooses the page boundaries. If a key is missing between the last item of one page and
// the first item of the next, either call may have skipped it. The key was then absent at some time
// between the start of the first call and the end of the second.

import { compareBytes, utf8 } from '../kernel/bytes.ts';
import type { CheckedPage } from './checked-node.ts';
import type { Result } from './history.ts';

export interface ScannedPage {
  /** All keys that can exist. */
  readonly keys: readonly string[];
  readonly isReverse: boolean;
  /** The last key of the previous pages. Undefined for the first page. */
  readonly behind: string | undefined;
  readonly page: CheckedPage;
}

export interface ScannedKey {
  readonly key: string;
  readonly result: Result;
  /** The key precedes the first item, so an earlier page may have skipped it. */
  readonly isBetweenPages: boolean;
}

export function readsOfPage({ keys, isReverse, behind, page }: ScannedPage): ScannedKey[] {
  const found = page.items.map(({ key, value, version }): ScannedKey => {
    return { key, result: { type: 'found', value, version }, isBetweenPages: false };
  });
  const present = new Set(page.items.map(({ key }) => key));
  const last = page.items.at(-1)?.key ?? behind;
  /** Positive when `key` comes after `other` in the direction of the scan. */
  const order = (key: string, other: string): number =>
    compareBytes(utf8(key), utf8(other)) * (isReverse ? -1 : 1);
  const isCovered = (key: string): boolean => {
    if (behind !== undefined && order(key, behind) <= 0) return false;
    return page.next === undefined || (last !== undefined && order(key, last) <= 0);
  };
  const first = page.items[0]?.key;
  const isBetween = (key: string): boolean => first === undefined || order(key, first) < 0;
  const absent = keys
    .filter((key) => !present.has(key) && isCovered(key))
    .map((key): ScannedKey => {
      return { key, result: { type: 'absent' }, isBetweenPages: isBetween(key) };
    });
  return [...found, ...absent];
}
