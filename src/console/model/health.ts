// States the health of the cluster in one sentence, and words its security warnings.

import type { NodeHealth } from '../../lib/api/admin/activity.ts';
import type { AuthStatus } from '../../lib/api/admin/auth.ts';
import {
  type KeyspaceState,
  type ObservedKeyspace,
  problemsOfAll,
} from '../../lib/api/keyspace/keyspace-state.ts';
import { rejectsWrites } from '../../lib/kernel/cluster/disk-level.ts';
import { countOf, formatList } from './format.ts';
import { STATE_LOOKS } from './keyspace-states.ts';
import { type ClusterNode, isOffline, type Topology } from './nodes.ts';
import type { Tone } from './tone.ts';

export interface Health {
  readonly tone: Tone;
  readonly label: string;
  /** The sentence is `${verdict}: ${causes}.` */
  readonly verdict: string;
  readonly causes: string;
}

interface Activity {
  readonly timeMs: number;
  readonly errorShare: number;
  readonly keyspaces?: readonly ObservedKeyspace[] | 'unknown';
}

const NAMED_MAX = 3;
const ERROR_SHARE_MAX = 0.05;
/** A new leader of Prophet counts every shard as leaderless until the shard has reported. */
const REPORTS_MS = 3_000;

export function healthOf(
  topology: Topology,
  { timeMs, errorShare, keyspaces = [] }: Activity,
): Health {
  const { cluster, nodes, electedAtMs = -Infinity } = topology;
  if (cluster.prophet.leader === '') return unknownHealth('Prophet has no leader');
  if (cluster.shardsWithoutLeader > 0 && timeMs - electedAtMs < REPORTS_MS) {
    return unknownHealth("Prophet's new leader is waiting for the shards to report");
  }
  const present = nodes.filter(({ state }) => state !== 'removed');
  if (!cluster.bootstrapped) {
    const stores = countOf(present.filter(({ store }) => store !== undefined).length, 'store');
    const causes = `it has ${stores} and waits for more`;
    return { tone: 'warning', label: 'Starting', verdict: 'The cluster is starting', causes };
  }
  const closure = closureOf(topology);
  if (closure !== undefined) {
    const causes = `it rejects reads and writes until ${closure}`;
    return { tone: 'critical', label: 'Closed', verdict: 'The cluster is closed', causes };
  }
  const errors =
    errorShare >= ERROR_SHARE_MAX ? [`${Math.round(100 * errorShare)} % of the requests fail`] : [];
  const [outages, risks] = [outagesOf(topology), [...risksOf(topology), ...errors]];
  const drains = subjects(present, 'draining', ({ state }) => state === 'draining');
  const problems = problemsOfAll(keyspaces === 'unknown' ? [] : keyspaces);
  const causes = formatList([...describeKeyspaces(problems), ...outages, ...risks, ...drains]);
  if (outages.length > 0 || problems.some(({ state }) => state === 'Unavailable')) {
    return { tone: 'critical', label: 'Impaired', verdict: 'Requests may fail', causes };
  }
  if (risks.length > 0) {
    return { tone: 'warning', label: 'Degraded', verdict: 'The cluster is degraded', causes };
  }
  if (topology.restore === 'unknown') return unknownHealth('the shards do not respond');
  const attention = {
    tone: 'warning',
    label: 'Warning',
    verdict: 'The cluster needs attention',
  } as const;
  if (keyspaces === 'unknown') return unknownHealth('the state of the keyspaces is not known yet');
  if (problems.length > 0) return { ...attention, causes };
  const verdict = 'The cluster is healthy';
  if (drains.length > 0) return { tone: 'info', label: 'Draining', verdict, causes };
  if (cluster.warnings?.length) return { ...attention, causes: formatList(cluster.warnings) };
  const up = present.filter(({ state }) => state === 'up').length;
  const replicas = countOf(cluster.maxReplicas, 'replica');
  const facts = `${countOf(up, 'node')} ${up === 1 ? 'is' : 'are'} up, and every shard has a leader and ${replicas}`;
  return { tone: 'good', label: 'Healthy', verdict, causes: facts };
}

