// Reads many objects in order, but several at a time, because each request has a high latency.

const READS_MAX = 32;
const BYTES_MAX = 4 * 2 ** 20;

/** No read outlives the iteration. */
export async function* readAhead<Item extends { readonly storedBytes: number }, Value>(
  items: Iterable<Item>,
  read: (item: Item) => Promise<Value>,
): AsyncIterable<readonly [Item, Value]> {
  const reads: Promise<readonly [Item, Value]>[] = [];
  let bytes = 0;
  try {
    for (const item of items) {
      const result = read(item).then((value) => [item, value] as const);
      result.catch(() => {
        // The error is thrown when it is this read's turn.
      });
      reads.push(result);
      bytes += item.storedBytes;
      while (reads.length === READS_MAX || bytes > BYTES_MAX) {
        for await (const done of reads.splice(0, 1)) {
          bytes -= done[0].storedBytes;
          yield done;
        }
      }
    }
    yield* reads;
  } finally {
    await Promise.allSettled(reads);
  }
}
