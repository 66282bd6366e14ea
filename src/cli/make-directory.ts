// Creates a directory and its parents. Node's recursive mkdir loops forever if the system returns
// ENOENT although the parent exists, which happens under /proc.

import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { systemCodeOf } from '../lib/kernel/error-text.ts';

/** Returns whether the directory is new. `mode` applies only then, and not to its parents. */
export async function makeDirectory(path: string, mode?: number): Promise<boolean> {
  try {
    await mkdir(path, { mode });
  } catch (error) {
    const code = systemCodeOf(error);
    if (code === 'EEXIST') return false;
    const parent = dirname(path);
    if (code !== 'ENOENT' || parent === path || existsSync(parent)) throw error;
    await makeDirectory(parent);
    await mkdir(path, { mode });
  }
  return true;
}
