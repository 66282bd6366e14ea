// Reads what LevelDB logs: its writes, and in the MANIFEST the changes of its tables. A file
// consists of blocks of 32 KiB, a record of one or more fragments: checksum, length, type, bytes.
// None crosses a block.
//
// Every record is synced before the next one begins. So whoever dies in the middle leaves one
// record unfinished, with nothing behind it: that is how a log may end. A record that is broken
// while another one follows was whole once, and is damage. LevelDB skips both in silence.

import { DecodeError } from '../../../kernel/byte-codec.ts';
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

/** Throws DecodeError at the first record that was complete once and is broken now. */
export async function* readLogRecords(file: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let offset = 0;
  let begun: Fragment[] = [];
  let brokenAt: number | undefined;
  for await (const piece of inWholeBlocks(file)) {
    for (const fragment of fragmentsOf(piece, offset)) {
      const { type, at } = fragment;
      const isStart = type === FULL || type === FIRST;
      const corruptAt = isStart ? (brokenAt ?? begun[0]?.at) : undefined;
      if (corruptAt !== undefined) throw new DecodeError(`the record at ${corruptAt} is broken`);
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

/** A read may end anywhere. Only the last of these pieces ends within a block. */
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

/** A broken one stands for all that is left of its block, as its length may be what is wrong. */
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
