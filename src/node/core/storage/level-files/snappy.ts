// Decompresses one Snappy block: a length, followed by literals and back-references. This is needed
// because LevelDB compresses a table's index like any other block.

import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { VarintReader } from './varint-reader.ts';

/** Far above any real block size, so that a corrupt length cannot exhaust memory. */
const LENGTH_MAX = 256 * 1024 * 1024;

/** Throws DecodeError if the input is not a complete, valid block. */
export function uncompress(block: Buffer): Buffer {
  const reader = new VarintReader(block);
  const length = reader.number();
  if (length > LENGTH_MAX) throw new DecodeError(`a block of ${length} bytes is too large`);
  const result = Buffer.alloc(length);
  let at = 0;
  while (!reader.isAtEnd) {
    const tag = reader.byte();
    const kind = tag & 3;
    const high = tag >> 2;
    if (kind === 0) {
      const literal = reader.raw(
        1 + (high < 60 ? high : reader.raw(high - 59).readUIntLE(0, high - 59)),
      );
      if (at + literal.length > length)
        throw new DecodeError('a block exceeds its declared length');
      at += literal.copy(result, at);
      continue;
    }
    const [count, distance] = copyOf(kind, high, reader);
    if (distance === 0 || distance > at || at + count > length) {
      throw new DecodeError('a block has an invalid back-reference');
    }
    // Copy byte by byte, because the source may overlap the destination to repeat a pattern.
    for (const end = at + count; at < end; at += 1) result[at] = result[at - distance] ?? 0;
  }
  if (at !== length) throw new DecodeError(`a block has ${at} bytes, ${length} expected`);
  return result;
}

/** Decodes the length and the distance of a back-reference. */
function copyOf(kind: number, high: number, reader: VarintReader): readonly [number, number] {
  if (kind === 1) return [4 + (high & 7), ((high >> 3) << 8) | reader.byte()];
  const width = kind === 2 ? 2 : 4;
  return [1 + high, reader.raw(width).readUIntLE(0, width)];
}
