// Converts LevelDB and file system errors to messages for an administrator, with the directory, the
// problem and the remedy.

import { AssertionError } from '../../../lib/kernel/assert.ts';
import { DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { DiskFaultError } from '../../../lib/kernel/cluster/node-exit-codes.ts';
import { CorruptionError } from '../../../lib/kernel/corruption.ts';
import { messageOf, reasonOf, systemCodeOf } from '../../../lib/kernel/error-text.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';

export function openFailure(directory: string, cause: unknown): MatrixError {
  if (cause instanceof MatrixError) return cause;
  const root = rootOf(cause);
  if (isLocked(cause)) {
    const text = `Cannot open storage in ${directory} because another process is using it: stop that process or give this node its own directory (${messageOf(root)})`;
    return new MatrixError('UNAVAILABLE', text, { cause });
  }
  if (
    root instanceof DecodeError ||
    root instanceof CorruptionError ||
    systemCodeOf(root) === 'LEVEL_CORRUPTION'
  ) {
    return corruptStorage(directory, root);
  }
  if (isDiskFull(root)) {
    const text = `Cannot open storage in ${directory} because its disk is full: free space or enlarge the volume (${messageOf(root)})`;
    return new MatrixError('DISK_FULL', text, { cause });
  }
  const text = `Cannot open storage in ${directory} (${messageOf(root)}): check that it is a directory that this user can write to`;
  return new MatrixError('UNAVAILABLE', text, { cause });
}

/** True when another process, or another part of this one, has the database open. */
export function isLocked(cause: unknown): boolean {
  return systemCodeOf(rootOf(cause)) === 'LEVEL_LOCKED';
}

/** Files are missing or corrupt. They are never repaired, because a repair could drop a vote. */
function corruptStorage(directory: string, cause: unknown): MatrixError {
  const text =
    `Cannot open storage in ${directory} because it is corrupt (${messageOf(cause)}): ` +
    'move the directory away and restart this node as a new, empty store; ' +
    'a Prophet member must also be replaced with `mkv prophet replace`';
  return new DiskFaultError('damaged', text, { cause });
}

/** The error for a failed read. An AssertionError or a MatrixError is returned unchanged. */
export function readFailure(name: string, cause: unknown): Error {
  if (cause instanceof AssertionError || cause instanceof MatrixError) return cause;
  return new MatrixError('INTERNAL', `Cannot read from storage ${name}: ${reasonOf(cause)}`, {
    cause,
  });
}

/** The outcome is unknown: only a restart, which replays the WAL, shows if the batch is on disk. */
export function writeFailure(name: string, cause: unknown): MatrixError {
  if (cause instanceof MatrixError) return cause;
  const code = isDiskFull(cause) ? 'DISK_FULL' : 'INTERNAL';
  const text = `Cannot write to storage ${name}, so the node must stop: ${reasonOf(cause)}`;
  return new MatrixError(code, text, { cause, outcome: 'unknown' });
}

/** LevelDB passes on the text of a system error, but not its errno. */
function isDiskFull(cause: unknown): boolean {
  return /ENOSPC|EDQUOT|No space left|quota exceeded/i.test(messageOf(cause));
}

/** classic-level wraps the actual cause in a generic "database is not open" error. */
function rootOf(error: unknown): unknown {
  return error instanceof Error && error.cause !== undefined ? rootOf(error.cause) : error;
}
