import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { makeDirectory, removeDirectory } from '../../test/harness/temporary-directory.ts';
import { openProgress } from './progress.ts';

test('a result counts only for the same files and the same strictness', async (t) => {
  const [root, directory] = [process.cwd(), await makeDirectory()];
  process.chdir(directory);
  t.after(() => {
    process.chdir(root);
    return removeDirectory(directory);
  });
  const author = '-c user.name=test -c user.email=test@example.com';
  execSync(`git init -q && git ${author} commit -q --no-gpg-sign --allow-empty -m first`);
  const passed = (isStrict: boolean) => [...(openProgress({ isStrict })?.results.keys() ?? [])];

  openProgress({ isStrict: false })?.save({ name: 'fuzz', outcome: 'passed' });
  assert.deepEqual(passed(false), ['fuzz']);
  assert.deepEqual(passed(true), []);
  writeFileSync('new.ts', '');
  assert.deepEqual(passed(false), []);
});
