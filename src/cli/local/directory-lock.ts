// Ensures one supervisor per directory, even if two start simultaneously. It uses the file lock of
// an empty SQLite database, which the operating system releases when the process exits for any
// reason. A PID file would not work, because the PID may have been reused, which is common in
// containers.
//
// Node has no SQLite before 22.13, so there is no lock there. The control socket then keeps out
// later supervisors. If two start simultaneously, one fails because the other owns the ports and
// databases.

import { rm, stat, writeFile } from 'node:fs/promises';
import type { DatabaseSync } from 'node:sqlite';
import { CliError } from '../exit-codes.ts';
import { isMissing, reasonOf } from './cluster-file.ts';
import { alreadyRunning } from './control-channel.ts';
import { cannotWrite, isExisting, lockFileOf } from './directory.ts';

const SQLITE_BUSY = 5;
/** An attempt fails only if another process releases the lock at the same moment. */
const TRIES_MAX = 10;

type Sqlite = typeof import('node:sqlite');

export interface DirectoryLock {
  release(): Promise<void>;
}

/** The directory must exist. Throws if another supervisor holds the lock. */
export async function lockDirectory(directory: string): Promise<DirectoryLock> {
  const sqlite = await loadSqlite();
  if (sqlite === undefined) return { release: async () => {} };
  const path = lockFileOf(directory);
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    await makeFile(directory);
    const before = await inodeOf(path);
    const database = lockFile(directory, sqlite);
    // If the previous owner deleted the file in the meantime, this lock excludes no one.
    if (before !== undefined && before === (await inodeOf(path))) {
      return { release: () => release(database, path) };
    }
    database.close();
  }
  throw alreadyRunning(directory);
}

async function loadSqlite(): Promise<Sqlite | undefined> {
  try {
    return await import('node:sqlite');
  } catch {
    return undefined; // This Node version has no SQLite.
  }
}

/** Never opens an existing file, because closing it would release this process's lock on it. */
async function makeFile(directory: string): Promise<void> {
  try {
    await writeFile(lockFileOf(directory), '', { flag: 'wx' });
  } catch (error) {
    if (!isExisting(error)) throw cannotWrite(directory, error);
  }
}

async function inodeOf(path: string): Promise<bigint | undefined> {
  try {
    return (await stat(path, { bigint: true })).ino;
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
}

function lockFile(directory: string, sqlite: Sqlite): DatabaseSync {
  const path = lockFileOf(directory);
  let database: DatabaseSync | undefined;
  try {
    database = new sqlite.DatabaseSync(path, { timeout: 0 });
    // The journal stays in memory, so that there is no second file. IMMEDIATE admits exactly one
    // contender, whereas EXCLUSIVE also fails on the shared locks of those that lose.
    database.exec('PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE');
    return database;
  } catch (error) {
    database?.close();
    if (error instanceof Error && 'errcode' in error && error.errcode === SQLITE_BUSY) {
      throw alreadyRunning(directory);
    }
    throw new CliError(
      'failed',
      `Cannot lock ${path} (${reasonOf(error)}): choose another directory with --dir`,
    );
  }
}

/**
 * Deletes the file before unlocking it. The next supervisor creates a new file, and one that locks
 * the old file notices the changed inode.
 */
async function release(database: DatabaseSync, path: string): Promise<void> {
  await rm(path, { force: true }).catch(() => {}); // An unlocked file is harmless.
  database.close();
}
