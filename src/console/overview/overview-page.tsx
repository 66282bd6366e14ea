// The first page: is the cluster healthy, is it fast, where is the data, and what is happening.

import { formatSize } from '../../lib/kernel/quantity.ts';
import { EventLog } from '../cluster/event-log.tsx';
import { NodeLink } from '../cluster/labels.tsx';
import { countOf, formatCount, formatLatency, formatList, formatRate } from '../model/format.ts';
import { isOffline } from '../model/nodes.ts';
import type { Load, Sample } from '../model/traffic.ts';
import { Card, Empty, Facts, Pending } from '../ui/elements.tsx';
import { useSession } from '../ui/session.ts';
import { Chart, type ChartKind } from './chart.tsx';
import { ReplicaMap } from './replica-map.tsx';

const THROUGHPUT: ChartKind = {
  format: formatRate,
  axisMin: 4,
  series: [
    { label: 'Reads', color: 'reads', valueOf: ({ reads }) => reads?.perSecond },
    { label: 'Writes', color: 'writes', valueOf: ({ writes }) => writes?.perSecond },
    {
      label: 'Errors',
      color: 'errors',
      isMinor: true,
      valueOf: ({ reads, writes }) => reads && writes && unservedOf(reads) + unservedOf(writes),
    },
  ],
};

const LATENCY: ChartKind = {
  format: formatLatency,
  axisMin: 0.004,
  series: [
    { label: 'Read p50', color: 'reads', isMinor: true, valueOf: ({ reads }) => reads?.p50 },
    { label: 'Read p99', color: 'reads', valueOf: ({ reads }) => reads?.p99 },
    { label: 'Write p50', color: 'writes', isMinor: true, valueOf: ({ writes }) => writes?.p50 },
    { label: 'Write p99', color: 'writes', valueOf: ({ writes }) => writes?.p99 },
  ],
};

const NO_SAMPLES: readonly Sample[] = [];
const LEGEND = ['Leader', 'Follower', 'Learner', 'Offline', 'Split', 'New'];

export function OverviewPage() {
  const { topology, shards, traffic } = useSession();
  const samples = traffic.data?.samples ?? NO_SAMPLES;
  const missing = traffic.data?.stats.unreachable ?? [];
  const names = missing.length > 2 ? countOf(missing.length, 'node') : formatList(missing);
  const scope = missing.length === 0 ? 'all nodes' : `without ${names}`;
  const legend = LEGEND.map((name) => (
    <span key={name} class={`legend ${name.toLowerCase()}`}>
      {name}
    </span>
  ));
  return (
    <div class="overview">
      <h1 class="visually-hidden">Overview</h1>
      <Card title="Throughput" aside={`Requests per second, ${scope}`} isStale={traffic.isStale}>
        <Chart kind={THROUGHPUT} samples={samples} />
      </Card>
      <Card title="Latency" aside={`Per request, ${scope}`} isStale={traffic.isStale}>
        <Chart kind={LATENCY} samples={samples} />
      </Card>
      <Summary />
      <Card
        title="Replicas"
        class="map-card"
        aside={legend}
        isStale={topology.isStale || shards.isStale}
      >
        {topology.data && shards.data ? (
          <ReplicaMap topology={topology.data} list={shards.data} />
        ) : (
          <Pending error={topology.error ?? shards.error} />
        )}
        {shards.data?.shards.length === 0 && (
          <Empty title="No shards yet">
            Prophet creates the first one when enough stores have registered.
          </Empty>
        )}
      </Card>
      <EventLog />
    </div>
  );
}

function unservedOf({ errorsPerSecond, rejectedPerSecond }: Load): number {
  return errorsPerSecond + rejectedPerSecond;
}

function Summary() {
  const { topology, shards } = useSession();
  const nodes = topology.data?.nodes.filter(({ state }) => state !== 'removed') ?? [];
  const up = nodes.filter((node) => !isOffline(node) && node.state !== 'pending');
  const leader = nodes.find(({ isProphetLeader }) => isProphetLeader);
  const total = (field: 'keys' | 'sizeBytes', format: (sum: number) => string): string =>
    shards.data ? format(shards.data.shards.reduce((sum, shard) => sum + shard[field], 0)) : '–';
  const facts = topology.data && {
    'Nodes up': `${up.length} of ${nodes.length}`,
    Shards: formatCount(topology.data.cluster.shards),
    Keys: total('keys', formatCount),
    'Data size': total('sizeBytes', formatSize),
    'Replication factor': topology.data.cluster.maxReplicas,
    'Prophet leader': leader ? <NodeLink node={leader} /> : 'none',
  };
  const version = topology.data && `Version ${topology.data.cluster.version}`;
  return (
    <Card title="Cluster" class="summary" aside={version} isStale={topology.isStale}>
      {facts ? <Facts facts={facts} /> : <Pending error={topology.error} />}
    </Card>
  );
}
