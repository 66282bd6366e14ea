// A directory of static files for the tests of the console's routes.

import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { pathToFileURL } from 'node:url';

/** Also writes `secret.js` next to the directory, where no request may find it. */
export async function writeConsoleFiles(): Promise<URL> {
  const parent = await mkdtemp(join(tmpdir(), 'matrixkv-console-'));
  after(() => rm(parent, { recursive: true }));
  const directory = join(parent, 'console/');
  await mkdir(directory);
  await writeFile(join(parent, 'secret.js'), 'secret');
  await writeFile(join(directory, 'index.html'), '<!doctype html><title>Console</title>');
  await writeFile(join(directory, 'app.js'), 'export {};');
  return pathToFileURL(directory);
}
