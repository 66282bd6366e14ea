// Points in the history of a keyspace, and ranges of its keys.

import { toMapKey } from '../../../../lib/kernel/bytes.ts';

/** The point in the history just before this change (etcd: Revision, with Main and Sub). */
export interface Position {
  readonly revision: number;
  readonly subRevision: number;
}

/** A key has one character per byte, so that strings sort like the keys. */
export interface IndexRange {
  readonly start: string;
  /** Exclusive. */
  readonly end: string;
}

/** Sorts after every key, because its code is above that of any byte. */
const NO_END = '\u0100';

export const ALL_KEYS: IndexRange = { start: '', end: NO_END };

/** In etcd's API, an empty `rangeEnd` selects one key, and a zero byte all keys from `key` on. */
export function rangeOf(request: { key: Uint8Array; rangeEnd?: Uint8Array }): IndexRange {
  const start = toMapKey(request.key);
  const end = request.rangeEnd?.length ? toMapKey(request.rangeEnd) : `${start}\0`;
  return { start, end: end === '\0' ? NO_END : end };
}

export function contains({ start, end }: IndexRange, key: string): boolean {
  return key >= start && key < end;
}

/** The position at which exactly the changes up to this revision are visible. */
export function after(revision: number): Position {
  return { revision: revision + 1, subRevision: 0 };
}

export function isBefore(a: Position, b: Position): boolean {
  return a.revision < b.revision || (a.revision === b.revision && a.subRevision < b.subRevision);
}
