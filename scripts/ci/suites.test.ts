// Every test file belongs to exactly one suite: `npm test`, `npm run test:long`,
// `npm run test:etcd` or `npm run e2e`.

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

const ROOT = join(import.meta.dirname, '..');
const END_TO_END = 'test/e2e/scenarios/*.test.ts';
const QUOTED_GLOB = /"(?<glob>[^"]+\.test\.ts)"/g;

test('every test file belongs to exactly one suite', () => {
  const all = globSync('**/*.test.ts', { cwd: ROOT, exclude: ['**/node_modules'] });
  const suites = [
    ...['test', 'test:long', 'test:etcd'].map(filesOf),
    globSync(END_TO_END, { cwd: ROOT }),
  ];
  for (const files of suites) assert.notDeepEqual(files, []);
  assert.deepEqual(suites.flat().sort(), all.sort());
});

test('.ci/run runs the quick and the long suite', () => {
  const lines = readFileSync(join(ROOT, '.ci/run'), 'utf8').split('\n');
  for (const command of ['npm test', 'npm run test:long']) {
    assert.ok(lines.includes(command), command);
  }
});

/** The files that a script of package.json passes to the test runner. */
function filesOf(script: string): string[] {
  const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const matches = [...String(scripts[script]).matchAll(QUOTED_GLOB)];
  const globs = matches.map(({ groups }) => groups?.['glob'] ?? '');
  return globSync(globs, { cwd: ROOT });
}
