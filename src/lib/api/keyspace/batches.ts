// Splits the keys or leases of a keyspace into batches that fit one request.

import type { KeyspaceContent, KeyspaceKey } from './keyspace-service.ts';

export interface BatchLimits {
  readonly itemsMax: number;
  readonly bytesMax: number;
}

/** An item above `bytesMax` gets a batch of its own. */
export function* batchesOf<Item>(
  items: Iterable<Item>,
  { itemsMax, bytesMax }: BatchLimits,
  bytesOf: (item: Item) => number,
): Generator<readonly Item[]> {
  let batch: Item[] = [];
  let bytes = 0;
  for (const item of items) {
    const size = bytesOf(item);
    if (batch.length === itemsMax || (batch.length > 0 && bytes + size > bytesMax)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(item);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}

/** Yields the leases first, because a load skips a key whose lease has not been loaded. */
export function* loadBatchesOf(
  { leases, keys }: KeyspaceContent,
  limits: BatchLimits,
): Generator<KeyspaceContent> {
  for (const some of batchesOf(leases, limits, () => 0)) yield { leases: some, keys: [] };
  for (const some of batchesOf(keys, limits, sizeOf)) yield { leases: [], keys: some };
}

export function sizeOf({ key, value }: KeyspaceKey): number {
  return key.length + value.length;
}
