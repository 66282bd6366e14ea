// Measures the capacity and free space of a directory's volume, as `df` does. `statfs` counts in
// blocks of `frsize` bytes. `bsize` is the preferred I/O size, which can be 256 times larger on a
// network or FUSE mount.

import { execFile } from 'node:child_process';
import { statfs } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { DiskSpace } from '../../../lib/kernel/cluster/disk-level.ts';

const run = promisify(execFile);
/** Caps the sizes, because elastic file systems report exbibytes, which are not safe integers. */
const BYTES_MAX = 2 ** 50;

/** The result of `statfs`. Node reports `frsize` only from version 24 on. */
export interface MountStats {
  readonly blocks: number;
  readonly bfree: number;
  readonly bavail: number;
  readonly bsize: number;
  readonly frsize?: number;
}

export function diskSpaceOf(directory: string): () => Promise<DiskSpace> {
  let known: Promise<number> | undefined;
  return async () => {
    const stats: MountStats = await statfs(directory);
    if (stats.frsize !== undefined) return spaceIn(stats);
    known ??= queryBlockSize(directory);
    return spaceIn({ ...stats, frsize: await known });
  };
}

/** With an equal share of the free space, stores that write at once cannot overfill a volume. */
export function shareOf({ capacityBytes, freeBytes }: DiskSpace, stores: number): DiskSpace {
  return {
    capacityBytes: Math.floor(capacityBytes / stores),
    freeBytes: Math.floor(freeBytes / stores),
  };
}

/** Blocks reserved for root count as neither used nor free. */
export function spaceIn({ blocks, bfree, bavail, bsize, frsize = 0 }: MountStats): DiskSpace {
  // Some file systems leave `frsize` at 0 and count in `bsize`.
  const blockBytes = frsize === 0 ? bsize : frsize;
  const bytesOf = (count: number): number => Math.min(count * blockBytes, BYTES_MAX);
  return { capacityBytes: bytesOf(blocks - bfree + bavail), freeBytes: bytesOf(bavail) };
}

/**
 * Returns 0 if GNU `stat` is unavailable. Only Linux gives `bsize` a different meaning, and Linux
 * has that program.
 */
async function queryBlockSize(directory: string): Promise<number> {
  try {
    const { stdout } = await run('stat', ['--file-system', '--format=%S', directory]);
    return Number.parseInt(stdout, 10) || 0;
  } catch {
    return 0;
  }
}
