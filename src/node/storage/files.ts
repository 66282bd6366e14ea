// What the files beside LevelDB have in common: those of the log, and those of large values.

import { type FileHandle, open, readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';

export interface NumberedFile {
  readonly number: number;
  readonly bytes: number;
}

/** The files whose name is the prefix and a number, in any order. */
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

/** The parts one behind the other, however little the system takes at once. */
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

/** Creates or replaces a small file, and resolves when it survives a power loss. Not atomic. */
export async function writeDurably(path: string, text: string): Promise<void> {
  await using handle = await open(path, 'w');
  await handle.writeFile(text);
  await handle.sync();
  await syncDirectory(dirname(path));
}

/** What was made or removed there survives the loss of power. */
export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** What is left of the parts when so many bytes are written: usually nothing. */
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
