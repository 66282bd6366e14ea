// Reads LevelDB's log format, which holds write batches in a log and version edits in the MANIFEST.
// A file consists of 32 KiB blocks, and a record of one or more fragments: checksum, length, type,
// bytes. No fragment crosses a block boundary.
//
// Every record is synced before the next one starts. A crash therefore leaves at most one torn
// record at the end, which is valid. An invalid record that is followed by another record was once
// complete, which means corruption. LevelDB silently skips both kinds.

import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { crc32c, unmask } from './crc32c.ts';

interface Fragment {
  readonly at: number;
  readonly type: number;
  readonly bytes: Buffer;
}

const BLOCK_BYTES = 32 * 1024;
const HEADER_BYTES = 7;
const [BROKEN, FULL, FIRST, LAST] = [0, 1, 2, 4];
const NOTHING = Buffer.alloc(0);

/** Throws DecodeError at the first corrupt record. Ignores a torn record at the end. */
export async function* readLogRecords(file: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let offset = 0;
  let begun: Fragment[] = [];
  let brokenAt: number | undefined;
  for await (const piece of inWholeBlocks(file)) {
    for (const fragment of fragmentsOf(piece, offset)) {
      const { type, at } = fragment;
      const isStart = type === FULL || type === FIRST;
      const corruptAt = isStart ? (brokenAt ?? begun[0]?.at) : undefined;
      if (corruptAt !== undefined) throw new DecodeError(`the record at ${corruptAt} is corrupt`);
      if (type === BROKEN || (!isStart && begun.length === 0)) {
        brokenAt ??= begun[0]?.at ?? at;
        begun = [];
        continue;
      }
      begun.push(fragment);
      if (type !== FULL && type !== LAST) continue;
      yield begun.length === 1 ? fragment.bytes : Buffer.concat(begun.map(({ bytes }) => bytes));
      begun = [];
    }
    offset += piece.length;
  }
}

/** Regroups reads of any size, so that only the last piece ends within a block. */
async function* inWholeBlocks(file: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let rest: Buffer = NOTHING;
  for await (const chunk of file) {
    const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    const end = bytes.length - (bytes.length % BLOCK_BYTES);
    yield bytes.subarray(0, end);
    rest = bytes.subarray(end);
  }
  yield rest;
}

/** An invalid fragment covers the rest of its block, because its length may be corrupt. */
function* fragmentsOf(piece: Buffer, offset: number): Iterable<Fragment> {
  for (let start = offset; start < offset + piece.length; start += BLOCK_BYTES) {
    const block = piece.subarray(start - offset, start - offset + BLOCK_BYTES);
    let at = 0;
    while (at + HEADER_BYTES <= block.length) {
      const length = block.readUInt16LE(at + 4);
      const end = at + HEADER_BYTES + length;
      // The checksum covers the type as well.
      const covered = block.subarray(at + HEADER_BYTES - 1, end);
      const type = block.readUInt8(at + HEADER_BYTES - 1);
      const isIntact = end <= block.length && crc32c(covered) === unmask(block.readUInt32LE(at));
      if (!isIntact || type === BROKEN || type > LAST) {
        yield { at: start + at, type: BROKEN, bytes: NOTHING };
        break;
      }
      yield { at: start + at, type, bytes: covered.subarray(1) };
      at = end;
    }
  }
}
