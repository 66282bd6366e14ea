// Makes an aborted procedure fail with CANCELLED, whichever call noticed the signal first.

import { MatrixError } from '../../kernel/errors.ts';

export function throwIfCancelled(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw new MatrixError('CANCELLED', 'The operation was cancelled');
}

export async function cancellable<Result>(
  signal: AbortSignal | undefined,
  work: () => Promise<Result>,
): Promise<Result> {
  throwIfCancelled(signal);
  try {
    return await work();
  } catch (error) {
    throwIfCancelled(signal);
    throw error;
  }
}
