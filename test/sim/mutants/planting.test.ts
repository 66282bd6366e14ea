// Planted bugs are text replacements, so an unrelated edit of the source can break them. These
// checks run no simulation; mutants.long.test.ts checks that the simulator finds each bug.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { MUTANTS, mutantsInPart } from './mutants.ts';
import { edited, SOURCE } from './planting.ts';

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

  test('is in exactly one part', () => {
    const planted = ['1/3', '2/3', '3/3'].flatMap((part) => mutantsInPart(part));
    assert.equal(planted.length, MUTANTS.length);
    assert.deepEqual(new Set(planted), new Set(MUTANTS));
    for (const text of ['', '2', '0/3', '4/3']) {
      assert.throws(() => mutantsInPart(text), /A part must be K\/N/);
    }
  });
});
