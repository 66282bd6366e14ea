// Looks at LevelDB's files before LevelDB does. It would open many a damaged database without a
// word, serve older values, or none, and delete what it does not know any more (ADR 0016).

import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { DecodeError } from '../../../kernel/byte-codec.ts';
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

/** Data is read up to here, that of the newest tables first: about a second. */
const DATA_BYTES_MAX = 1024 * 1024 * 1024;
/** While one is checked, others are read. */
const TABLES_AT_ONCE = 4;

/**
 * Nobody may have the database open. Resolves with the reason when writes are gone from the logs,
 * and all that is left is sound. Throws DecodeError when the database must not be opened, as a file
 * is missing or is not what LevelDB wrote.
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
  // A loop that throws closes the generator that it goes through: then no other one begins a table.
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
 * The operations in the logs are numbered without a gap. The first log may begin below what the
 * manifest knows, never above.
 */
async function checkLogs({ directory, manifest, logs }: DatabaseFiles): Promise<void> {
  const hasFirst = logs.includes(fileName(manifest.firstLog, 'log'));
  let expected = manifest.lastSequence + 1;
  for (const name of logs) {
    await withFileName(name, async () => {
      for await (const record of recordsOf(join(directory, name))) {
        if (!hasFirst) throw new DecodeError('the log before it is missing');
        expected = afterWrite(record, expected);
      }
    });
  }
}

/** The number of the operation that follows a write. */
function afterWrite(record: Buffer, expected: number): number {
  const { sequence, count } = headerOf(record);
  if (sequence <= expected) return sequence + count;
  throw new DecodeError(`it goes on at operation ${sequence}, ${expected} expected`);
}
