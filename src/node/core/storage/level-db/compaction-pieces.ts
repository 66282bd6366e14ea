// Divides a manual compaction by the size of the tables. LevelDB bounds one only by its upper
// level, so a few small tables of deletes can rewrite a whole range at once and fill the volume.

import { type KeyRange, toHex } from '../../../../lib/kernel/bytes.ts';
import { END_KEY } from '../keys.ts';
import type { LevelDatabase } from './level-database.ts';

/** Keys that share a prefix of this length stay in one piece. */
const PREFIX_BYTES = 48;

/** Yields adjacent ranges that cover `range`, each measured when it is requested. */
export async function* compactionPieces(
  database: Pick<LevelDatabase, 'bytesInTables'>,
  range: KeyRange,
  bytesMax: number,
): AsyncGenerator<KeyRange> {
  const last = range.end.length === 0 ? END_KEY : range.end;
  const endAfter = async (start: Uint8Array): Promise<Uint8Array> => {
    let end = last;
    if ((await database.bytesInTables({ start, end })) <= bytesMax) return end;
    for (let [low, high] = [toNumber(start), toNumber(end)]; high - low > 1n;) {
      const middle = (low + high) / 2n;
      const bytes = await database.bytesInTables({ start, end: toKey(middle) });
      if (bytes < bytesMax / 2) low = middle;
      else [high, end] = [middle, toKey(middle)];
      if (bytes >= bytesMax / 2 && bytes <= bytesMax) break;
    }
    return end;
  };
  for (let { start } = range, end: Uint8Array | undefined; end !== last; start = end) {
    end = await endAfter(start);
    yield { start, end };
  }
}

function toNumber(key: Uint8Array): bigint {
  return BigInt(`0x${toHex(key.subarray(0, PREFIX_BYTES)).padEnd(2 * PREFIX_BYTES, '0')}`);
}

function toKey(number: bigint): Uint8Array {
  return Buffer.from(number.toString(16).padStart(2 * PREFIX_BYTES, '0'), 'hex');
}
