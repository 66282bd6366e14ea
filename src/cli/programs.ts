// The programs that `mkv` starts as separate processes. Like this file, they are TypeScript in the
// repository and JavaScript in the published package.

import { extname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { RUNTIME_FLAGS } from './runtime-flags.ts';

const EXTENSION = extname(import.meta.filename);
/** The first Node version that needs no polyfills. */
const NODE_MAJOR_COMPLETE = 24;

export const NODE_PROGRAM = programOf('node');
export const RECOVER_PROGRAM = programOf('recover');

/** The published package runs on the user's Node, which may be older than the pinned one. */
export const isOlderNode = Number.parseInt(process.versions.node, 10) < NODE_MAJOR_COMPLETE;

/** The flags that this Node version needs to run the programs. */
export const PROGRAM_FLAGS: readonly string[] = isOlderNode
  ? ['--import', pathToFileURL(join(import.meta.dirname, `older-node${EXTENSION}`)).href]
  : [];

/**
 * The Node arguments for `mkv server`. The user's own Node flags follow the defaults, so they win.
 *
 * @public bin/mkv.js imports this dynamically.
 */
export function serverArguments(nodeOptions: readonly string[]): readonly string[] {
  return [...RUNTIME_FLAGS, ...PROGRAM_FLAGS, ...process.execArgv, NODE_PROGRAM, ...nodeOptions];
}

function programOf(module: string): string {
  return join(import.meta.dirname, '..', module, `main${EXTENSION}`);
}
