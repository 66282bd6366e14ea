// Summarizes the cluster for `mkv status` and lists every reason why it is not healthy.

import type { Restore } from '../../lib/api/admin/activity.ts';
import {
  type Cluster,
  type ListedStore,
  quotasOf,
  UNREACHABLE_MS,
} from '../../lib/api/admin/cluster.ts';
import { describeUsed, rejectsWrites } from '../../lib/kernel/cluster/disk-level.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import { membersOf } from '../http/listed-members.ts';
import { formatTable } from '../output/table.ts';
import type { KeyspacesCheck } from './keyspaces-status.ts';
import type { SecurityStatus } from './security-status.ts';

/** Further corrupt replicas are only counted, because a bad disk can corrupt hundreds. */
const CORRUPT_LISTED_MAX = 10;
const UNREACHABLE_LISTED_MAX = 4;
/** Replaces `UNREACHABLE_MS` for a node whose Prophet member is unreachable too. */
const UNREACHABLE_NODE_MS = 1_500;

/** Returns the problems, most important first; empty if the cluster is healthy. */
export function findProblems(cluster: Cluster, stores: readonly ListedStore[]): readonly string[] {
  const problems: string[] = [];
  if (cluster.prophet.leader === '') problems.push('Prophet has no leader');
  for (const { name, state, isUp } of membersOf(cluster)) {
    if (isUp === false) problems.push(`Prophet member ${name} is unreachable`);
    else if (state === 'pending') problems.push(`Prophet member ${name} is waiting for its node`);
  }
  if (!cluster.bootstrapped) {
    const needed = counted(cluster.maxReplicas, 'store');
    problems.push(`waiting for ${needed} to bootstrap, ${cluster.stores} registered`);
  }
  const leaderless = cluster.shardsWithoutLeader;
  if (leaderless > 0) problems.push(`${counted(leaderless, 'shard')} without a leader`);
  const underReplicated = cluster.shardsUnderReplicated;
  if (underReplicated > 0)
    problems.push(
      `${counted(underReplicated, 'shard')} with too few replicas${describeShardIds(cluster)}`,
    );
  if (underReplicated > 0 && cluster.isRepairPaused === true)
    problems.push('re-replication is paused, because too many stores are unreachable');
  for (const store of stores) {
    const { state } = store;
    const name = `store ${store.id} (${store.name})`;
    if (state === 'down' || state === 'disconnected') problems.push(`${name} is ${state}`);
    if (state !== 'removed' && rejectsWrites(store.diskLevel ?? 'roomy')) {
      const disk = describeDisk(store);
      problems.push(`the disk of ${name} is ${disk}: it accepts only reads and deletes`);
    }
  }
  return [...problems, ...describeCorruption(cluster, stores)];
}

/** Formats the ids as ` (5, 7, ...)`. */
function describeShardIds(cluster: Cluster): string {
  const ids = cluster.underReplicatedShardIds ?? [];
  if (ids.length === 0) return '';
  const isAll = ids.length >= cluster.shardsUnderReplicated;
  return ` (${ids.length === 1 ? 'shard' : 'shards'} ${ids.join(', ')}${isAll ? '' : ', ...'})`;
}

function describeCorruption(cluster: Cluster, stores: readonly ListedStore[]): readonly string[] {
  if (cluster.damagedReplicas === undefined) return [];
  const listed = cluster.damagedReplicas.slice(0, CORRUPT_LISTED_MAX);
  const texts = listed.map(({ storeId, shardId, blockedBy }) => {
    const where = `on store ${storeId} (${stores.find(({ id }) => id === storeId)?.name ?? ''})`;
    const subject =
      shardId === 0 ? `the Prophet member ${where}` : `shard ${shardId}: replica ${where}`;
    const fate = blockedBy === '' ? 'being replaced' : `cannot be replaced: ${blockedBy}`;
    return `${subject} is corrupt and ${fate}`;
  });
  const more = stores.reduce((sum, store) => sum + (store.damagedReplicas ?? 0), 0) - listed.length;
  return more > 0 ? [...texts, `${counted(more, 'more corrupt replica')}`] : texts;
}

/** For example `91 % full`. */
export function describeDisk(store: ListedStore): string {
  const { diskLevel: level, capacityBytes = 0, freeBytes = 0 } = store;
  if (level === undefined || capacityBytes === 0) return '';
  const used = describeUsed({ capacityBytes, freeBytes });
  return level === 'roomy' ? used : `${used} ${level}`;
}

