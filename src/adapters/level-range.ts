// Translates the ranges of abstract-level, whose bounds are optional and of either kind.

import { concatBytes, type KeyRange, keyAfter, prefixEnd } from '../lib/kernel/bytes.ts';

/** The options of an iterator or of `clear`, after abstract-level has encoded them. */
export interface LevelRange {
  readonly gt?: Uint8Array;
  readonly gte?: Uint8Array;
  readonly lt?: Uint8Array;
  readonly lte?: Uint8Array;
  readonly reverse: boolean;
  /** -1 means no limit. */
  readonly limit: number;
}

/** The result never leaves the prefix. An inclusive bound takes precedence, as Level specifies. */
export function toStoredRange(prefix: Uint8Array, { gt, gte, lt, lte }: LevelRange): KeyRange {
  const start = gte ?? (gt && keyAfter(gt));
  const end = lte ? keyAfter(lte) : lt;
  return {
    start: start ? concatBytes(prefix, start) : prefix,
    end: end ? concatBytes(prefix, end) : prefixEnd(prefix),
  };
}
