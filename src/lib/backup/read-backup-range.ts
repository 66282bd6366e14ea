// Reads a range of the native keys of a backup, from only the chunks that overlap it.

import { type KeyRange, rangeContains, rangesOverlap } from '../kernel/bytes.ts';
import { decodeEntries, type Entry } from './api/entries.ts';
import type { Chunk } from './format/chunk.ts';
import { type BackupSummary, nativeChunksOf } from './format/manifest.ts';
import { readChunk, sizeOf, verifyChunks } from './location/chunks.ts';
import { type BackupChoice, openBackup, requireWholeCluster } from './location/manifests.ts';
import { cancellable } from './tasks/cancellation.ts';

export interface ReadRangeOptions extends BackupChoice {
  readonly range: KeyRange;
  /** Reads the chunks twice, so that a corrupt one is found before the first entry is used. */
  readonly verifyFirst?: boolean;
}

export interface BackupRange {
  readonly backup: BackupSummary;
  /** The size of the overlapping chunks. */
  readonly sizeBytesMax: number;
  /** In key order, and verified. They are views of their chunk. Iterate only once. */
  readonly entries: AsyncIterable<Entry>;
}

export function readBackupRange(options: ReadRangeOptions): Promise<BackupRange> {
  return cancellable(options.signal, async () => {
    const manifest = await openBackup(options);
    requireWholeCluster(manifest.summary);
    const chunks = nativeChunksOf(manifest).filter((chunk) => rangesOverlap(chunk, options.range));
    if (options.verifyFirst === true) await verifyChunks(options, chunks);
    const entries = entriesIn(chunks, options);
    return { backup: manifest.summary, sizeBytesMax: sizeOf(chunks), entries };
  });
}

async function* entriesIn(
  chunks: readonly Chunk[],
  options: ReadRangeOptions,
): AsyncIterable<Entry> {
  for (const chunk of chunks) {
    const { content } = await cancellable(options.signal, () => readChunk(options, chunk));
    for (const entry of decodeEntries(content)) {
      if (rangeContains(options.range, entry.key)) yield entry;
    }
  }
}
