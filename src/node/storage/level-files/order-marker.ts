// A file that says that the database has no misordered keys (ADR 0036). It names the manifest that
// was current then. LevelDB starts a new manifest whenever it is opened, so the marker becomes
// invalid when an older version of MatrixKV runs on the directory.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isMissing, writeDurably } from '../files.ts';
import { currentManifest, type DatabaseFiles } from './database-files.ts';

const NAME = 'ORDERED';

export async function isMarkedOrdered({
  directory,
  manifestName,
}: DatabaseFiles): Promise<boolean> {
  try {
    return (await readFile(join(directory, NAME), 'latin1')) === manifestName;
  } catch (error) {
    if (isMissing(error)) return false;
    throw error;
  }
}

/** Call this after each open. A crash before it only repeats the check. */
export async function markOrdered(directory: string): Promise<void> {
  await writeDurably(join(directory, NAME), await currentManifest(directory));
}
