// Frees the preallocated space of the WAL when the volume is too full to open LevelDB, which
// writes a few files at every start. Only LevelDB knows which records are still needed, so all of
// them stay. The caller ensures that no other process uses the directory.

import { readFile, truncate } from 'node:fs/promises';
import { listLogFiles, pathOf } from './log-files.ts';
import { decodeHeader, findLater, RECORDS_AT, type SegmentHeader } from './segment-codec.ts';

/** The space left free in the newest segment, so that the first turns need no new file. */
const NEWEST_SPARE_BYTES = 64 * 1024;

/** Truncates each file after its last record. A short file is valid, and is not reused. */
export async function trimLogFiles(directory: string): Promise<void> {
  const found = [];
  for (const { number, bytes } of await listLogFiles(directory)) {
    const path = pathOf(directory, number);
    const content = await readFile(path);
    const header = decodeHeader(content);
    const end = header === undefined ? 0 : endOfRecords(content, header);
    found.push({ path, bytes, end, first: header?.firstSequence ?? 0 });
  }
  const newest = Math.max(...found.map(({ first }) => first));
  for (const { path, bytes, end, first } of found) {
    const kept = first === newest ? end + NEWEST_SPARE_BYTES : end;
    if (kept < bytes) await truncate(path, kept);
  }
}

/** Includes records after a corrupt one, because they are the evidence of a loss. */
function endOfRecords(segment: Uint8Array, { salt, firstSequence }: SegmentHeader): number {
  let end = RECORDS_AT;
  for (;;) {
    const record = findLater(segment, { from: end, sequence: firstSequence, salt });
    if (record === undefined) return end;
    end = record.end;
  }
}
