import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const HOME = join(import.meta.dirname, '../../..');

test('the first `npx mkv` in a clone keeps what `npm ci` has compiled', async (t) => {
  const directory = await makeDirectory();
  t.after(() => removeDirectory(directory));
  const clone = join(directory, 'clone');
  for (const path of ['package.json', 'bin', 'scripts/compile-package.js'])
    cpSync(join(HOME, path), join(clone, path), { recursive: true });
  for (const path of ['src', 'node_modules']) symlinkSync(join(HOME, path), join(clone, path));
  const compiled = join(clone, 'dist/commonjs/package.json');
  mkdirSync(dirname(compiled), { recursive: true });
  writeFileSync(compiled, '{}');
  // The variables of `npm test` would lead npx to this repository.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^npm_/.test(name)),
  );
  const args = ['--offline', `--cache=${join(directory, 'cache')}`, 'mkv', '--version'];
  assert.match(execFileSync('npx', args, { cwd: clone, env, encoding: 'utf8' }), /^\d+\.\d+\.\d+/);
  assert.equal(readFileSync(compiled, 'utf8'), '{}');
});
