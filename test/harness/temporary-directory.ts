// Temporary directories for real clusters. To investigate a failure, set MATRIXKV_KEEP=1, which
// keeps them with their logs and prints their paths.

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export async function makeDirectory(): Promise<string> {
  return await mkdtemp(join(tmpdir(), 'matrixkv-process-'));
}

export async function removeDirectory(directory: string): Promise<void> {
  if (process.env['MATRIXKV_KEEP'] === '1') console.error(`Kept: ${directory}`);
  else await rm(directory, { recursive: true, force: true });
}
