// The errors with which a leader rejects a write for lack of disk space or index memory.

import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../../lib/kernel/ids.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import type { Replica } from '../../shard/replica.ts';

const RETRY_AFTER_MS = 1000;
/** Writes in flight are applied within a few turns. */
const DELAY_MS = 50;
const NAMES = { disk: 'disk', memory: 'index memory' } as const;

/** Uses DISK_FULL for memory too, because routers and clients handle that code. */
export function fullError(
  { metrics }: Observer,
  reason: 'disk-full' | 'disk-share' | 'memory-full',
  text: string,
): MatrixError {
  metrics.count('matrixkv_store_writes_refused_total', 1, { reason });
  return new MatrixError('DISK_FULL', text, { retryAfterMs: RETRY_AFTER_MS });
}

/** Not DISK_FULL, because the writes in flight may take less than is reserved for them. */
export function delayError(
  { metrics }: Observer,
  { shardId }: Replica,
  { resource, storeId }: { readonly resource: keyof typeof NAMES; readonly storeId: StoreId },
): MatrixError {
  metrics.count('matrixkv_store_writes_refused_total', 1, { reason: `${resource}-reserved` });
  const text =
    `Shard ${shardId} delays new data because writes in flight may fill ` +
    `the ${NAMES[resource]} of store ${storeId}`;
  return new MatrixError('OVERLOADED', text, { retryAfterMs: DELAY_MS });
}
