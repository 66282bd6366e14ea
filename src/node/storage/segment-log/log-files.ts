// The files that a log is kept in: as large as they will ever be from their creation on, and
// written over again and again. So a write changes no length and takes no space, and the disk has
// to make nothing durable but the bytes themselves.

import { constants } from 'node:fs';
import { type FileHandle, mkdir, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { listNumbered, type NumberedFile, syncDirectory, writeAll } from '../files.ts';

export type LogFile = NumberedFile;

/** The port to the disk; a simulated one loses power at any moment. */
export interface LogFiles {
  /** All files that are there, in any order. */
  list(): Promise<readonly LogFile[]>;
  /** Resolves when the file is there in its full length after the loss of power. */
  create(file: LogFile): Promise<void>;
  /** So many bytes from the beginning. */
  read(file: number, bytes: number): Promise<Uint8Array>;
  /**
   * Writes the parts one behind the other. Resolves when they survive the loss of power; when that
   * comes before, any of the sectors may have been written and any not.
   */
  write(file: number, at: number, parts: readonly Uint8Array[]): Promise<void>;
  remove(file: number): Promise<void>;
  close(): Promise<void>;
}

/** LevelDB, which may have the same directory, does not know such names and leaves them alone. */
const PREFIX = 'RAFTLOG-';
const FILL_BYTES = 256 * 1024;

/** Creates the directory when there is none. */
export async function openLogFiles(directory: string): Promise<LogFiles> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const handles = new Map<number, FileHandle>();
  const handleOf = async (file: number): Promise<FileHandle> => {
    const known = handles.get(file);
    if (known !== undefined) return known;
    const handle = await open(pathOf(directory, file), constants.O_RDWR | constants.O_DSYNC);
    handles.set(file, handle);
    return handle;
  };
  return {
    list: () => listLogFiles(directory),
    create: async ({ number, bytes }) => {
      const path = pathOf(directory, number);
      try {
        await fill(path, bytes);
      } catch (error) {
        // Half a file is of no use, and takes what is left of a full disk.
        await rm(path, { force: true });
        throw error;
      }
      await syncDirectory(directory);
    },
    read: async (file, bytes) => {
      const buffer = Buffer.alloc(bytes);
      const { bytesRead } = await (await handleOf(file)).read(buffer, 0, bytes, 0);
      return buffer.subarray(0, bytesRead);
    },
    write: async (file, at, parts) => writeAll(await handleOf(file), at, parts),
    remove: async (file) => {
      await handles.get(file)?.close();
      handles.delete(file);
      await rm(pathOf(directory, file));
    },
    close: async () => {
      await Promise.all([...handles.values()].map((handle) => handle.close()));
      handles.clear();
    },
  };
}

export function listLogFiles(directory: string): Promise<LogFile[]> {
  return listNumbered(directory, PREFIX);
}

export function pathOf(directory: string, file: number): string {
  return join(directory, `${PREFIX}${file}`);
}

/** With zeros that are written: space that is only reserved has to be taken at each write. */
async function fill(path: string, bytes: number): Promise<void> {
  const handle = await open(path, 'w', 0o600);
  try {
    const zeros = Buffer.alloc(Math.min(bytes, FILL_BYTES));
    for (let at = 0; at < bytes; at += zeros.length) {
      await handle.write(zeros, 0, Math.min(zeros.length, bytes - at), at);
    }
    await handle.sync();
  } finally {
    await handle.close();
  }
}
