// Splits the keys or leases of a keyspace into batches that fit one request.

export interface BatchLimits {
  readonly itemsMax: number;
  readonly bytesMax: number;
}

/** An item above `bytesMax` gets a batch of its own. */
export function* batchesOf<Item>(
  items: Iterable<Item>,
  { itemsMax, bytesMax }: BatchLimits,
  sizeOf: (item: Item) => number,
): Generator<readonly Item[]> {
  let batch: Item[] = [];
  let bytes = 0;
  for (const item of items) {
    const size = sizeOf(item);
    if (batch.length === itemsMax || (batch.length > 0 && bytes + size > bytesMax)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(item);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}
