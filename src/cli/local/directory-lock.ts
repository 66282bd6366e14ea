// Ensures one supervisor per directory, even if two start simultaneously.

import { CliError } from '../exit-codes.ts';
import { type FileLock, tryLockFile, UnlockableFileError } from '../file-lock.ts';
import { alreadyRunning } from './control-channel.ts';
import { cannotWrite, lockFileOf } from './directory.ts';

/** The directory must exist. Throws if another supervisor holds the lock. */
export async function lockDirectory(directory: string): Promise<FileLock> {
  const lock = await tryLockFile(lockFileOf(directory)).catch((error: unknown) => {
    if (!(error instanceof UnlockableFileError)) throw cannotWrite(directory, error);
    throw new CliError('failed', `${error.message}: choose another directory with --dir`);
  });
  if (lock === undefined) throw alreadyRunning(directory);
  return lock;
}
