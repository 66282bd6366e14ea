// Summarizes the cluster for `mkv status` and lists every reason why it is not healthy.

import { FIRST_CLUSTER_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import { describeUsed } from '../../lib/kernel/cluster/disk-level.ts';
import {
  booleanIn,
  type JsonObject,
  numberIn,
  objectIn,
  objectsIn,
  stringIn,
  stringsIn,
} from '../../lib/kernel/json-reader.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import { membersOf } from '../http/listed-members.ts';
import { formatTable } from '../output/table.ts';
import type { SecurityStatus } from './security-status.ts';

/** Further corrupt replicas are only counted, because a bad disk can corrupt hundreds. */
const CORRUPT_LISTED_MAX = 10;
const UNREACHABLE_LISTED_MAX = 4;
/**
 * Stores send a heartbeat every second. Prophet still counts a store as up for ten seconds, in case
 * it returns.
 */
const UNREACHABLE_MS = 3_000;
/** A shorter limit for a node whose Prophet member is unreachable too. */
const UNREACHABLE_NODE_MS = 1_500;

/** Returns the problems, most important first; empty if the cluster is healthy. */
export function findProblems(
  cluster: JsonObject,
  stores: readonly JsonObject[],
): readonly string[] {
  const problems: string[] = [];
  const prophet = objectIn(cluster, 'prophet');
  if (stringIn(prophet, 'leader') === '') problems.push('Prophet has no leader');
  for (const { name, state, isUp } of membersOf(cluster)) {
    if (isUp === false) problems.push(`Prophet member ${name} is unreachable`);
    else if (state === 'pending') problems.push(`Prophet member ${name} is waiting for its node`);
  }
  if (!booleanIn(cluster, 'bootstrapped')) {
    const needed = counted(numberIn(cluster, 'maxReplicas'), 'store');
    problems.push(`waiting for ${needed} to bootstrap, ${numberIn(cluster, 'stores')} registered`);
  }
  const leaderless = numberIn(cluster, 'shardsWithoutLeader');
  if (leaderless > 0) problems.push(`${counted(leaderless, 'shard')} without a leader`);
  const underReplicated = numberIn(cluster, 'shardsUnderReplicated');
  if (underReplicated > 0)
    problems.push(
      `${counted(underReplicated, 'shard')} with too few replicas${describeShardIds(cluster)}`,
    );
  for (const store of stores) {
    const state = stringIn(store, 'state');
    const name = `store ${numberIn(store, 'id')} (${stringIn(store, 'name')})`;
    if (state === 'down' || state === 'disconnected') problems.push(`${name} is ${state}`);
    const disk = state === 'removed' ? '' : describeFullDisk(store);
    if (disk !== '') problems.push(`the disk of ${name} is ${disk}`);
  }
  return [...problems, ...describeCorruption(cluster, stores)];
}

/** Formats the ids as ` (5, 7, ...)`. Older releases report only a count. */
function describeShardIds(cluster: JsonObject): string {
  const ids = cluster['underReplicatedShardIds'];
  if (!Array.isArray(ids) || ids.length === 0) return '';
  const isAll = ids.length >= numberIn(cluster, 'shardsUnderReplicated');
  return ` (${ids.length === 1 ? 'shard' : 'shards'} ${ids.map(String).join(', ')}${isAll ? '' : ', ...'})`;
}

/** The number of quarantined replicas. Older releases do not report it. */
export function corruptReplicasOn(store: JsonObject): number {
  return store['damagedReplicas'] === undefined ? 0 : numberIn(store, 'damagedReplicas');
}

function describeCorruption(cluster: JsonObject, stores: readonly JsonObject[]): readonly string[] {
  if (cluster['damagedReplicas'] === undefined) return [];
  const listed = objectsIn(cluster, 'damagedReplicas').slice(0, CORRUPT_LISTED_MAX);
  const texts = listed.map((replica) => {
    const storeId = numberIn(replica, 'storeId');
    const store = stores.find(({ id }) => id === storeId) ?? { name: '' };
    const where = `on store ${storeId} (${stringIn(store, 'name')})`;
    const shardId = numberIn(replica, 'shardId');
    const subject =
      shardId === 0 ? `the Prophet member ${where}` : `shard ${shardId}: replica ${where}`;
    const blockedBy = stringIn(replica, 'blockedBy');
    const fate = blockedBy === '' ? 'being replaced' : `cannot be replaced: ${blockedBy}`;
    return `${subject} is corrupt and ${fate}`;
  });
  const more = stores.reduce((sum, store) => sum + corruptReplicasOn(store), 0) - listed.length;
  return more > 0 ? [...texts, `${counted(more, 'more corrupt replica')}`] : texts;
}

/** For example `91 % full`. Older releases do not report disk usage. */
export function describeDisk(store: JsonObject): string {
  if (store['diskLevel'] === undefined || numberIn(store, 'capacityBytes') === 0) return '';
  const capacityBytes = numberIn(store, 'capacityBytes');
  const used = describeUsed({ capacityBytes, freeBytes: numberIn(store, 'freeBytes') });
  const level = stringIn(store, 'diskLevel');
  return level === 'roomy' ? used : `${used} ${level}`;
}

function describeFullDisk(store: JsonObject): string {
  switch (store['diskLevel']) {
    case 'full':
    case 'exhausted':
      return `${describeDisk(store)}: it accepts only reads and deletes`;
    default:
      return '';
  }
}

/**
 * For example `3 of 4 up; node3 is unreachable`. A node that was just killed is not shown as up.
 */
function describeStores(cluster: JsonObject, stores: readonly JsonObject[]): string {
  const members = objectsIn(objectIn(cluster, 'prophet'), 'members');
  const lost = members.filter(({ isUp }) => isUp === false).map(({ name }) => name);
  const unreachable = stores.filter((store) => {
    const limitMs = lost.includes(store['name']) ? UNREACHABLE_NODE_MS : UNREACHABLE_MS;
    return store['state'] === 'up' && numberIn(store, 'lastHeartbeatMs') >= limitMs;
  });
  const count = Math.max(0, numberIn(cluster, 'storesUp') - unreachable.length);
  const text = `${count} of ${numberIn(cluster, 'stores')} up`;
  if (unreachable.length === 0) return text;
  const names = unreachable
    .slice(0, UNREACHABLE_LISTED_MAX)
    .map((store) => stringIn(store, 'name'));
  const more = unreachable.length > names.length ? ', ...' : '';
  return `${text}; ${names.join(', ')}${more} ${unreachable.length === 1 ? 'is' : 'are'} unreachable`;
}

/** Older releases report no cluster version, and run only in clusters of the first version. */
function describeClusterVersion(cluster: JsonObject): string {
  if (cluster['clusterVersion'] === undefined) return `cluster version ${FIRST_CLUSTER_VERSION}`;
  const text = `cluster version ${numberIn(cluster, 'clusterVersion')}`;
  const blockedBy = stringIn(cluster, 'clusterVersionBlockedBy');
  return blockedBy === '' ? text : `${text}; not raised yet: ${blockedBy}`;
}

/** They do not make the cluster unhealthy. Older releases report none. */
function warningsOf(cluster: JsonObject): readonly string[] {
  return cluster['warnings'] === undefined ? [] : stringsIn(cluster, 'warnings');
}

/** Undefined for a cluster that serves its clients. */
function describeRestore({ state, backupId, awaited }: JsonObject): string | undefined {
  if (state === 'empty' && awaited === true) {
    return 'awaited; clients are rejected until `mkv restore` has finished';
  }
  if (state !== 'restoring' && state !== 'finishing') return undefined;
  return `backup ${backupId} is not complete; clients are rejected until \`mkv restore\` has finished`;
}

export interface ClusterStatus {
  readonly cluster: JsonObject;
  readonly stores: readonly JsonObject[];
  readonly problems: readonly string[];
  /** From the node that responded. It does not make the cluster unhealthy. */
  readonly tlsWarning?: string | undefined;
  /** Older releases do not report it. */
  readonly security?: SecurityStatus | undefined;
  readonly restore?: JsonObject | undefined;
}

export function formatStatus(status: ClusterStatus): string {
  const { cluster, stores, problems, tlsWarning, security } = status;
  const prophet = objectIn(cluster, 'prophet');
  const members = membersOf(cluster).map(({ name, state }) =>
    state === 'voter' ? name : `${name} (${state})`,
  );
  const leader = stringIn(prophet, 'leader');
  const replicas = counted(numberIn(cluster, 'maxReplicas'), 'replica');
  const rows: [string, string][] = [
    ['Cluster', `${stringIn(cluster, 'clusterId')}, version ${stringIn(cluster, 'version')}`],
    ['Health', problems.length === 0 ? 'healthy' : 'not healthy'],
    ...problems.map((problem): [string, string] => ['', `- ${problem}`]),
    ...warningsOf(cluster).map((warning): [string, string] => ['', `warning: ${warning}`]),
    ['Stores', describeStores(cluster, stores)],
    ['Shards', `${numberIn(cluster, 'shards')}, ${replicas} each`],
    ['Prophet', `${members.join(', ')}; leader ${leader === '' ? 'unknown' : leader}`],
    ['Version', describeClusterVersion(cluster)],
  ];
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
