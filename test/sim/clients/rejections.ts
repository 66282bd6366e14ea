// The errors that a service may return. Validation boundaries convert unexpected errors to
// INTERNAL. Only simulated disk failures may cause that here, so any other INTERNAL is a bug.

import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { tellsOfDisk } from '../world/disk-faults.ts';

export function isRejection(error: unknown): error is MatrixError {
  return error instanceof MatrixError && (error.code !== 'INTERNAL' || tellsOfDisk(error));
}
