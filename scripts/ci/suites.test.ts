// Nothing may drop out of the test plans.

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { CORE } from '../../test/e2e/scenarios.ts';
import { PLANS } from './steps.ts';

const ROOT = join(import.meta.dirname, '../..');
const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));

test('every test file runs once in the gate, or else in the release plan', () => {
  const all = globSync('**/*.test.ts', { cwd: ROOT, exclude: ['**/node_modules'] });
  const gate = PLANS.gate.flatMap(({ command }) => filesOf(command));
  const release = PLANS.release.flatMap(({ command }) => filesOf(command));
  assert.deepEqual([...gate, ...release.filter((file) => !gate.includes(file))].sort(), all.sort());
});

test('the gate upgrades from the last release, and runs a keyspace on Kubernetes', () => {
  assert.ok(CORE.includes('from-release') && CORE.includes('keyspace'));
});

function filesOf(command: string): string[] {
  const scenarios = /^npm run e2e -- (.*)/.exec(command)?.[1];
  if (scenarios !== undefined) {
    const names = scenarios === '--core' ? CORE : scenarios.split(' ');
    return names.map((name) => `test/e2e/scenarios/${name}.test.ts`);
  }
  const script = /^npm (?:run )?([\w:]+)$/.exec(command)?.[1];
  const text: string = script === undefined ? command : scripts[script];
  return globSync(text.match(/[^" ]+\.test\.ts/g) ?? [], { cwd: ROOT });
}
