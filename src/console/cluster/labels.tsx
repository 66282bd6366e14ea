// How nodes and shards appear wherever a page mentions them.

import type { Shard } from '../../lib/api/admin/cluster.ts';
import type { ClusterNode, NodeState } from '../model/nodes.ts';
import { keyspaceLabel, rangeOf, type ShardState } from '../model/shards.ts';
import type { Tone } from '../model/tone.ts';
import { KeyText, Status } from '../ui/elements.tsx';
import { useSession } from '../ui/session.ts';

const NODE_STATES: Readonly<Record<NodeState, { tone: Tone; label: string }>> = {
  up: { tone: 'good', label: 'Up' },
  draining: { tone: 'info', label: 'Draining' },
  unreachable: { tone: 'warning', label: 'Unreachable' },
  disconnected: { tone: 'warning', label: 'Disconnected' },
  pending: { tone: 'warning', label: 'Pending' },
  down: { tone: 'critical', label: 'Down' },
  removed: { tone: 'neutral', label: 'Removed' },
  unknown: { tone: 'neutral', label: 'Unknown' },
};

/** A state that is no longer current loses its colour and icon. */
export function LiveStatus({ tone, label }: ShardState) {
  const { isStale } = useSession().topology;
  if (isStale) return <Status tone="neutral" label={`Was ${label.toLowerCase()}`} />;
  return <Status tone={tone} label={label} />;
}

export function NodeStatus({ node }: { node: ClusterNode }) {
  return <LiveStatus {...NODE_STATES[node.state]} />;
}

export function NodeLink({ node }: { node: ClusterNode }) {
  return <a href={`#/nodes/${node.id}`}>{node.name}</a>;
}

export function StoreLink({ storeId }: { storeId: number }) {
  const node = useSession().topology.data?.byStoreId.get(storeId);
  if (node !== undefined) return <NodeLink node={node} />;
  return <span class="muted">{storeId === 0 ? 'none' : `store ${storeId}`}</span>;
}

export function ShardRange({ shard }: { shard: Shard }) {
  const label = keyspaceLabel(shard);
  if (label !== undefined) return <span class="range">{label}</span>;
  const { start, end } = rangeOf(shard);
  return (
    <span class="range">
      <KeyText bytes={start} empty="first key" />
      <span class="muted"> → </span>
      <KeyText bytes={end} empty="no end" />
    </span>
  );
}

/** Empty if the node is not a member of Prophet. */
export function prophetRole({ member, isProphetLeader }: ClusterNode): string {
  if (member === undefined) return '';
  if (isProphetLeader) return 'Leader';
  const roles = { voter: 'Follower', learner: 'Learner', pending: 'Pending', leaving: 'Leaving' };
  return roles[member.state ?? 'voter'];
}
