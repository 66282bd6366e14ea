// Shard metadata: a key range, its replicas, and an epoch that versions both. ADR 0003 defines how
// epochs are compared.

import {
  EMPTY,
  earlierEnd,
  equalBytes,
  type KeyRange,
  rangesOverlap,
} from '../../../../lib/kernel/bytes.ts';
import { NO_ID, type ReplicaId, type ShardId, type StoreId } from '../../../../lib/kernel/ids.ts';
import type { ConfState } from '../../raft/messages.ts';

/** A split or merge increases `generation`. A configuration change increases `confVersion`. */
export interface Epoch {
  readonly generation: number;
  readonly confVersion: number;
}

export type ReplicaRole = 'voter' | 'learner';

export interface ReplicaDescriptor {
  readonly replicaId: ReplicaId;
  readonly storeId: StoreId;
  readonly role: ReplicaRole;
}

export interface ShardMeta extends KeyRange {
  readonly id: ShardId;
  readonly epoch: Epoch;
  /** In ascending order of replica id. */
  readonly replicas: readonly ReplicaDescriptor[];
}

/** The `confVersion` of a shard that Prophet adds to a running cluster, until members change. */
export const NEW_CONF_VERSION = 0;

/** An empty range, for a replica that holds no user data. */
export const NO_KEYS: KeyRange = { start: Uint8Array.of(0), end: Uint8Array.of(0) };

export function sameEpoch(a: Epoch, b: Epoch): boolean {
  return a.generation === b.generation && a.confVersion === b.confVersion;
}

export function sameMeta(a: ShardMeta, b: ShardMeta): boolean {
  const sameReplicas =
    a.replicas.length === b.replicas.length &&
    a.replicas.every((replica, at) => sameReplica(replica, b.replicas[at]));
  const sameRange = equalBytes(a.start, b.start) && equalBytes(a.end, b.end);
  return a.id === b.id && sameEpoch(a.epoch, b.epoch) && sameRange && sameReplicas;
}

function sameReplica(a: ReplicaDescriptor, b: ReplicaDescriptor | undefined): boolean {
  return a.replicaId === b?.replicaId && a.storeId === b.storeId && a.role === b.role;
}

/** True if `a` is newer than `b`. Compares `generation` first, then `confVersion`. */
export function isNewerEpoch(a: Epoch, b: Epoch): boolean {
  if (a.generation !== b.generation) return a.generation > b.generation;
  return a.confVersion > b.confVersion;
}

/**
 * True if `old` was merged away. A shard never changes its end, so a newer shard can hold the last
 * key of `old` only after a merge (ADR 0053).
 */
export function supersedes(shard: ShardMeta, old: ShardMeta): boolean {
  if (shard.id === old.id || shard.epoch.generation <= old.epoch.generation) return false;
  // The last shard never merges.
  if (old.end.length === 0) return false;
  return rangesOverlap(shard, old) && equalBytes(earlierEnd(shard.end, old.end), old.end);
}

export function confStateOf(replicas: readonly ReplicaDescriptor[]): ConfState {
  const idsOf = (role: ReplicaRole): ReplicaId[] =>
    replicas.filter((replica) => replica.role === role).map((replica) => replica.replicaId);
  return { voters: idsOf('voter'), learners: idsOf('learner') };
}

/** Never matches a member of Prophet's group, whose store id is NO_ID. */
export function replicaOn(meta: ShardMeta, storeId: StoreId): ReplicaDescriptor | undefined {
  if (storeId === NO_ID) return undefined;
  return meta.replicas.find((replica) => replica.storeId === storeId);
}

export function replicaById(meta: ShardMeta, id: ReplicaId): ReplicaDescriptor | undefined {
  return meta.replicas.find((replica) => replica.replicaId === id);
}

/** The metadata of an uninitialised replica, which knows only its ids. */
export function emptyMeta(id: ShardId): ShardMeta {
  return { id, start: EMPTY, end: EMPTY, epoch: { generation: 0, confVersion: 0 }, replicas: [] };
}
