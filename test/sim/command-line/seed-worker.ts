// A worker process that runs the seeds it receives. Its flags apply to every run.

import { additionsWhere } from '../faults/reduction.ts';
import { runSeed } from './seed-outcome.ts';
import { answerSeeds } from './seed-process.ts';

const additions = additionsWhere((name) => process.argv.includes(`--${name}`));
answerSeeds((seed) => runSeed(seed, additions));
