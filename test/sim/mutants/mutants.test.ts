// The simulator must be able to fail: each planted bug is noticed within its number of runs, and
// nothing is noticed in the same runs without a bug.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { hunt } from './hunt.ts';
import { MUTANTS } from './mutants.ts';
import { edited, SOURCE } from './planting.ts';
import { runTargetedScenario, SCENARIO_NAMES } from './targeted-scenarios.ts';

/** Runs of each ambush without a bug. */
const HEALTHY_RUNS = 3;

describe('a planted bug', () => {
  test('still fits the source, which can be read with it', () => {
    for (const { name, edits } of MUTANTS) {
      for (const [file, ofFile] of Map.groupBy(edits, (edit) => edit.file)) {
        const source = readFileSync(join(SOURCE, file), 'utf8');
        assert.doesNotThrow(() => stripTypeScriptTypes(edited(source, ofFile)), name);
      }
    }
  });

  test('is refused where its piece of source is missing or stands twice', () => {
    const edit = { file: 'x.ts', replace: 'a', by: 'b' };
    assert.equal(edited('cad', [edit]), 'cbd');
    assert.throws(() => edited('cd', [edit]), /Stands 0 times in x.ts/);
    assert.throws(() => edited('aa', [edit]), /Stands 2 times in x.ts/);
  });
});

test('docs/internals/simulation.md has the table of all planted bugs', () => {
  const page = readFileSync(join(SOURCE, '../docs/internals/simulation.md'), 'utf8');
  const [, table = ''] = page.split('|---|---|\n').slice(-2);
  const wanted = MUTANTS.map(({ name, text }) => `| \`${name}\` | ${text} |\n`);
  assert.equal(table, wanted.join(''));
});

describe('the simulator notices that', { concurrency: 2 }, () => {
  for (const mutant of MUTANTS) {
    test(`${mutant.text} (${mutant.name})`, async ({ signal }) => {
      const { failure, runs } = await hunt(mutant, { from: 1, signal });
      assert.ok(failure !== undefined, `Nobody noticed in ${runs} runs`);
    });
  }
});

describe('without a bug', () => {
  for (const name of SCENARIO_NAMES) {
    test(`all is well in ${name}`, async () => {
      for (let seed = 1; seed <= HEALTHY_RUNS; seed += 1) await runTargetedScenario(name, seed);
    });
  }
});
