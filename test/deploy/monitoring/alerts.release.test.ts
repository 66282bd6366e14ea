// Evaluates the alert rules on the series of each case, with the real delays in simulated time.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { findProgram, runProgram } from '../../harness/programs.ts';

const promtool = findProgram('promtool');

test('the alert rules pass their promtool cases', { skip: promtool.skip }, async () => {
  const cases = join(import.meta.dirname, 'alert-cases.yaml');
  assert.match(await runProgram(promtool, ['test', 'rules', cases]), /SUCCESS/);
});
