// Installs the packed package into an empty project. Only its declared dependencies are linked from
// the repository, so no network is needed and an undeclared dependency causes a failure.

import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { objectIn, parseObject } from '../../../src/lib/kernel/json-reader.ts';
import { mustRun } from '../../chaos/tools.ts';
import { packWorkTree, REPOSITORY } from './work-tree.ts';

export interface InstalledPackage {
  /** The `mkv` program of the package. */
  readonly mkv: string;
  /** The paths of all files in the package. */
  readonly files: readonly string[];
}

/** Packs the work tree, and creates the project in `directory`. */
export async function installPackage(directory: string): Promise<InstalledPackage> {
  const tarball = await packWorkTree(directory);
  const home = join(directory, 'node_modules', 'matrixkv');
  await mkdir(home, { recursive: true });
  const files = await mustRun(['tar', '-xvzf', tarball, '-C', home, '--strip-components=1']);
  const manifest = parseObject(await readFile(join(home, 'package.json'), 'utf8'));
  // TypeScript projects for Node.js always have `@types/node`.
  const packages = [...Object.keys(objectIn(manifest, 'dependencies')), '@types/node'];
  for (const name of packages) await link(directory, name);
  await writeFile(join(directory, 'package.json'), '{ "private": true, "type": "module" }');
  return {
    mkv: join(home, 'bin', 'mkv.js'),
    files: files
      .trim()
      .split('\n')
      .map((path) => path.replace(/^.*?package\//, '')),
  };
}

/** Adds a package of the repository to the project in `directory`. */
export async function link(directory: string, name: string): Promise<void> {
  const path = join(directory, 'node_modules', name);
  await mkdir(dirname(path), { recursive: true });
  await symlink(join(REPOSITORY, 'node_modules', name), path);
}
