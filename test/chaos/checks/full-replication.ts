// Checks that a cluster is healthy: every node is ready and serves requests, every shard has three
// live replicas, and no node holds an orphaned replica.

import {
  readLocalShardIds,
  readShards,
  readStores,
  replicationProblem,
  type StoreView,
} from '../../harness/cluster-views.ts';
import { call } from '../../harness/http-calls.ts';
import type { PlainNodes } from '../../harness/plain-nodes.ts';

const REPLICAS = 3;
/**
 * Stores send a heartbeat every second. The cluster itself waits longer than this before it marks a
 * store as disconnected.
 */
export const SILENT_MS_MAX = 3_000;
const CALL_MS = 3_000;
/** Distinct from the keys of the load (see `live-keys.ts`). */
const KEY = 'served-by';

/** Returns the problem, or '' if the cluster is healthy. Throws if a node does not respond. */
export async function findWound(nodes: PlainNodes): Promise<string> {
  const problems = await Promise.all(nodes.urls().map(problemOfNode));
  const wounded = problems.filter((problem) => problem !== '').join('; ');
  if (wounded !== '') return wounded;
  const missing = await findMissingReplicas(nodes.url(0));
  return missing === '' ? await findOrphans(nodes) : missing;
}

/** Checks only the replication, as one node reports it. */
export async function findMissingReplicas(node: string): Promise<string> {
  const stores = await readStores(node);
  const live = stores.filter((store) => isLive(store, stores)).map(({ id }) => id);
  return await replicationProblem(node, { live, replicas: REPLICAS });
}

/** A node must also delete the replicas that were removed while it was down. */
async function findOrphans(nodes: PlainNodes): Promise<string> {
  const shards = await readShards(nodes.url(0));
  const stores = await readStores(nodes.url(0));
  const local = await Promise.all(nodes.urls().map(readLocalShardIds));
  const orphans = local.flatMap((ids, node) => {
    const ofNode = new Set(stores.filter(({ name }) => name === `node${node}`).map(({ id }) => id));
    const known = shards.filter(({ replicas }) => replicas.some((one) => ofNode.has(one.storeId)));
    const isKnown = (id: number): boolean => known.some((shard) => shard.id === id);
    return ids.filter((id) => !isKnown(id)).map((id) => `node${node} has shard ${id}`);
  });
  return orphans.length === 0 ? '' : `orphaned replicas: ${orphans.join(', ')}`;
}

/** If several stores have the same name, only the newest still has a disk. */
function isLive({ id, name, state, silentMs }: StoreView, stores: readonly StoreView[]): boolean {
  const isReplaced = stores.some((other) => other.name === name && other.id > id);
  return state === 'up' && silentMs <= SILENT_MS_MAX && !isReplaced;
}

async function problemOfNode(node: string): Promise<string> {
  const ready = await ask(`${node}/readyz`);
  if (ready !== '') return ready;
  const key = `${node}/v1/kv/${KEY}-${new URL(node).host}`;
  const written = await ask(key, node);
  return written === '' ? await ask(key) : written;
}

/** Returns '' for a successful response. */
async function ask(url: string, value?: string): Promise<string> {
  const put = value === undefined ? {} : ({ method: 'PUT', body: value } as const);
  const { status, body } = await call(url, { ...put, timeoutMs: CALL_MS });
  return status === 200 || status === 201 ? '' : `${url}: ${status} ${body.trim()}`;
}
