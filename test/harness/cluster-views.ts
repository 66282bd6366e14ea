// Reads the stores and shards that the nodes report, and checks that all shards are fully
// replicated.

import { must } from '../../src/lib/kernel/assert.ts';
import { isObject } from '../../src/lib/kernel/json-reader.ts';
import { callJson } from './http-calls.ts';
import { until } from './until.ts';

const LEADER_KNOWN_MS = 60_000;

export interface StoreView {
  readonly id: number;
  readonly name: string;
  readonly state: string;
  /** The time since the store's last heartbeat. */
  readonly silentMs: number;
}

export interface ShardView {
  readonly id: number;
  readonly start: string;
  readonly end: string;
  readonly leaderStoreId: number;
  readonly replicas: readonly { readonly storeId: number; readonly role: string }[];
}

/** In all these functions, `node` is the HTTP address of the node to query. */
export async function readStores(node: string): Promise<readonly StoreView[]> {
  return listIn(await callJson(`${node}/v1/stores`), 'stores').map((store) => ({
    id: Number(store['id']),
    name: String(store['name']),
    state: String(store['state']),
    silentMs: Number(store['lastHeartbeatMs']),
  }));
}

export async function readShards(node: string): Promise<readonly ShardView[]> {
  return listIn(await callJson(`${node}/v1/shards`), 'shards').map((shard) => ({
    id: Number(shard['id']),
    start: String(shard['start']),
    end: String(shard['end']),
    leaderStoreId: Number(shard['leaderStoreId']),
    replicas: listIn(shard, 'replicas').map((replica) => ({
      storeId: Number(replica['storeId']),
      role: String(replica['role']),
    })),
  }));
}

/** Returns the ids of the shards with a replica on this node, using the public route. */
export async function readLocalShardIds(node: string): Promise<readonly number[]> {
  const json = await callJson(`${node}/shards?local=true`);
  return listIn(json, 'shards').map((shard) => Number(shard['shard-id']));
}

export async function storeIdOf(node: string, name: string): Promise<number> {
  const stores = await readStores(node);
  return must(
    stores.find((store) => store.name === name),
    `${name} has a store`,
  ).id;
}

/**
 * Returns the name of the node that leads the key's shard. It waits until Prophet knows the leader,
 * because a shard can serve before a heartbeat has reported its leader.
 */
export async function leaderNameOf(node: string, key: string): Promise<string> {
  let name: string | undefined;
  await until({ what: 'a leader is known', withinMs: LEADER_KNOWN_MS }, async () => {
    const shards = await readShards(node);
    const shard = shards.find(({ start, end }) => start <= key && (end === '' || key < end));
    const stores = await readStores(node);
    name = stores.find(({ id }) => id === shard?.leaderStoreId)?.name;
    return name === undefined ? JSON.stringify(shard) : '';
  });
  return must(name, 'It was waited for');
}

/**
 * Returns '' if every shard has `replicas` voters on live stores, including its leader. An extra
 * replica from a rebalance in progress is allowed.
 */
export async function replicationProblem(
  node: string,
  { live, replicas }: { readonly live: readonly number[]; readonly replicas: number },
): Promise<string> {
  const shards = await readShards(node);
  if (shards.length === 0) return 'there are no shards';
  const problems = shards.flatMap((shard) => {
    const voters = shard.replicas.filter(({ role }) => role === 'voter');
    const good = voters.filter(({ storeId }) => live.includes(storeId));
    const isLed = good.some(({ storeId }) => storeId === shard.leaderStoreId);
    return good.length >= replicas && isLed ? [] : [`shard ${JSON.stringify(shard)}`];
  });
  return problems.join(', ');
}

function listIn(json: unknown, name: string): readonly Readonly<Record<string, unknown>>[] {
  const list = isObject(json) ? json[name] : undefined;
  if (!Array.isArray(list)) throw new Error(`No list of ${name} in ${JSON.stringify(json)}`);
  return list.filter(isObject);
}
