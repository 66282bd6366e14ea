// Installs an earlier release, and imports its modules.

import { execFileSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { must } from '../../../src/lib/kernel/assert.ts';
import { extractSource } from '../../harness/release-source.ts';

/** The source from Git history with its packages, in a directory that disposal removes. */
export async function installRelease(commit: string): ReturnType<typeof extractSource> {
  const source = await extractSource(commit);
  const flags = ['--omit=dev', '--ignore-scripts', '--prefer-offline', '--no-audit'];
  execFileSync('npm', ['ci', ...flags], { cwd: source.path });
  return source;
}

/** Takes the path from before `src` was grouped, and finds the module in either layout. */
// biome-ignore lint/suspicious/noExplicitAny: the types are those of another release.
export function loadModule(checkout: string, path: string): Promise<Record<string, any>> {
  const layouts = `src/{,lib/}${path.replace('node/', 'node/{,core/,features/}')}`;
  const file = must(globSync(layouts, { cwd: checkout })[0], `The checkout has ${path}`);
  return import(pathToFileURL(resolve(checkout, file)).href);
}
