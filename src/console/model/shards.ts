// Derives the range and the state of a shard, and the changes between two lists of shards.

import type { Replica, Shard } from '../../lib/api/admin/cluster.ts';
import { type Bytes, base64Bytes, utf8 } from './bytes.ts';
import { contains, type KeyRange } from './key-range.ts';
import { isOffline, type Topology } from './nodes.ts';
import type { Tone } from './tone.ts';

export type ReplicaRole = 'leader' | 'follower' | 'learner';

export interface ShardState {
  readonly tone: Tone;
  readonly label: string;
}

export interface ReplicaChange {
  readonly kind: 'split' | 'added' | 'removed' | 'elected';
  readonly shardId: number;
  readonly storeId: number;
}

/** An empty bound means that the range is open on that side. */
export function rangeOf({ start, end, encoding }: Shard): KeyRange {
  return { start: toBytes(start, encoding), end: toBytes(end, encoding) };
}

export function hotKeyOf({ load }: Shard): Bytes | undefined {
  return load?.hotKey && toBytes(load.hotKey.key, load.hotKey.encoding);
}

function toBytes(text: string, encoding: Shard['encoding']): Bytes {
  return encoding === 'base64' ? base64Bytes(text) : utf8(text);
}

/** What a shard shows instead of its range. Undefined for a shard of native keys. */
export function keyspaceLabel({ keyspace }: Shard): string | undefined {
  if (keyspace === undefined) return undefined;
  return keyspace === '' ? 'reserved for keyspaces' : `keyspace: ${keyspace}`;
}

export function holdsKey(shard: Shard, key: Bytes): boolean {
  return contains(rangeOf(shard), key);
}

export function roleOf(shard: Shard, { role, storeId }: Replica): ReplicaRole {
  if (role === 'learner') return role;
  return storeId === shard.leaderStoreId ? 'leader' : 'follower';
}

export function stateOf(shard: Shard, { cluster, byStoreId }: Topology): ShardState {
  const voters = shard.replicas.filter(({ role }) => role === 'voter');
  const online = voters.filter(({ storeId }) => {
    const node = byStoreId.get(storeId);
    return node !== undefined && !isOffline(node);
  }).length;
  const hasLearner = voters.length < shard.replicas.length;
  if (online <= voters.length / 2) return { tone: 'critical', label: 'No quorum' };
  if (shard.leaderStoreId === 0) return { tone: 'critical', label: 'No leader' };
  if (online < cluster.maxReplicas) {
    return { tone: 'warning', label: hasLearner ? 'Repairing' : 'Under-replicated' };
  }
  if (shard.replicas.length > cluster.maxReplicas) return { tone: 'info', label: 'Moving' };
  if (shard.load?.isUnsplittable === true) return { tone: 'info', label: 'Hot' };
  return { tone: 'good', label: 'Healthy' };
}

export function changesBetween(lists: {
  readonly before: readonly Shard[];
  readonly after: readonly Shard[];
}): readonly ReplicaChange[] {
  const known = new Map(lists.before.map((shard) => [shard.id, shard]));
  return lists.after.flatMap((shard) => {
    const old = known.get(shard.id);
    const mark = (kind: ReplicaChange['kind'], replicas: readonly Replica[]): ReplicaChange[] =>
      replicas.map(({ storeId }) => ({ kind, shardId: shard.id, storeId }));
    if (old?.epoch.generation !== shard.epoch.generation) return mark('split', shard.replicas);
    const isElected = ({ storeId }: Replica): boolean =>
      storeId === shard.leaderStoreId && storeId !== old.leaderStoreId;
    return [
      ...mark('added', shard.replicas.filter(isMissingIn(old))),
      ...mark('removed', old.replicas.filter(isMissingIn(shard))),
      ...mark('elected', shard.replicas.filter(isElected)),
    ];
  });
}

function isMissingIn({ replicas }: Shard): (replica: Replica) => boolean {
  return ({ replicaId }) => !replicas.some((other) => other.replicaId === replicaId);
}
