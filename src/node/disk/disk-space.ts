// How large the disk below a directory is, and how much of it is free, as `df` sees it. The system
// counts in blocks of `frsize` bytes. `bsize` is what it likes to read at once, which may be 256
// times as much on a network or FUSE mount.

import { execFile } from 'node:child_process';
import { statfs } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { DiskSpace } from '../../kernel/disk-level.ts';

const run = promisify(execFile);

/** What the system says of a mount; Node tells the size of a block from version 24 on. */
export interface MountStats {
  readonly blocks: number;
  readonly bfree: number;
  readonly bavail: number;
  readonly bsize: number;
  readonly frsize?: number;
}

/** Looks at the disk below this directory, each time that it is called. */
export function diskSpaceOf(directory: string): () => Promise<DiskSpace> {
  let known: Promise<number> | undefined;
  return async () => {
    const stats: MountStats = await statfs(directory);
    if (stats.frsize !== undefined) return spaceIn(stats);
    known ??= queryBlockSize(directory);
    return spaceIn({ ...stats, frsize: await known });
  };
}

/** What is kept for the administrator counts as neither used nor free. */
export function spaceIn({ blocks, bfree, bavail, bsize, frsize = 0 }: MountStats): DiskSpace {
  // Some file systems leave it empty, and mean the other one.
  const blockBytes = frsize === 0 ? bsize : frsize;
  return { capacityBytes: (blocks - bfree + bavail) * blockBytes, freeBytes: bavail * blockBytes };
}

/**
 * 0 where no such program is: only Linux has a `bsize` of another meaning, and it has the program.
 */
async function queryBlockSize(directory: string): Promise<number> {
  try {
    const { stdout } = await run('stat', ['--file-system', '--format=%S', directory]);
    return Number.parseInt(stdout, 10) || 0;
  } catch {
    return 0;
  }
}
