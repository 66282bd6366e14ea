import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { makeDirectory, removeDirectory } from '../harness/temporary-directory.ts';
import { buildConsole } from './bundle.ts';

const GZIPPED_BYTES_MAX = 150_000;

describe('The bundle of the console', () => {
  let directory: string;
  before(async () => {
    directory = await makeDirectory();
    await buildConsole(directory);
  });
  after(() => removeDirectory(directory));

  test('is smaller than 150 kB gzipped', async (context) => {
    const names = await readdir(directory);
    assert.deepEqual(names.sort(), ['console.css', 'console.js', 'icon.svg', 'index.html']);
    const files = await Promise.all(names.map((name) => readFile(join(directory, name))));
    const bytes = files.reduce((sum, file) => sum + gzipSync(file).length, 0);
    context.diagnostic(`${bytes} bytes gzipped`);
    assert.ok(bytes < GZIPPED_BYTES_MAX, `${bytes} bytes`);
  });

  test('contains the licences of its libraries', async () => {
    const script = await readFile(join(directory, 'console.js'), 'utf8');
    for (const library of ['preact', 'uplot']) {
      const file = new URL(`../../node_modules/${library}/LICENSE`, import.meta.url);
      assert.ok(script.includes((await readFile(file, 'utf8')).trim()), library);
    }
  });
});
