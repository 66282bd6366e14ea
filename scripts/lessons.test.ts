// Checks that each lesson in docs/internals/lessons.md is cited in the name of a test.

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

const ROOT = join(import.meta.dirname, '..');
const TESTS = ['src/**/*.test.ts', 'test/**/*.test.ts'];
const ROW = /^\| (?<number>\d+) \|/gm;
/** Matches a lesson in a test name. Golden tests derive that prefix from the script's name. */
const NAMED = /['`"{ ]lesson (?<number>\d+): /g;

test('each lesson in docs/internals/lessons.md has tests, and no test cites an unknown lesson', () => {
  const told = numbersIn('docs/internals/lessons.md', ROW);
  const tested = globSync(TESTS, { cwd: ROOT }).flatMap((path) => numbersIn(path, NAMED));
  assert.ok(tested.length > 100, `Only ${tested.length} tests of lessons were found`);
  const sorted = [...new Set(tested)].sort((a, b) => a - b);
  assert.deepEqual(sorted, told);
});

function numbersIn(path: string, pattern: RegExp): number[] {
  const text = readFileSync(join(ROOT, path), 'utf8');
  return [...text.matchAll(pattern)].map(({ groups }) => Number(groups?.['number']));
}
