// Looks at LevelDB's files before LevelDB does. It would open many a damaged database without a
// word, serve older values, or none, and delete what it does not know any more (ADR 0016).

import { open, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DecodeError } from '../../../kernel/byte-codec.ts';
import { isMissing } from '../files.ts';
import { readLogRecords } from './log-records.ts';
import { type Manifest, readManifest } from './manifest.ts';
import { checkTable, PIECE_BYTES, type TableFile } from './table-check.ts';

/** Data is read up to here, that of the newest tables first: about a second. */
const DATA_BYTES_MAX = 1024 * 1024 * 1024;
/** While one is checked, others are read. */
const TABLES_AT_ONCE = 4;
/** Of a write in a log: the number of its first operation, and how many there are. */
const WRITE_HEADER_BYTES = 12;

interface TableToCheck {
  readonly name: string;
  readonly size: number;
  /** Otherwise only what leads to it. */
  readonly withData: boolean;
}

/**
 * Nobody may have the database open. Resolves with the reason when writes are gone from the logs,
 * and all that is left is sound. Throws DecodeError when the database must not be opened, as a file
 * is missing or is not what LevelDB wrote.
 */
export async function inspectFiles(directory: string): Promise<string | undefined> {
  const names = await namesIn(directory);
  if (!names.includes('CURRENT')) {
    // LevelDB would start empty beside the files of a lost database: a store that forgets its
    // votes. A first start that was cut short left no such files.
    const hasContent = names.some((name) => name.endsWith('.ldb') || name.endsWith('.log'));
    if (hasContent) throw new DecodeError('the file CURRENT is missing');
    return undefined;
  }
  const current = await readFile(join(directory, 'CURRENT'), 'latin1');
  const name = /^(MANIFEST-\d+)\n$/.exec(current)?.[1];
  if (name === undefined) throw new DecodeError('the file CURRENT names no manifest');
  const manifest = await about(name, async () =>
    readManifest(await readFile(join(directory, name))),
  );
  await checkTables(directory, manifest);
  try {
    await checkLogs(directory, { names, manifest });
    return undefined;
  } catch (error) {
    if (error instanceof DecodeError) return error.message;
    throw error;
  }
}

async function checkTables(directory: string, manifest: Manifest): Promise<void> {
  // A loop that throws closes the generator that it goes through: then no other one begins a table.
  const waiting = tablesToCheck(manifest);
  const check = async (): Promise<void> => {
    const memory = Buffer.allocUnsafeSlow(PIECE_BYTES);
    for (const table of waiting) {
      await about(table.name, () => checkTableFile(join(directory, table.name), { table, memory }));
    }
  };
  await Promise.all(Array.from({ length: TABLES_AT_ONCE }, check));
}

function* tablesToCheck({ tables }: Manifest): Generator<TableToCheck> {
  let bytes = 0;
  for (const [number, size] of [...tables].toSorted(([a], [b]) => b - a)) {
    bytes += size;
    yield { name: fileName(number, 'ldb'), size, withData: bytes <= DATA_BYTES_MAX };
  }
}

/**
 * The memory is used for one read after the other: new memory for all data would cost more than
 * reading it.
 */
async function checkTableFile(
  path: string,
  { table, memory }: { readonly table: TableToCheck; readonly memory: Buffer },
): Promise<void> {
  const { size, withData } = table;
  const handle = await open(path);
  try {
    const actual = (await handle.stat()).size;
    if (actual !== size) throw new DecodeError(`it has ${actual} bytes, ${size} expected`);
    const read: TableFile['read'] = async (offset, length) => {
      if (offset < 0 || offset + length > size) throw new DecodeError('it ends early');
      const buffer = length > memory.length ? Buffer.allocUnsafe(length) : memory;
      await handle.read(buffer, 0, length, offset);
      return buffer.subarray(0, length);
    };
    await checkTable({ size, read }, withData);
  } finally {
    await handle.close();
  }
}

/**
 * The operations in the logs are numbered without a gap. The first log may begin below what the
 * manifest knows, never above.
 */
async function checkLogs(
  directory: string,
  { names, manifest }: { readonly names: readonly string[]; readonly manifest: Manifest },
): Promise<void> {
  const { firstLog, lastSequence } = manifest;
  const hasFirst = names.includes(fileName(firstLog, 'log'));
  let expected = lastSequence + 1;
  for (const number of logsFrom(firstLog, names)) {
    const name = fileName(number, 'log');
    await about(name, async () => {
      const { records, damagedAt } = readLogRecords(await readFile(join(directory, name)));
      if (records.length > 0 && !hasFirst) throw new DecodeError('the log before it is missing');
      for (const record of records) expected = afterWrite(record, expected);
      if (damagedAt !== undefined) throw new DecodeError(`the record at ${damagedAt} is broken`);
    });
  }
}

/** The number of the operation that follows a write. */
function afterWrite(record: Buffer, expected: number): number {
  if (record.length < WRITE_HEADER_BYTES) throw new DecodeError('a record is no write');
  const sequence = Number(record.readBigUInt64LE(0));
  if (sequence <= expected) return sequence + record.readUInt32LE(8);
  throw new DecodeError(`it goes on at operation ${sequence}, ${expected} expected`);
}

function logsFrom(first: number, names: readonly string[]): readonly number[] {
  const numbers = names.filter((name) => /^\d+\.log$/.test(name)).map((name) => parseInt(name, 10));
  return numbers.filter((number) => number >= first).toSorted((a, b) => a - b);
}

function fileName(number: number, suffix: string): string {
  return `${String(number).padStart(6, '0')}.${suffix}`;
}

/** Says which file it is about when something is wrong with it. */
async function about<Result>(name: string, read: () => Promise<Result>): Promise<Result> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof DecodeError) throw new DecodeError(`${name}: ${error.message}`);
    if (isMissing(error)) throw new DecodeError(`${name} is missing`);
    throw error;
  }
}

async function namesIn(directory: string): Promise<readonly string[]> {
  try {
    return await readdir(directory);
  } catch (error) {
    if (isMissing(error)) return [];
    throw error;
  }
}
