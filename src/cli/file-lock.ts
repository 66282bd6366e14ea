// A lock between processes. It uses the file lock of an empty SQLite database, which the operating
// system releases when the process exits for any reason. A PID file would not work, because the PID
// may have been reused, which is common in containers.

import { rm, stat, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { ignoring } from '../lib/kernel/error-text.ts';

const SQLITE_BUSY = 5;
/** The lock is tried again only if another process released it during the attempt. */
const TRIES_MAX = 10;

export interface FileLock {
  /** Deletes the file. */
  release(): Promise<void>;
}

/** The file exists, but is not empty or is on a file system without locks. */
export class UnlockableFileError extends Error {}

/** Creates the file if necessary. Returns undefined if the lock is held. */
export async function tryLockFile(path: string): Promise<FileLock | undefined> {
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    // `wx` never opens an existing file. Closing that would release this process's lock on it.
    await writeFile(path, '', { flag: 'wx' }).catch(ignoring('EEXIST'));
    const before = await inodeOf(path);
    const database = lock(path);
    if (database === undefined) return undefined;
    // If the previous owner deleted the file in the meantime, this lock excludes no one.
    if (before !== undefined && before === (await inodeOf(path))) {
      return { release: () => release(database, path) };
    }
    database.close();
  }
  return undefined;
}

async function inodeOf(path: string): Promise<bigint | undefined> {
  return (await stat(path, { bigint: true }).catch(ignoring('ENOENT')))?.ino;
}

function lock(path: string): DatabaseSync | undefined {
  let database: DatabaseSync | undefined;
  try {
    // SQLite would read a relative path that starts with `file:` as a URI.
    database = new DatabaseSync(resolve(path), { timeout: 0 });
    // The journal stays in memory, so that there is no second file. IMMEDIATE admits exactly one
    // contender, whereas EXCLUSIVE also fails on the shared locks of those that lose.
    database.exec('PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE');
    return database;
  } catch (cause) {
    database?.close();
    if (!(cause instanceof Error)) throw cause;
    if ('errcode' in cause && cause.errcode === SQLITE_BUSY) return undefined;
    throw new UnlockableFileError(`Cannot lock ${path} (${cause.message})`, { cause });
  }
}

/**
 * Deletes the file before unlocking it. The next owner creates a new file, and a process that locks
 * the old file notices the changed inode.
 */
async function release(database: DatabaseSync, path: string): Promise<void> {
  await rm(path, { force: true }).catch(() => {}); // An unlocked file is harmless.
  database.close();
}
