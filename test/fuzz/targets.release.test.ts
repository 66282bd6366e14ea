import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeFinding, runRound } from './round.ts';
import { TARGETS } from './targets.ts';

const SEED = 1;

for (const target of TARGETS) {
  test(`${target.name} handles arbitrary input`, async () => {
    const finding = await runRound(target, SEED);
    if (finding !== undefined) assert.fail(describeFinding(finding));
  });
}
