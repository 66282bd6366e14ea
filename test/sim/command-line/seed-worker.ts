// A worker process that runs the seeds it receives. With `--wipes`, every run wipes disks.

import { runSeed } from './seed-outcome.ts';
import { answerSeeds } from './seed-process.ts';

const wipes = process.argv.includes('--wipes');
answerSeeds((seed) => runSeed(seed, wipes ? { wipes } : {}));
