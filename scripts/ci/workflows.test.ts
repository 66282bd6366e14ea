import { globSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '../../src/lib/kernel/assert.ts';
import { mustRun } from '../../test/chaos/tools.ts';
import { findProgram } from '../../test/harness/programs.ts';

const { path, skip } = findProgram('actionlint');

test('the workflows pass actionlint', { skip }, async () => {
  const workflows = globSync(join(import.meta.dirname, '../../.github/workflows/*.yml'));
  await mustRun([must(path, 'actionlint was found'), ...workflows]);
});
