// CRC-32C, the checksum in LevelDB's files. `node:zlib` has only CRC-32. Startup waits for this
// code, so it uses slicing-by-16, which takes about half a second per gigabyte.

/** The reflected Castagnoli polynomial. */
const POLYNOMIAL = 0x82f63b78;
const STEP = 16;
const TABLE = makeTable();

/** Returns an unsigned number. */
export function crc32c(bytes: Uint8Array): number {
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let crc = -1;
  let at = 0;
  for (; at + STEP <= bytes.length; at += STEP) {
    crc =
      shifted(words.getInt32(at, true) ^ crc, 15) ^
      shifted(words.getInt32(at + 4, true), 11) ^
      shifted(words.getInt32(at + 8, true), 7) ^
      shifted(words.getInt32(at + 12, true), 3);
  }
  for (; at < bytes.length; at += 1) {
    crc = (TABLE[(crc ^ (bytes[at] ?? 0)) & 0xff] ?? 0) ^ (crc >>> 8);
  }
  return ~crc >>> 0;
}

/**
 * Removes LevelDB's mask from a stored checksum. LevelDB masks checksums because a CRC over data
 * that contains CRCs is weak.
 */
export function unmask(stored: number): number {
  const rotated = (stored - 0xa282ead8) >>> 0;
  return ((rotated >>> 17) | (rotated << 15)) >>> 0;
}

/** The contribution of four bytes, where `row` more bytes follow the first one in this step. */
function shifted(word: number, row: number): number {
  return (
    (TABLE[(row << 8) | (word & 0xff)] ?? 0) ^
    (TABLE[((row - 1) << 8) | ((word >>> 8) & 0xff)] ?? 0) ^
    (TABLE[((row - 2) << 8) | ((word >>> 16) & 0xff)] ?? 0) ^
    (TABLE[((row - 3) << 8) | (word >>> 24)] ?? 0)
  );
}

/** Row n holds the contribution of a byte that n more bytes follow in the same step. */
function makeTable(): Int32Array {
  const table = new Int32Array(STEP * 256);
  for (let byte = 0; byte < 256; byte += 1) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
    table[byte] = crc;
  }
  for (let at = 256; at < table.length; at += 1) {
    const before = table[at - 256] ?? 0;
    table[at] = (before >>> 8) ^ (table[before & 0xff] ?? 0);
  }
  return table;
}
