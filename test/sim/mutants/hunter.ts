// The worker process for one mutant. It plants the bug before it loads the node.

import { flushCompileCache } from 'node:module';
import { answerSeeds } from '../command-line/seed-process.ts';
import { mutantNamed } from './mutants.ts';
import { firstAssertion, startNoting } from './noted-assertions.ts';
import { plant } from './planting.ts';

const mutant = mutantNamed(process.argv[2]);
if (mutant === undefined) throw new Error('A hunter is told which mutant it is after');
const { requirePlanted } = plant(mutant.edits);
const { outcomeOf } = await import('../command-line/seed-outcome.ts');
const { runTargetedScenario } = await import('./targeted-scenarios.ts');
requirePlanted();
// Node writes the cache on exit, but this process is killed. An edited source misses the cache.
flushCompileCache();
answerSeeds(async (seed) => {
  startNoting(mutant.check);
  const outcome = await outcomeOf(seed, () => runTargetedScenario(mutant.scenario, seed));
  return { ...outcome, assertion: firstAssertion() };
});
process.send?.('planted');
