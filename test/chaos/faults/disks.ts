// Disks that are small enough to fill: a tmpfs as a node's data directory. A filler file consumes
// the space, as another program on the same volume would.

import { cp, mkdir, open, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { mustRun, runTool } from '../tools.ts';

/** Well above the size of LevelDB and all Raft logs. A tmpfs uses memory only for its contents. */
export const DISK_BYTES = 256 * 2 ** 20;
/** Separate from the node's own ballast file, which the node releases. */
const FILLER = 'filler';
const PIECE = Buffer.alloc(2 ** 20, 0xba);

/** Returns '' on success, or the reason why the mount failed. */
export async function mountSmallDisk(directory: string, bytes = DISK_BYTES): Promise<string> {
  await mkdir(directory, { recursive: true });
  const options = ['-t', 'tmpfs', '-o', `size=${bytes}`];
  const { code, output } = await runTool(['mount', ...options, 'matrixkv-chaos', directory]);
  return code === 0 ? '' : `mount: ${output.trim()}`;
}

/** If `isKept` is set, the contents remain in the directory. */
export async function unmountSmallDisk(directory: string, isKept: boolean): Promise<void> {
  const copy = `${directory}.copy`;
  if (isKept) await cp(directory, copy, { recursive: true });
  await mustRun(['umount', directory]);
  if (!isKept) return;
  await cp(copy, directory, { recursive: true });
  await rm(copy, { recursive: true });
}

/** Consumes space until disk usage reaches `percent`, or until the disk is full. */
export async function fill(directory: string, percent: number): Promise<void> {
  const { blocks, bavail, bsize, frsize = bsize } = await statfs(directory);
  let left = Math.floor((blocks * percent) / 100) * frsize - (blocks - bavail) * frsize;
  if (percent >= 100) left = blocks * frsize;
  const file = await open(join(directory, FILLER), 'a');
  try {
    while (left > 0) {
      const { bytesWritten } = await file.write(PIECE, 0, Math.min(left, PIECE.length));
      left -= bytesWritten;
    }
  } catch (error) {
    // A full disk is the goal.
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOSPC')) throw error;
  } finally {
    await file.close();
  }
}

export async function free(directory: string): Promise<void> {
  await rm(join(directory, FILLER), { force: true });
}
