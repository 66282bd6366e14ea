// Builds the console as `npm run build:console` does.

import { fileURLToPath } from 'node:url';
import { mustRun } from '../chaos/tools.ts';

const SCRIPT = fileURLToPath(new URL('../../scripts/build-console.js', import.meta.url));

/** Without a directory, builds into dist/console, from where nodes serve it. */
export async function buildConsole(directory?: string): Promise<void> {
  await mustRun([process.execPath, SCRIPT, ...(directory === undefined ? [] : [directory])]);
}
