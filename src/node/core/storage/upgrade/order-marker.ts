// Two files that record the check for misordered keys (ADR 0036).

import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { unlessMissing, writeDurably } from '../files.ts';
import { currentManifest, type DatabaseFiles } from '../level-files/database-files.ts';

/**
 * Names the manifest that is known to be in order. LevelDB starts a new manifest whenever it is
 * opened, so the marker becomes invalid when an older version of MatrixKV runs on the directory.
 */
const ORDERED = 'ORDERED';
/** The modification time of this file is the time of the last check. */
const UPGRADED = 'UPGRADED';

export async function isMarkedOrdered({
  directory,
  manifestName,
}: DatabaseFiles): Promise<boolean> {
  return (await unlessMissing(readFile(join(directory, ORDERED), 'latin1'))) === manifestName;
}

/** Call this after each open. A crash before it only repeats the check. */
export async function markOrdered(directory: string): Promise<void> {
  await writeDurably(join(directory, ORDERED), await currentManifest(directory));
}

export function markUpgraded(directory: string): Promise<void> {
  return writeDurably(join(directory, UPGRADED), '');
}

/** The wall-clock time at which the directory was upgraded from an older version, if ever. */
export async function upgradedAt(directory: string): Promise<number | undefined> {
  return (await unlessMissing(stat(join(directory, UPGRADED))))?.mtimeMs;
}
