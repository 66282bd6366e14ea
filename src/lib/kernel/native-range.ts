// Where the native keys end. The shards of keyspaces sort after every key and bound that a client
// can send, so they take no key away from it (ADR 0060). To the native API, the shard that ends at
// `NATIVE_END` is the last one.

import { EMPTY, type KeyRange } from './bytes.ts';

/** Longer than any native key or bound, so the length identifies a reserved key. It is stored. */
export const NATIVE_END: Uint8Array = new Uint8Array(4099).fill(0xff);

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
