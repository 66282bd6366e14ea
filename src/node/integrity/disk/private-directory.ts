// Removes the access of other users from a data directory that a user, a volume plugin or an older
// release has created. The group keeps its access: the kubelet would otherwise change the owner of
// every file at each start of a pod with `fsGroup`.

import { chmod, lstat, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { ignoring } from '../../../lib/kernel/error-text.ts';

const OTHERS = 0o007;
const STICKY = 0o1000;
/** Another user owns the file, as with a mount point, or the file system has fixed modes. */
const UNCHANGEABLE = ['EPERM', 'EACCES', 'ENOTSUP', 'EROFS', 'ENOENT'];

/** Covers the directory and the files in it, but not its subdirectories. */
export async function closeToOthers(directory: string): Promise<void> {
  const { mode = 0 } = (await stat(directory).catch(ignoring('ENOENT', 'ENOTDIR'))) ?? {};
  // A sticky directory, such as /tmp, is shared on purpose.
  if ((mode & OTHERS) === 0 || (mode & STICKY) !== 0) return;
  for (const name of await readdir(directory)) {
    const path = join(directory, name);
    const entry = await lstat(path).catch(ignoring('ENOENT'));
    if (entry?.isFile() === true) await removeAccess(path, entry.mode);
  }
  await removeAccess(directory, mode);
}

async function removeAccess(path: string, mode: number): Promise<void> {
  await chmod(path, mode & 0o7777 & ~OTHERS).catch(ignoring(...UNCHANGEABLE));
}
