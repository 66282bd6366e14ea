// Bounds the lists of shards, each of which travels in one message. With keys of 40 bytes, a store
// may lead 200,000 shards, and a cluster may have 500,000.

import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { formatSize } from '../../../../lib/kernel/quantity.ts';

const MIB = 1024 * 1024;
/** A store's list stays below the transport's limit for unread responses. */
const BYTES_MAX = { store: 24 * MIB, cluster: 64 * MIB };
/** An upper bound on the encoded numbers of one shard. */
const SHARD_BYTES = 44;

/** Throws TOO_LARGE if the encoded list could exceed the limit. */
export function checkListSize(shards: readonly KeyRange[], owner: 'store' | 'cluster'): void {
  const bytes = shards.reduce((sum, { start, end }) => sum + start.length + end.length, 0);
  const total = bytes + shards.length * SHARD_BYTES;
  if (total <= BYTES_MAX[owner]) return;
  const text =
    `Cannot take a snapshot: the list of the ${shards.length} shards of a ${owner} has ` +
    `${formatSize(total)}, and the limit is ${formatSize(BYTES_MAX[owner])}`;
  throw new MatrixError('TOO_LARGE', text);
}
