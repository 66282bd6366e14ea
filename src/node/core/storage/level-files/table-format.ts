// Reads a LevelDB table: sorted keys in blocks, each with a checksum.
//
// Layout: data blocks | filter | index of filters | index | footer. Each block is followed by its
// compression type and checksum. Everything here throws DecodeError for a malformed table.

import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { crc32c, unmask } from './crc32c.ts';
import { uncompress } from './snappy.ts';
import { VarintReader } from './varint-reader.ts';

export interface TableFile {
  readonly size: number;
  /** The result is valid until the next call. Throws DecodeError if the file is too short. */
  read(offset: number, length: number): Promise<Buffer>;
}

export interface BlockHandle {
  readonly offset: number;
  readonly size: number;
}

export interface BlockEntry {
  /** One character per byte, so that strings compare as LevelDB's keys do. */
  readonly key: string;
  /** A view of the block. */
  readonly value: Buffer;
}

/** Data is read in pieces that fit a CPU cache. Only a larger block is read in one piece. */
export const PIECE_BYTES = 512 * 1024;
export const TRAILER_BYTES = 5;
export const FOOTER_BYTES = 48;
const MAGIC = Buffer.from('57fb808b247547db', 'hex');
const SNAPPY = 1;

export async function readFooter(
  file: TableFile,
): Promise<{ readonly filters: BlockHandle; readonly index: BlockHandle }> {
  const footer = await file.read(file.size - FOOTER_BYTES, FOOTER_BYTES);
  if (!footer.subarray(-MAGIC.length).equals(MAGIC))
    throw new DecodeError('it has no valid table footer');
  const reader = new VarintReader(footer);
  return { filters: readHandle(reader), index: readHandle(reader) };
}

/** The blocks that an index block points to. */
export async function readIndex(file: TableFile, index: BlockHandle): Promise<BlockHandle[]> {
  const entries = entriesOf(await readStoredBlock(file, index));
  return entries.map(({ value }) => readHandle(new VarintReader(value)));
}

/** The block with its trailer, after its checksum has been verified. */
export async function readStoredBlock(file: TableFile, block: BlockHandle): Promise<Buffer> {
  return verified(await file.read(block.offset, block.size + TRAILER_BYTES), block);
}

/** Reads and verifies consecutive blocks, many per read. Each is valid until the next one. */
export async function* readStoredBlocks(
  file: TableFile,
  blocks: readonly BlockHandle[],
): AsyncGenerator<Buffer> {
  let start = 0;
  let data: Buffer = Buffer.alloc(0);
  for (const block of blocks) {
    const { offset } = block;
    const length = block.size + TRAILER_BYTES;
    if (offset + length > start + data.length) {
      start = offset;
      const left = file.size - FOOTER_BYTES - offset;
      data = await file.read(offset, Math.max(Math.min(PIECE_BYTES, left), length));
    }
    yield verified(data.subarray(offset - start, offset - start + length), block);
  }
}

export function entriesOf(stored: Buffer): BlockEntry[] {
  const content = stored.subarray(0, -TRAILER_BYTES);
  const block = stored[content.length] === SNAPPY ? uncompress(content) : content;
  const restarts = block.readUInt32LE(block.length - 4);
  const reader = new VarintReader(block.subarray(0, block.length - 4 * (restarts + 1)));
  const entries: BlockEntry[] = [];
  let key = '';
  while (!reader.isAtEnd) {
    const sharedBytes = reader.number();
    const ownBytes = reader.number();
    const valueBytes = reader.number();
    key = key.slice(0, sharedBytes) + reader.latin1(ownBytes);
    entries.push({ key, value: reader.raw(valueBytes) });
  }
  return entries;
}

function verified(stored: Buffer, { offset }: BlockHandle): Buffer {
  const end = stored.length - 4;
  const actual = crc32c(stored.subarray(0, end));
  const expected = unmask(stored.readUInt32LE(end));
  if (actual === expected) return stored;
  throw new DecodeError(`the block at ${offset} has checksum ${actual}, expected ${expected}`);
}

function readHandle(reader: VarintReader): BlockHandle {
  return { offset: reader.number(), size: reader.number() };
}
