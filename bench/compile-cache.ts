// What others install is plain JavaScript. Here Node has to make it of the sources first, and who
// does that takes 20 MB more for as long as it runs. So one process does it for all.

import { fileURLToPath } from 'node:url';
import { RUNTIME_FLAGS } from '../src/cli/runtime-flags.ts';
import { startProgram } from '../test/process/started-processes.ts';

const DIRECTORY = fileURLToPath(new URL('../node_modules/.cache/compiled', import.meta.url));
const MAIN = fileURLToPath(new URL('../src/node/main.ts', import.meta.url));
const PROGRAMS = ['config/config.ts', 'observer.ts', 'program.ts'];

/** Every node that is started from here on finds its modules compiled. */
export async function fillCompileCache(): Promise<void> {
  process.env['NODE_COMPILE_CACHE'] ??= DIRECTORY;
  const urls = PROGRAMS.map((file) => new URL(`../src/node/${file}`, import.meta.url).href);
  const code = urls.map((url) => `await import('${url}');`).join('');
  // Node keeps a cache for each set of flags.
  await startProgram([...RUNTIME_FLAGS, '--input-type=module', '--eval', code]).ended;
  // This one runs when it is imported. A node that is killed does not save what it compiled.
  await startProgram([...RUNTIME_FLAGS, MAIN, '--help']).ended;
}
