// What a service may answer in place of what it was asked for. INTERNAL is what a foreign error
// becomes at a gate: here, where nothing is foreign but the failures of simulated disks, any other
// is a bug.

import { MatrixError } from '../../../src/kernel/errors.ts';
import { tellsOfDisk } from '../world/disk-faults.ts';

export function isRejection(error: unknown): error is MatrixError {
  return error instanceof MatrixError && (error.code !== 'INTERNAL' || tellsOfDisk(error));
}
