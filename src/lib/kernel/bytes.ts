// Byte strings and key ranges. Keys are ordered as unsigned bytes, as in LevelDB. JavaScript's
// string order (UTF-16) and locale order differ from that and must not be used for keys.

/** Hot paths use this alias, because the global `Buffer` is a getter that V8 calls at each use. */
export const NodeBuffer = Buffer;

export const EMPTY: Uint8Array = new Uint8Array(0);

/**
 * Most keys differ or end within this many bytes. Up to this length a loop is several times faster
 * than a native call.
 */
const LOOPED_BYTES = 32;

/** A view may retain this much beyond its own bytes, such as the header of its record. */
const SLACK_BYTES = 256;

/** Unsigned lexicographic order: negative, zero or positive. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  const looped = Math.min(length, LOOPED_BYTES);
  for (let at = 0; at < looped; at += 1) {
    const difference = (a[at] ?? 0) - (b[at] ?? 0);
    if (difference !== 0) return difference;
  }
  return length > looped ? NodeBuffer.compare(a, b) : a.length - b.length;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && compareBytes(a, b) === 0;
}

export function concatBytes(...parts: readonly Uint8Array[]): Uint8Array {
  return NodeBuffer.concat(parts);
}

export function utf8(text: string): Uint8Array {
  return NodeBuffer.from(text, 'utf8');
}

export function toHex(bytes: Uint8Array): string {
  return view(bytes).toString('hex');
}

/** One character per byte: a cheap, exact key for a `Map`. */
export function toMapKey(bytes: Uint8Array): string {
  return view(bytes).toString('latin1');
}

/** The inverse of `toMapKey`. */
export function mapKeyBytes(key: string): Uint8Array {
  const bytes = new Uint8Array(key.length);
  for (let at = 0; at < key.length; at += 1) bytes[at] = key.charCodeAt(at);
  return bytes;
}

/** Formats bytes for display: quoted text if they are printable UTF-8, otherwise hex with 0x. */
export function describeBytes(bytes: Uint8Array): string {
  const text = view(bytes).toString('utf8');
  const isText = !/[\p{Cc}\uFFFD]/u.test(text);
  return isText ? JSON.stringify(text) : `0x${toHex(bytes)}`;
}

/**
 * The smallest byte string that is greater than every string with this prefix. If there is none
 * (all bytes are 0xff), returns the empty string, which means "unbounded" as the end of a range.
 */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  for (let last = prefix.length - 1; last >= 0; last -= 1) {
    const byte = prefix[last] ?? 0xff;
    if (byte === 0xff) continue;
    const end = Uint8Array.from(prefix.subarray(0, last + 1));
    end[last] = byte + 1;
    return end;
  }
  return EMPTY;
}

/** The smallest byte string greater than `key`: the key followed by a zero byte. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const after = NodeBuffer.allocUnsafe(key.length + 1);
  after.set(key);
  after[key.length] = 0;
  return after;
}

/** A half-open range of keys. An empty `start` is the lowest key; an empty `end` is unbounded. */
export interface KeyRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

/** Whether a range with this end extends past the key. An empty end is after all keys. */
export function endsAfter(end: Uint8Array, key: Uint8Array): boolean {
  return end.length === 0 || compareBytes(end, key) > 0;
}

export function rangeContains(range: KeyRange, key: Uint8Array): boolean {
  return compareBytes(key, range.start) >= 0 && endsAfter(range.end, key);
}

/** An empty range overlaps nothing. */
export function rangesOverlap(a: KeyRange, b: KeyRange): boolean {
  if (isEmptyRange(a) || isEmptyRange(b)) return false;
  const aBeforeB = a.end.length > 0 && compareBytes(a.end, b.start) <= 0;
  const bBeforeA = b.end.length > 0 && compareBytes(b.end, a.start) <= 0;
  return !aBeforeB && !bBeforeA;
}

/** True when every key of `inner` is in `outer`. */
export function rangeCovers(outer: KeyRange, inner: KeyRange): boolean {
  if (isEmptyRange(inner)) return true;
  const reachesEnd = equalBytes(earlierEnd(outer.end, inner.end), inner.end);
  return reachesEnd && compareBytes(outer.start, inner.start) <= 0;
}

export function isEmptyRange({ start, end }: KeyRange): boolean {
  return end.length > 0 && compareBytes(start, end) >= 0;
}

/** The intersection, which is an empty range if the two do not overlap. */
export function intersectRanges(a: KeyRange, b: KeyRange): KeyRange {
  const start = compareBytes(a.start, b.start) >= 0 ? a.start : b.start;
  return { start, end: earlierEnd(a.end, b.end) };
}

export function earlierEnd(a: Uint8Array, b: Uint8Array): Uint8Array {
  if (a.length === 0) return b;
  if (b.length === 0) return a;
  return compareBytes(a, b) <= 0 ? a : b;
}

/** A Buffer over the same memory, for the methods that only Buffer has. */
export function view(bytes: Uint8Array): Buffer {
  return NodeBuffer.isBuffer(bytes)
    ? bytes
    : NodeBuffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/**
 * Copies bytes that are a view of a larger buffer. Call it for bytes that outlive a request: a view
 * retains its whole buffer, and every small Buffer is a view of a 64 KiB pool.
 */
export function unshared(bytes: Uint8Array): Uint8Array {
  return bytes.buffer.byteLength > bytes.length + SLACK_BYTES ? new Uint8Array(bytes) : bytes;
}

export function unsharedRange({ start, end }: KeyRange): KeyRange {
  return { start: unshared(start), end: unshared(end) };
}

/** A buffer of its own that is not zeroed, so the caller must expose only what it has written. */
export function allocateBytes(length: number): Uint8Array {
  return new Uint8Array(NodeBuffer.allocUnsafeSlow(length).buffer);
}