/** For example `3 of 4 up; node3 is unreachable`. A node that was just killed is not up. */
function describeStores(cluster: Cluster, stores: readonly ListedStore[]): string {
  const lost = cluster.prophet.members.filter(({ isUp }) => isUp === false).map(({ name }) => name);
  const unreachable = stores.filter((store) => {
    const limitMs = lost.includes(store.name) ? UNREACHABLE_NODE_MS : UNREACHABLE_MS;
    return store.state === 'up' && store.lastHeartbeatMs >= limitMs;
  });
  const count = Math.max(0, cluster.storesUp - unreachable.length);
  const text = `${count} of ${cluster.stores} up`;
  if (unreachable.length === 0) return text;
  const names = unreachable.slice(0, UNREACHABLE_LISTED_MAX).map((store) => store.name);
  const more = unreachable.length > names.length ? ', ...' : '';
  return `${text}; ${names.join(', ')}${more} ${unreachable.length === 1 ? 'is' : 'are'} unreachable`;
}

function describeClusterVersion(cluster: Cluster): string {
  const text = `cluster version ${cluster.clusterVersion ?? 'unknown'}`;
  const blockedBy = cluster.clusterVersionBlockedBy ?? '';
  return blockedBy === '' ? text : `${text}; not raised yet: ${blockedBy}`;
}

function describeHealth({ problems, keyspaces }: ClusterStatus): string {
  if (problems.length > 0) return 'not healthy';
  const count = new Set(keyspaces?.problems.map(({ name }) => name)).size;
  if (count === 0) return 'healthy';
  return `healthy, but ${counted(count, 'keyspace')} ${count === 1 ? 'needs' : 'need'} attention`;
}

/** Undefined for a cluster that serves its clients. */
function describeRestore({ state, backupId, awaited }: Partial<Restore>): string | undefined {
  if (state === 'empty' && awaited === true) {
    return 'awaited; clients are rejected until `mkv restore` has finished';
  }
  if (state !== 'restoring' && state !== 'finishing') return undefined;
  return `backup ${backupId} is not complete; clients are rejected until \`mkv restore\` has finished`;
}

export interface ClusterStatus {
  readonly cluster: Cluster;
  readonly stores: readonly ListedStore[];
  readonly problems: readonly string[];
  readonly keyspaces?: KeyspacesCheck | undefined;
  /** The TLS warning of the node that responded. It does not make the cluster unhealthy. */
  readonly tlsWarning?: string | undefined;
  /** Absent if the request for it failed. */
  readonly security?: SecurityStatus | undefined;
  readonly restore?: Restore | undefined;
}

export function formatStatus(status: ClusterStatus): string {
  const { cluster, stores, problems, keyspaces, tlsWarning, security } = status;
  const members = membersOf(cluster).map(({ name, state }) =>
    state === 'voter' ? name : `${name} (${state})`,
  );
  const { leader } = cluster.prophet;
  const replicas = counted(cluster.maxReplicas, 'replica');
  const warnings = [...(keyspaces?.warnings ?? []), ...(cluster.warnings ?? [])];
  const rows: [string, string][] = [
    ['Cluster', `${cluster.clusterId}, version ${cluster.version}`],
    ['Health', describeHealth(status)],
    ...problems.map((problem): [string, string] => ['', `- ${problem}`]),
    ...warnings.map((warning): [string, string] => ['', `warning: ${warning}`]),
    ['Stores', describeStores(cluster, stores)],
    ['Shards', `${cluster.shards}, ${replicas} each`],
    ['Prophet', `${members.join(', ')}; leader ${leader === '' ? 'unknown' : leader}`],
    ['Version', describeClusterVersion(cluster)],
  ];
  const quotas = quotasOf(cluster);
  if (quotas?.overcommitted === true) {
    const sizes = `${quotas.total} in all, but the stores hold ${quotas.capacity}`;
    rows.push(['Quotas', `overcommitted: ${sizes}; the largest tenants are rejected first`]);
  }
  const restore = describeRestore(status.restore ?? {});
  if (restore !== undefined) rows.push(['Restore', restore]);
  if (security !== undefined) {
    rows.push(['Access', `TLS ${security.tls}, authentication ${security.authentication}`]);
    for (const warning of security.warnings) rows.push(['', `warning: ${warning}`]);
  }
  // The warnings of all nodes include that of the node that responded.
  const tlsWarnings = security?.tlsWarnings ?? (tlsWarning === undefined ? [] : [tlsWarning]);
  for (const [index, warning] of tlsWarnings.entries()) {
    rows.push([index === 0 ? 'TLS' : '', `warning: ${warning}`]);
  }
  return formatTable(
    [],
    rows.map(([name, text]) => [name === '' ? ' ' : `${name}:`, text]),
  );
}
