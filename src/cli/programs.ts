// The programs that `mkv` starts as separate processes. Like this file, they are TypeScript in the
// repository and JavaScript in the published package.

import { extname, join } from 'node:path';
import { RUNTIME_FLAGS } from './runtime-flags.ts';

const EXTENSION = extname(import.meta.filename);

export const NODE_PROGRAM = programOf('node');
export const RECOVER_PROGRAM = programOf('recover');

/**
 * The Node arguments for `mkv server`. The user's own Node flags follow the defaults, so they win.
 *
 * @public bin/mkv.js imports this dynamically.
 */
export function serverArguments(nodeOptions: readonly string[]): readonly string[] {
  return [...RUNTIME_FLAGS, ...process.execArgv, NODE_PROGRAM, ...nodeOptions];
}

function programOf(module: string): string {
  return join(import.meta.dirname, '..', module, `main${EXTENSION}`);
}