export function unknownHealth(causes: string): Health {
  return { tone: 'neutral', label: 'Unknown', verdict: 'The health is unknown', causes };
}

/** `nodes` covers the whole cluster, and `health` only the node that serves the console. */
export function securityWarnings(
  nodes: AuthStatus['nodes'],
  health: NodeHealth,
): readonly string[] {
  const remedy = 'Set --tls-dir and --auth, or on Kubernetes spec.tls.mode: Require';
  const cluster = nodes.some(({ authEnabled }) => authEnabled)
    ? subjects(nodes, 'running without authentication', ({ authEnabled }) => !authEnabled).map(
        (fact) => `${fact}, so clients there are either rejected or not checked at all. ${remedy}.`,
      )
    : [];
  const own = health.checks.flatMap(({ name, warning }) =>
    warning && ['tls', 'auth'].includes(name)
      ? [`This node's ${name} check warns: ${warning}`]
      : [],
  );
  return [...cluster, ...own];
}

/** What a cluster that is closed for a restore waits for. */
function closureOf({ restore }: Topology): string | undefined {
  if (typeof restore !== 'object') return undefined;
  const { state, awaited } = restore;
  if (state === 'restoring' || state === 'finishing') return 'its restore has finished';
  return state === 'empty' && awaited ? 'a backup is restored' : undefined;
}

/** Problems that can make requests fail. */
function outagesOf({ cluster, nodes }: Topology): readonly string[] {
  const isFull = ({ store, state }: ClusterNode): boolean =>
    store !== undefined && state !== 'removed' && rejectsWrites(store.diskLevel);
  return [
    ...shardsHave(cluster.shardsWithoutLeader, 'no leader'),
    ...subjects(nodes, 'out of disk space for writes', isFull),
  ];
}

/** Problems that reduce the fault tolerance. */
function risksOf({ cluster, nodes }: Topology): readonly string[] {
  const corrupt = nodes.reduce((sum, { store }) => sum + (store?.damagedReplicas ?? 0), 0);
  const isMemberLost = (node: ClusterNode): boolean =>
    node.member?.isUp === false && node.state !== 'pending' && !isOffline(node);
  return [
    ...(['down', 'disconnected', 'unreachable'] as const).flatMap((offline) =>
      subjects(nodes, offline, ({ state }) => state === offline),
    ),
    ...subjects(nodes, 'unreachable for Prophet', isMemberLost),
    ...subjects(nodes, 'yet to join Prophet', ({ member }) => member?.state === 'pending'),
    ...shardsHave(cluster.shardsUnderReplicated, 'too few replicas'),
    ...(corrupt > 0
      ? [`${countOf(corrupt, 'replica')} ${corrupt === 1 ? 'is' : 'are'} corrupt`]
      : []),
  ];
}

/** For example `keyspaces a and b are read-only`, for each state. */
function describeKeyspaces(problems: readonly KeyspaceState[]): readonly string[] {
  return Array.from(
    Map.groupBy(problems, ({ state }) => state),
    ([state, group]) => {
      const [names, { length }] = [group.map(({ name }) => name), group];
      const { predicate } = STATE_LOOKS[state];
      if (length === 1) return `keyspace ${names[0]} is ${predicate}`;
      const subject =
        length > NAMED_MAX ? countOf(length, 'keyspace') : `keyspaces ${formatList(names)}`;
      return `${subject} are ${predicate}`;
    },
  );
}

function shardsHave(count: number, what: string): readonly string[] {
  return count === 0 ? [] : [`${countOf(count, 'shard')} ${count === 1 ? 'has' : 'have'} ${what}`];
}

/** For example `node1 and node2 are down`, or nothing if no node matches. */
function subjects<T extends { readonly name: string }>(
  nodes: readonly T[],
  predicate: string,
  matches: (node: T) => boolean,
): readonly string[] {
  const names = nodes.filter(matches).map(({ name }) => name);
  if (names.length === 0) return [];
  const subject = names.length > NAMED_MAX ? countOf(names.length, 'node') : formatList(names);
  return [`${subject} ${names.length === 1 ? 'is' : 'are'} ${predicate}`];
}
