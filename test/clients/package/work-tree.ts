// Copies and packs the work tree. Packing deletes and rebuilds `dist`, so it must not happen in the
// repository, which concurrent tests use.

import { cp, mkdtemp, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { mustRun } from '../../chaos/tools.ts';

export const REPOSITORY = fileURLToPath(new URL('../../..', import.meta.url));

/** Includes uncommitted changes, but no ignored files. */
export async function copyWorkTree(directory: string): Promise<void> {
  const list = ['git', '-C', REPOSITORY, 'ls-files', '-z', '--cached', '--others'];
  const names = await mustRun([...list, '--exclude-standard']);
  for (const name of names.split('\0').filter((found) => found !== '')) {
    // Git still lists a file whose deletion is not yet committed.
    await cp(join(REPOSITORY, name), join(directory, name)).catch(() => {});
  }
}

/** Packs the work tree into `directory` as `npm publish` does, and returns the tarball's path. */
export async function packWorkTree(directory: string): Promise<string> {
  const copy = await mkdtemp(join(directory, 'work-tree-'));
  await copyWorkTree(copy);
  await symlink(join(REPOSITORY, 'node_modules'), join(copy, 'node_modules'));
  const output = await mustRun(['npm', 'pack', copy, '--silent', '--pack-destination', directory]);
  await rm(copy, { recursive: true });
  return join(directory, output.trim().split('\n').at(-1) ?? '');
}
