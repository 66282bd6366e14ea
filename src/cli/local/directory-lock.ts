// Ensures one supervisor per directory, even if two start simultaneously.
//
// There is no lock before Node 22.13. The control socket then keeps out later supervisors. If two
// start simultaneously, one fails because the other owns the ports and databases.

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
