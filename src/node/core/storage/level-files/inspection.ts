// Verifies LevelDB's files before LevelDB opens them. LevelDB opens many corrupt databases without
// an error, returns stale or missing values, and deletes files that it no longer lists (ADR 0016).

import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import {
  type DatabaseFiles,
  fileName,
  openTable,
  recordsOf,
  withFileName,
} from './database-files.ts';
import type { Table } from './manifest.ts';
import { checkTable } from './table-check.ts';
import { PIECE_BYTES } from './table-format.ts';
import { headerOf } from './write-batch.ts';

/** The amount of table data to verify, newest tables first. This takes about a second. */
const DATA_BYTES_MAX = 1024 * 1024 * 1024;
/** Overlaps the reads of some tables with the verification of another. */
const TABLES_AT_ONCE = 4;

/**
 * The database must not be open. Resolves with a reason if writes are missing from the logs but the
 * remaining data is intact. Throws DecodeError if a table is missing or corrupt, in which case the
 * database must not be opened.
 */
export async function inspectFiles(files: DatabaseFiles): Promise<string | undefined> {
  await checkTables(files);
  try {
    await checkLogs(files);
    return undefined;
  } catch (error) {
    if (error instanceof DecodeError) return error.message;
    throw error;
  }
}

async function checkTables({ directory, manifest }: DatabaseFiles): Promise<void> {
  // A loop that throws closes the shared generator, so the other loops start no further table.
  const waiting = tablesToCheck(manifest.tables);
  const check = async (): Promise<void> => {
    const memory = Buffer.allocUnsafeSlow(PIECE_BYTES);
    for (const { table, withData } of waiting) {
      const name = fileName(table.number, 'ldb');
      await withFileName(name, async () => {
        const { size } = await stat(join(directory, name));
        if (size !== table.size)
          throw new DecodeError(`it has ${size} bytes, ${table.size} expected`);
        await using file = await openTable(directory, { table, memory });
        await checkTable(file, withData);
      });
    }
  };
  await Promise.all(Array.from({ length: TABLES_AT_ONCE }, check));
}

/** Without `withData` only the index and the filter are read. */
function* tablesToCheck(tables: readonly Table[]): Generator<{ table: Table; withData: boolean }> {
  let bytes = 0;
  for (const table of tables.toSorted((a, b) => b.number - a.number)) {
    bytes += table.size;
    yield { table, withData: bytes <= DATA_BYTES_MAX };
  }
}

/**
 * Checks that the sequence numbers in the logs have no gap. The first log may start below the
 * manifest's last sequence number, but must not leave a gap after it.
 */
async function checkLogs({ directory, manifest, logs }: DatabaseFiles): Promise<void> {
  const hasFirst = logs.includes(fileName(manifest.firstLog, 'log'));
  let expected = manifest.lastSequence + 1;
  for (const name of logs) {
    await withFileName(name, async () => {
      for await (const record of recordsOf(join(directory, name))) {
        if (!hasFirst) throw new DecodeError('the previous log is missing');
        expected = afterWrite(record, expected);
      }
    });
  }
}

/** Returns the sequence number that follows this write batch. */
function afterWrite(record: Buffer, expected: number): number {
  const { sequence, count } = headerOf(record);
  if (sequence <= expected) return sequence + count;
  throw new DecodeError(`it continues at operation ${sequence}, expected ${expected}`);
}
