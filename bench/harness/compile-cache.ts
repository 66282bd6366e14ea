// The published package is JavaScript, but here Node must first compile the TypeScript sources. A
// process that does so uses 20 MB more memory until it exits, so the sources are compiled into a
// cache in advance.

import { fileURLToPath } from 'node:url';
import { RUNTIME_FLAGS } from '../../src/cli/runtime-flags.ts';
import { startProgram } from '../../test/harness/started-processes.ts';

const DIRECTORY = fileURLToPath(new URL('../../node_modules/.cache/compiled', import.meta.url));
const MAIN = fileURLToPath(new URL('../../src/node/main.ts', import.meta.url));
/** The modules that `MAIN` imports dynamically. */
const MODULES = [
  'config/config.ts',
  'config/config-source.ts',
  'wiring/observer.ts',
  'wiring/program.ts',
];

/** Nodes that start after this call load their modules from the cache. */
export async function fillCompileCache(): Promise<void> {
  process.env['NODE_COMPILE_CACHE'] ??= DIRECTORY;
  const urls = MODULES.map((file) => new URL(`../../src/node/${file}`, import.meta.url).href);
  const code = urls.map((url) => `await import('${url}');`).join('');
  await runWithRuntimeFlags('--input-type=module', '--eval', code);
  // Importing the main module runs it, and a killed node does not save its cache, so use `--help`.
  await runWithRuntimeFlags(MAIN, '--help');
}

/** Node keeps a separate cache for each set of flags. */
async function runWithRuntimeFlags(...args: readonly string[]): Promise<void> {
  const program = startProgram([...RUNTIME_FLAGS, ...args]);
  const { code } = await program.ended;
  if (code !== 0) throw new Error(`Filling the compile cache failed: ${program.output()}`);
}
