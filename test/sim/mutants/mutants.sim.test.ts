// The simulator must be able to fail: each planted bug fails its check. control.sim.test.ts runs
// the recorded seeds without the bugs.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { hunt, seedsToTry } from './hunt.ts';
import { MUTANTS, mutantNamed } from './mutants.ts';
import { readSeeds } from './seeds.ts';
import { runTargetedScenario } from './targeted-scenarios.ts';

const seeds = readSeeds();
let control: Promise<unknown> = Promise.resolve();

test('an assertion that catches a bug first is reported, and does not hide the check', async (context) => {
  const mutant = mutantNamed('ack-before-sync');
  assert.ok(mutant);
  const { detection } = await hunt(mutant, { seeds: seedsToTry(mutant), signal: context.signal });
  assert.equal(detection?.assertion, 'An acknowledgement must wait for the disk');
  assert.equal(detection.failure.kind, 'unsafe');
});

describe('the simulator detects that', { concurrency: 2 }, () => {
  for (const mutant of MUTANTS) {
    const { name, text, check, scenario } = mutant;
    test(`${text} (${name})`, async (context) => {
      const { signal } = context;
      const { runs, detection, other } = await hunt(mutant, { seeds: seedsToTry(mutant), signal });
      assert.ok(
        detection,
        `${check} matches none of ${runs} runs. ${other?.story ?? 'All passed.'}`,
      );
      if (detection.seed === seeds.get(name)) return;
      context.diagnostic(`Found by a search: run npm run sim -- --mutants ${name} --record`);
      // Two simulations must not run in one process at once.
      control = control.catch(() => {}).then(() => runTargetedScenario(scenario, detection.seed));
      await control;
    });
  }
});
