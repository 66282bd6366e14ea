// A worker process that runs the seeds it receives. `--wipes` and `--auth` apply to every run.

import { runSeed } from './seed-outcome.ts';
import { answerSeeds } from './seed-process.ts';

const wipes = process.argv.includes('--wipes');
const auth = process.argv.includes('--auth');
answerSeeds((seed) => runSeed(seed, { wipes, auth }));
