// The thread that judges: a hard search must not keep the run from noticing what happens.

import { parentPort } from 'node:worker_threads';
import type { Operation } from '../../../src/verify/history.ts';
import { checkLinearizable } from '../../../src/verify/linearizable.ts';

parentPort?.on('message', (operations: readonly Operation[]) => {
  parentPort?.postMessage(checkLinearizable(operations));
});
