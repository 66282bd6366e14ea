// Runs one call for each of many shards or keys, with bounded concurrency.

/** Bounds the calls and session stamps that one request has in flight. */
export const AT_ONCE = 64;

/** Visits the items in batches. After a failure, it rejects once the batch has settled. */
export async function visitAll<Item>(
  items: readonly Item[],
  visit: (item: Item) => Promise<void>,
  atOnce = AT_ONCE,
): Promise<void> {
  for (let from = 0; from < items.length; from += atOnce) {
    const visits = await Promise.allSettled(items.slice(from, from + atOnce).map(visit));
    for (const one of visits) if (one.status === 'rejected') throw one.reason;
  }
}
