// Planted bugs are text replacements, so an unrelated edit of the source can break them. These
// checks run no simulation; mutants.sim.test.ts checks that the simulator finds each bug.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { MUTANTS } from './mutants.ts';
import { edited, SOURCE } from './planting.ts';
import { readSeeds } from './seeds.ts';

describe('a planted bug', () => {
  test('still applies to the source, and the result parses', () => {
    for (const { name, edits } of MUTANTS) {
      for (const [file, ofFile] of Map.groupBy(edits, (edit) => edit.file)) {
        const source = readFileSync(join(SOURCE, file), 'utf8');
        assert.doesNotThrow(() => stripTypeScriptTypes(edited(source, ofFile)), name);
      }
    }
  });

  test('is rejected if its source fragment is missing or occurs twice', () => {
    const edit = { file: 'x.ts', replace: 'a', by: 'b' };
    assert.equal(edited('cad', [edit]), 'cbd');
    assert.throws(() => edited('cd', [edit]), /Stands 0 times in x.ts/);
    assert.throws(() => edited('aa', [edit]), /Stands 2 times in x.ts/);
  });

  test('has a recorded seed', () => {
    const names = MUTANTS.map(({ name }) => name);
    assert.deepEqual(
      [...readSeeds().keys()],
      names.toSorted(),
      'Run npm run sim -- --mutants --record',
    );
  });

  test('is not detected by a mistake in its own text', () => {
    for (const { name, check } of MUTANTS) {
      for (const error of ['TypeError: x is not a function', 'ReferenceError: x is not defined']) {
        assert.doesNotMatch(`crashed: A node or a client broke: ${error}`, check, name);
        assert.doesNotMatch(`broken: ${error}`, check, name);
      }
    }
  });
});
