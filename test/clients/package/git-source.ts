// Copies the work tree into a separate Git repository, for `npm install git+file://...`. npm
// installs all dev dependencies before it compiles, so the copy lists only those that compilation
// needs.

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { objectIn, parseObject, stringIn } from '../../../src/lib/kernel/json-reader.ts';
import { mustRun } from '../../chaos/tools.ts';
import { copyWorkTree } from './work-tree.ts';

const COMPILING = ['@types/node', 'esbuild', 'preact', 'typescript', 'uplot'];
const AUTHOR = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];

/** Creates the repository in a new directory, and returns its URL for npm. */
export async function makeGitSource(directory: string): Promise<string> {
  await copyWorkTree(directory);
  const file = join(directory, 'package.json');
  const manifest = parseObject(await readFile(file, 'utf8'));
  const all = objectIn(manifest, 'devDependencies');
  const devDependencies = Object.fromEntries(COMPILING.map((name) => [name, stringIn(all, name)]));
  await writeFile(file, JSON.stringify({ ...manifest, devDependencies }));
  const git = ['git', '-C', directory, ...AUTHOR];
  await mustRun([...git, 'init', '--quiet']);
  await mustRun([...git, 'add', '--all']);
  await mustRun([...git, 'commit', '--quiet', '--no-gpg-sign', '--message', 'as it is']);
  return `git+file://${directory}`;
}
