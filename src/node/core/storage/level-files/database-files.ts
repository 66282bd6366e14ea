// Finds and opens the files of a LevelDB database that is not open.

import { createReadStream } from 'node:fs';
import { open, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { isMissing, unlessMissing } from '../files.ts';
import { readLogRecords } from './log-records.ts';
import { type Manifest, readManifest, type Table } from './manifest.ts';
import { PIECE_BYTES, type TableFile } from './table-format.ts';

export interface DatabaseFiles {
  readonly directory: string;
  readonly manifestName: string;
  readonly manifest: Manifest;
  /** The logs with writes that are not in a table yet, oldest first. */
  readonly logs: readonly string[];
}

/** Undefined when there is no database yet. Throws DecodeError when it is corrupt. */
export async function findFiles(directory: string): Promise<DatabaseFiles | undefined> {
  const names = await namesIn(directory);
  if (!names.includes('CURRENT')) {
    // LevelDB would create an empty database next to the old files, and the store would forget its
    // votes.
    const hasContent = names.some((name) => name.endsWith('.ldb') || name.endsWith('.log'));
    if (hasContent) throw new DecodeError('the file CURRENT is missing');
    return undefined;
  }
  const manifestName = await currentManifest(directory);
  const manifest = await withFileName(manifestName, () =>
    readManifest(recordsOf(join(directory, manifestName))),
  );
  const numbers = names.filter((name) => /^\d+\.log$/.test(name)).map((name) => parseInt(name, 10));
  const needed = numbers.filter((number) => number >= manifest.firstLog).sort((a, b) => a - b);
  return { directory, manifestName, manifest, logs: needed.map((log) => fileName(log, 'log')) };
}

export async function currentManifest(directory: string): Promise<string> {
  const current = await readFile(join(directory, 'CURRENT'), 'latin1');
  const name = /^(MANIFEST-\d+)\n$/.exec(current)?.[1];
  if (name === undefined) throw new DecodeError('the file CURRENT names no manifest');
  return name;
}

/** Streams a log or a manifest, which grows for as long as the database stays open. */
export function recordsOf(path: string): AsyncGenerator<Buffer> {
  return readLogRecords(createReadStream(path, { highWaterMark: PIECE_BYTES }));
}

/** `memory` is reused for each read, because allocating costs more than reading. */
export async function openTable(
  directory: string,
  { table, memory }: { readonly table: Table; readonly memory: Buffer },
): Promise<TableFile & AsyncDisposable> {
  const { number, size } = table;
  const handle = await open(join(directory, fileName(number, 'ldb')));
  const read: TableFile['read'] = async (offset, length) => {
    if (offset < 0 || offset + length > size) throw new DecodeError('it is truncated');
    const buffer = length > memory.length ? Buffer.allocUnsafe(length) : memory;
    await handle.read(buffer, 0, length, offset);
    return buffer.subarray(0, length);
  };
  return { size, read, [Symbol.asyncDispose]: () => handle.close() };
}

export function fileName(number: number, suffix: 'ldb' | 'log'): string {
  return `${String(number).padStart(6, '0')}.${suffix}`;
}

/** Runs `read`, and adds the file name to errors about a corrupt or missing file. */
export async function withFileName<Result>(
  name: string,
  read: () => Promise<Result>,
): Promise<Result> {
  try {
    return await read();
  } catch (error) {
    throw errorWithFileName(name, error);
  }
}

export function errorWithFileName(name: string, error: unknown): unknown {
  if (error instanceof DecodeError) return new DecodeError(`${name}: ${error.message}`);
  return isMissing(error) ? new DecodeError(`${name} is missing`) : error;
}

export async function namesIn(directory: string): Promise<readonly string[]> {
  return (await unlessMissing(readdir(directory))) ?? [];
}
