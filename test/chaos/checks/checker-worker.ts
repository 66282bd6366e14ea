// Runs the linearizability checker in a worker thread, so that a long search cannot block the run.

import { parentPort } from 'node:worker_threads';
import type { Operation } from '../../../src/lib/verify/history.ts';
import { checkLinearizable } from '../../../src/lib/verify/linearizable.ts';

parentPort?.on('message', (operations: readonly Operation[]) => {
  parentPort?.postMessage(checkLinearizable(operations));
});
