// How the waiters and holders of a lock treat failed calls.

import { MatrixError } from '../../lib/kernel/errors.ts';
import type { CallOptions } from '../item.ts';
import type { Lease } from '../lease.ts';

/** Whether a new lease and a new watch may succeed. */
export function isTransient({ code, retry, cause }: MatrixError): boolean {
  if (code === 'OUTCOME_UNKNOWN' && cause instanceof MatrixError) return isTransient(cause);
  return retry !== 'no' || code === 'NOT_FOUND' || code === 'HISTORY_GONE';
}

export function discard(lease: Lease, options: CallOptions = {}): void {
  // If this fails, the lease expires, because its renewals have stopped.
  lease.revoke(options).catch(() => {});
}
