// Whatever a peer has sent, a cluster must serve writes and reads through every node again within a
// bounded time.

import assert from 'node:assert/strict';
import type { ExchangeRequest } from '../../src/lib/wire/gen/matrixkv/v1/transport_pb.ts';
import type { NodeCluster } from '../node/cluster/node-cluster.ts';

export const NODES: readonly string[] = ['n1', 'n2', 'n3'];

/** Covers elections, rediscovery of the Prophet leader, and the longest backoff. */
const PATIENCE_MS = 30_000;

export async function expectService(cluster: NodeCluster): Promise<void> {
  for (const name of NODES) {
    const untilMs = cluster.scheduler.now() + PATIENCE_MS;
    let end = '';
    while (end !== 'done') {
      assert.ok(cluster.scheduler.now() < untilMs, `No write through ${name}, the last: ${end}`);
      end = await cluster.write(name, 'key', name);
    }
    assert.equal(await cluster.read('n1', 'key'), name);
  }
}

/**
 * A sender with a store's disk nonce and a higher incarnation is indistinguishable from a newer
 * process of that store, so the store must yield to it (lesson 12).
 */
export function isOfLaterProcess({ calls }: Pick<ExchangeRequest, 'calls'>): boolean {
  return calls.some(({ request }) => {
    const asked = request?.request;
    const speaksForStore = asked?.case === 'registerStore' || asked?.case === 'storeHeartbeat';
    return speaksForStore && asked.value.incarnation > 1;
  });
}
