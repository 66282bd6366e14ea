// File system helpers for the WAL segments, the blob files and the marker files.

import { type FileHandle, open, readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';

export interface NumberedFile {
  readonly number: number;
  readonly bytes: number;
}

/** Lists the files that are named by the prefix and a number, in no particular order. */
export async function listNumbered(directory: string, prefix: string): Promise<NumberedFile[]> {
  const pattern = new RegExp(`^${prefix}\\d+$`);
  const names = (await readdir(directory)).filter((name) => pattern.test(name));
  return Promise.all(
    names.map(async (name) => {
      const { size } = await stat(join(directory, name));
      return { number: Number(name.slice(prefix.length)), bytes: size };
    }),
  );
}

/** Writes the parts contiguously, and continues after short writes. */
export async function writeAll(
  handle: FileHandle,
  at: number,
  parts: readonly Uint8Array[],
): Promise<void> {
  let position = at;
  let left = parts;
  while (left.length > 0) {
    const { bytesWritten } = await handle.writev(left, position);
    position += bytesWritten;
    left = remainingParts(left, bytesWritten);
  }
}

export function isMissing(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ENOENT';
}

/** Undefined when the file or directory does not exist. */
export async function unlessMissing<Result>(reading: Promise<Result>): Promise<Result | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
}

/** Creates or replaces a small file, and resolves when it is durable. Not atomic. */
export async function writeDurably(path: string, text: string): Promise<void> {
  await using handle = await open(path, 'w');
  await handle.writeFile(text);
  await handle.sync();
  await syncDirectory(dirname(path));
}

/** Fsyncs a directory, which makes the creation and removal of its files durable. */
export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** The parts that remain after a write of `written` bytes. Usually there are none. */
function remainingParts(parts: readonly Uint8Array[], written: number): readonly Uint8Array[] {
  let skipped = written;
  let first = 0;
  for (const part of parts) {
    if (skipped < part.length) break;
    skipped -= part.length;
    first += 1;
  }
  const [cut, ...rest] = parts.slice(first);
  return cut === undefined ? [] : [cut.subarray(skipped), ...rest];
}
