// Where the native keys end. The shards of keyspaces sort after every key and bound that a client
// can send, so they take no key away from it (ADR 0060). To the native API, the shard that ends at
// `NATIVE_END` is the last one.

import { EMPTY, type KeyRange } from '../../kernel/bytes.ts';
import { KEY_BYTES_MAX } from './kv-limits.ts';

/** Only the reserved keys from this one on are so long, which makes them cheap to recognize. */
export const NATIVE_END: Uint8Array = new Uint8Array(KEY_BYTES_MAX + 3).fill(0xff);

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
