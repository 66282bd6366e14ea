// Simulates an administrator who transfers leaderships at arbitrary moments. Rejections are
// expected and ignored.

import { readShards, readStores, type ShardView } from '../../harness/cluster-views.ts';
import { call } from '../../harness/http-calls.ts';

const CALL_MS = 2_000;

/** Uses the first node that responds. */
export async function transferLeaders(
  urls: readonly string[],
  order: { readonly node: number; readonly count: number | 'all' },
): Promise<void> {
  for (const url of urls) {
    try {
      const stores = await readStores(url);
      // If several stores have the same name, the last one has the node's current disk.
      const store = stores.findLast(({ name }) => name === `node${order.node}`);
      if (store === undefined) return;
      const isCandidate = ({ leaderStoreId, replicas }: ShardView): boolean =>
        leaderStoreId !== store.id && replicas.some(({ storeId }) => storeId === store.id);
      const shards = (await readShards(url)).filter(isCandidate);
      const chosen = order.count === 'all' ? shards : shards.slice(0, order.count);
      await Promise.allSettled(chosen.map(({ id }) => transfer(url, { id, storeId: store.id })));
      return;
    } catch {
      // This node did not respond, so try the next.
    }
  }
}

async function transfer(
  url: string,
  { id, storeId }: { readonly id: number; readonly storeId: number },
): Promise<void> {
  await call(`${url}/v1/shards/${id}/leader?timeout=${CALL_MS}`, {
    method: 'POST',
    body: JSON.stringify({ storeId }),
    headers: { 'Content-Type': 'application/json' },
    timeoutMs: 2 * CALL_MS,
  });
}
