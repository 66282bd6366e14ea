// Checks a table of LevelDB, which ignores the checksums of its blocks when it reads. One flipped
// bit in a key, in the index or in the filter hides a value, and exposes an older one with a valid
// checksum from a table below (ADR 0016).

import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import {
  type BlockHandle,
  FOOTER_BYTES,
  readFooter,
  readIndex,
  readStoredBlock,
  readStoredBlocks,
  type TableFile,
  TRAILER_BYTES,
} from './table-format.ts';

/**
 * Verifies the footer, the indexes and the filter, and also the data blocks if `withData` is set.
 * Throws DecodeError if any of them is corrupt.
 */
export async function checkTable(file: TableFile, withData: boolean): Promise<void> {
  const { filters, index } = await readFooter(file);
  const dataBlocks = await readIndex(file, index);
  const filterBlocks = await readIndex(file, filters);
  // The blocks must be contiguous, which proves that no handle points to a different block.
  const dataEnd = endOf(dataBlocks, 0);
  const end = endOf([...filterBlocks, filters, index], dataEnd);
  if (end !== file.size - FOOTER_BYTES)
    throw new DecodeError(`its blocks end at ${end}, not at the footer`);
  for (const filter of filterBlocks) await readStoredBlock(file, filter);
  if (!withData) return;
  for await (const _ of readStoredBlocks(file, dataBlocks)) {
    // Reading a block verifies it.
  }
}

/** Checks that the blocks are contiguous from `start`, and returns their end offset. */
function endOf(blocks: readonly BlockHandle[], start: number): number {
  let end = start;
  for (const { offset, size } of blocks) {
    if (offset !== end) throw new DecodeError(`a block begins at ${offset}, ${end} expected`);
    end += size + TRAILER_BYTES;
  }
  return end;
}
