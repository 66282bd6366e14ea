// What the console polls about the cluster, and the administrative actions.

import type { Events, ListedEvent, Restore, Stats } from '../../lib/api/admin/activity.ts';
import type { Cluster, Safety, Shard, Split, Store } from '../../lib/api/admin/cluster.ts';
import { type Bytes, toBase64 } from '../model/bytes.ts';
import { mergeEvents } from '../model/events.ts';
import { type LoadSample, recordLoad } from '../model/heat-map.ts';
import { type Topology, topologyOf } from '../model/nodes.ts';
import type { PollSource } from '../model/poller.ts';
import { changesBetween, type ReplicaChange } from '../model/shards.ts';
import { recordTraffic, type Traffic } from '../model/traffic.ts';
import { hasCode, request } from './request.ts';

export interface ShardList {
  /** In key order. */
  readonly shards: readonly Shard[];
  /** The replica changes of the last few seconds, which the replica map animates. */
  readonly changes: readonly (ReplicaChange & { readonly timeMs: number })[];
  /** Oldest first. */
  readonly loads: readonly LoadSample[];
}

/** Short, so that the console soon reports a Prophet without a leader. */
const POLL = { timeoutMs: 3_000 };
const CHANGE_SHOWN_MS = 4_000;
const CHANGES_MAX = 300;

export const TOPOLOGY: PollSource<Topology> = {
  async load(previous) {
    const [cluster, { stores }] = await Promise.all([
      request<Cluster>('cluster', POLL),
      request<{ stores: Store[] }>('stores', POLL),
    ]);
    const isElected = previous && previous.cluster.prophet.term !== cluster.prophet.term;
    const electedAtMs = isElected ? Date.now() : previous?.electedAtMs;
    const restore = await restoreOf(cluster, previous);
    return { ...topologyOf(cluster, stores), electedAtMs, restore };
  },
  // Poll a large cluster less often, because Prophet visits every shard for both responses.
  intervalMs: (topology) => Math.max(1_000, (topology?.cluster.shards ?? 0) / 2),
};

export const SHARDS: PollSource<ShardList> = {
  async load(previous) {
    const shards = await listShards();
    const timeMs = Date.now();
    const fresh = previous ? changesBetween({ before: previous.shards, after: shards }) : [];
    const kept = previous?.changes.filter((old) => old.timeMs > timeMs - CHANGE_SHOWN_MS) ?? [];
    const changes = [...kept, ...fresh.map((change) => ({ ...change, timeMs }))];
    const loads = recordLoad(previous?.loads ?? [], { shards, timeMs });
    return { shards, changes: changes.slice(-CHANGES_MAX), loads };
  },
  intervalMs: (list) => Math.max(1_000, 2 * (list?.shards.length ?? 0)),
};

export const TRAFFIC: PollSource<Traffic> = {
  load: async (previous) =>
    recordTraffic(previous, { stats: await request<Stats>('stats', POLL), timeMs: Date.now() }),
  // Poll a large cluster less often, because the node calls every other node for the response.
  intervalMs: (traffic) => Math.max(1_000, 100 * (traffic?.stats.nodes.length ?? 0)),
};

export const EVENTS: PollSource<readonly ListedEvent[]> = {
  async load(known = []) {
    const { events } = await request<Events>('events?limit=300', POLL);
    return mergeEvents({ known, received: events.toReversed() });
  },
  intervalMs: () => 2_000,
};

export function safetyOf(storeId: number): PollSource<Safety> {
  return { load: () => request(`stores/${storeId}/safety`, POLL), intervalMs: () => 3_000 };
}

export async function setDraining(storeId: number, isDraining: boolean): Promise<void> {
  await request(`stores/${storeId}/drain`, { method: isDraining ? 'POST' : 'DELETE' });
}

export async function transferLeader(to: { shardId: number; storeId: number }): Promise<void> {
  await request(`shards/${to.shardId}/leader`, { method: 'POST', body: { storeId: to.storeId } });
}

export function splitAt(key: Bytes): Promise<Split> {
  const body = { key: toBase64(key), encoding: 'base64' };
  return request('shards/split', { method: 'POST', body });
}

/** The request wakes idle shards, so it is not repeated once the state can no longer change. */
async function restoreOf(cluster: Cluster, previous?: Topology): Promise<Topology['restore']> {
  const known = previous?.cluster.clusterId === cluster.clusterId ? previous.restore : undefined;
  if (typeof known === 'object' && ['in-use', 'restored'].includes(known.state)) return known;
  // Without all leaders, the request would only time out and delay the report of the outage.
  if (!cluster.bootstrapped || cluster.shardsWithoutLeader > 0) return known;
  try {
    return await request<Restore>('restore', POLL);
  } catch (error) {
    const codes = ['UNAVAILABLE', 'TIMEOUT', 'OVERLOADED', 'UNREACHABLE'];
    return codes.some((code) => hasCode(error, code)) ? 'unknown' : undefined;
  }
}

async function listShards(): Promise<readonly Shard[]> {
  // A shard that splits between two pages can be in both. Its later position is the right one.
  const shards = new Map<number, Shard>();
  let next: string | undefined;
  do {
    const position = next === undefined ? '' : `&continue=${encodeURIComponent(next)}`;
    const page = await request<{ shards: Shard[]; next?: string }>(`shards?limit=1000${position}`);
    for (const shard of page.shards) {
      shards.delete(shard.id);
      shards.set(shard.id, shard);
    }
    next = page.next;
  } while (next !== undefined);
  return [...shards.values()];
}
