// The files of the WAL. They are preallocated at their final size and reused. A write therefore
// changes no file size and allocates no blocks, so syncing it needs no metadata update.

import { constants } from 'node:fs';
import { type FileHandle, mkdir, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { listNumbered, type NumberedFile, syncDirectory, writeAll } from '../files.ts';

export type LogFile = NumberedFile;

/** The interface to the disk. The simulated implementation can lose power at any moment. */
export interface LogFiles {
  /** Lists all files, in no particular order. */
  list(): Promise<readonly LogFile[]>;
  /** Resolves when the file is durable at its full size. */
  create(file: LogFile): Promise<void>;
  /** Reads the first `bytes` bytes of the file. */
  read(file: number, bytes: number): Promise<Uint8Array>;
  /**
   * Writes the parts contiguously and resolves when they are durable. After a power loss before
   * that, any subset of the sectors may have been written.
   */
  write(file: number, at: number, parts: readonly Uint8Array[]): Promise<void>;
  remove(file: number): Promise<void>;
  close(): Promise<void>;
}

/** The files share LevelDB's directory. LevelDB ignores names with this prefix. */
const PREFIX = 'RAFTLOG-';
const FILL_BYTES = 256 * 1024;

/** Creates the directory if it does not exist. */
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
        // A partial file is useless, and would take the last free space of a full disk.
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

/** Writes real zeros, because space that is only reserved needs a metadata update on each write. */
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
