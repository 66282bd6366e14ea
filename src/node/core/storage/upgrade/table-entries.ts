// Streams every version of every key in a sequence of LevelDB tables.

import {
  type DatabaseFiles,
  errorWithFileName,
  fileName,
  openTable,
} from '../level-files/database-files.ts';
import type { Table } from '../level-files/manifest.ts';
import {
  type BlockEntry,
  entriesOf,
  PIECE_BYTES,
  readFooter,
  readIndex,
  readStoredBlocks,
} from '../level-files/table-format.ts';
import { TYPE_VALUE } from '../level-files/write-batch.ts';

export interface Version {
  /** One character per byte. */
  readonly key: string;
  /** Higher is newer. */
  readonly sequence: number;
  /** Undefined for a tombstone. Valid only until the next block is read. */
  readonly value: Buffer | undefined;
  readonly table: Table;
}

/** A table's key ends in the type (1 byte) and the sequence number (7 bytes, little-endian). */
const SUFFIX_BYTES = 8;

/** The versions in each block of the tables, in the given order. No block is empty. */
export async function* blocksOf(
  { directory }: DatabaseFiles,
  tables: readonly Table[],
): AsyncGenerator<readonly Version[], void> {
  const memory = Buffer.allocUnsafeSlow(PIECE_BYTES);
  for (const table of tables) {
    try {
      await using file = await openTable(directory, { table, memory });
      const blocks = await readIndex(file, (await readFooter(file)).index);
      for await (const stored of readStoredBlocks(file, blocks)) {
        yield entriesOf(stored).map((entry) => versionOf(entry, table));
      }
    } catch (error) {
      throw errorWithFileName(fileName(table.number, 'ldb'), error);
    }
  }
}

/** The tables of one level above 0, in key order. Of two versions of a key the newer is first. */
export function inKeyOrder(tables: readonly Table[]): Table[] {
  const firsts = tables.map((table) => {
    return versionOf({ key: table.smallestKey, value: Buffer.alloc(0) }, table);
  });
  firsts.sort((a, b) => (a.key === b.key ? b.sequence - a.sequence : a.key < b.key ? -1 : 1));
  return firsts.map(({ table }) => table);
}

function versionOf({ key, value }: BlockEntry, table: Table): Version {
  const end = key.length - SUFFIX_BYTES;
  let sequence = 0;
  for (let at = key.length - 1; at > end; at -= 1) sequence = sequence * 256 + key.charCodeAt(at);
  const hasValue = key.charCodeAt(end) === TYPE_VALUE;
  return { key: key.slice(0, end), sequence, value: hasValue ? value : undefined, table };
}
