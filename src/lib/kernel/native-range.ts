// Defines where the native keys end. The shards of keyspaces sort after every key and bound that a
// client can send, so clients keep the whole key range (ADR 0060). To the native API, the shard
// that ends at `NATIVE_END` is the last one.

import { compareBytes, concatBytes, EMPTY, equalBytes, type KeyRange } from './bytes.ts';

/** This stored bound is longer than any native key or bound, so length identifies reserved keys. */
export const NATIVE_END: Uint8Array = new Uint8Array(4099).fill(0xff);

/** This key sorts after those of all keyspaces, so the shard without an end always holds it. */
export const KEY_OF_LAST_SHARD: Uint8Array = concatBytes(NATIVE_END, Uint8Array.of(0xff));

export function isReserved(key: Uint8Array): boolean {
  return key.length >= NATIVE_END.length;
}

/** The end of a shard of native keys, as a client sees it. */
export function nativeEnd(end: Uint8Array): Uint8Array {
  return isReserved(end) ? EMPTY : end;
}

export function nativeRange({ start, end }: KeyRange): KeyRange {
  return { start, end: nativeEnd(end) };
}

/** The start that a shard above the native keys has if it is narrow: the one key that it needs. */
export function narrowStart({ end }: KeyRange): Uint8Array {
  return end.length === 0 ? KEY_OF_LAST_SHARD : end.subarray(0, -1);
}

/** True for a shard above the native keys that holds the key of no other keyspace (ADR 0072). */
export function isNarrow(shard: KeyRange): boolean {
  return isReserved(shard.start) && equalBytes(shard.start, narrowStart(shard));
}

/**
 * True if no shard holds the key. `next` is the first shard that Prophet knows at or after the key.
 * If `next` is not narrow, the gap before it may hide a shard that has not reported yet.
 */
export function isFreeBefore(key: Uint8Array, next: KeyRange | undefined): boolean {
  if (next === undefined || !isReserved(key)) return false;
  return isNarrow(next) && compareBytes(key, next.start) < 0;
}
