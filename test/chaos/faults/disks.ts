// Disks so small that they can be filled: a tmpfs as the data directory of a node. A file takes the
// room from outside, as another program on the same volume would.

import { cp, mkdir, open, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { mustRun, runTool } from '../tools.ts';

/**
 * LevelDB and the logs of all shards stay well below it. It takes memory only as far as it is used.
 */
export const DISK_BYTES = 256 * 2 ** 20;
/** The node has a ballast of its own, which it gives up. */
const FILLER = 'filler';
const PIECE = Buffer.alloc(2 ** 20, 0xba);

/** Empty when it is mounted; else why that is not possible. */
export async function mountSmallDisk(directory: string, bytes = DISK_BYTES): Promise<string> {
  await mkdir(directory, { recursive: true });
  const options = ['-t', 'tmpfs', '-o', `size=${bytes}`];
  const { code, output } = await runTool(['mount', ...options, 'matrixkv-chaos', directory]);
  return code === 0 ? '' : `mount: ${output.trim()}`;
}

/** What was on it stays in the directory if it is to be kept. */
export async function unmountSmallDisk(directory: string, isKept: boolean): Promise<void> {
  const copy = `${directory}.copy`;
  if (isKept) await cp(directory, copy, { recursive: true });
  await mustRun(['umount', directory]);
  if (!isKept) return;
  await cp(copy, directory, { recursive: true });
  await rm(copy, { recursive: true });
}

/** Takes room until so much of the disk is used, or nothing is left. */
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
    // Full is what was wanted.
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOSPC')) throw error;
  } finally {
    await file.close();
  }
}

export async function free(directory: string): Promise<void> {
  await rm(join(directory, FILLER), { force: true });
}
