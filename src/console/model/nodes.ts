// Combines the stores and Prophet's members into one list of nodes.

import type { Restore } from '../../lib/api/admin/activity.ts';
import {
  type Cluster,
  type Member,
  type Store,
  UNREACHABLE_MS,
} from '../../lib/api/admin/cluster.ts';

export type NodeState = Store['state'] | 'unreachable' | 'pending' | 'unknown';

export interface ClusterNode {
  /** Unlike the name, it is unique: a node that lost its disk has two stores. */
  readonly id: string;
  readonly name: string;
  readonly state: NodeState;
  /** Empty if the node has no zone label. */
  readonly zone: string;
  /** Undefined for a node that only runs Prophet. */
  readonly store: Store | undefined;
  readonly member: Member | undefined;
  readonly isProphetLeader: boolean;
}

export interface Topology {
  readonly cluster: Cluster;
  /** Ordered by name. */
  readonly nodes: readonly ClusterNode[];
  readonly byStoreId: ReadonlyMap<number, ClusterNode>;
  /** When the console last saw Prophet's term change. */
  readonly electedAtMs?: number | undefined;
  /** `unknown` if the shards did not respond. */
  readonly restore?: Restore | 'unknown' | undefined;
}

const NAME_ORDER = new Intl.Collator('en', { numeric: true });

export function topologyOf(cluster: Cluster, stores: readonly Store[]): Topology {
  const { members, leader } = cluster.prophet;
  // A member is listed twice while it is replaced, and the later entry is its successor.
  const unmatched = new Map(members.map((member) => [member.name, member]));
  const nodes = stores
    .toSorted((a, b) => b.id - a.id)
    .map((store): ClusterNode => {
      const { id, name, labels } = store;
      const member = store.state === 'removed' ? undefined : unmatched.get(name);
      if (member !== undefined) unmatched.delete(name);
      const isProphetLeader = member?.name === leader;
      const zone = labels['zone'] ?? '';
      return {
        id: String(id),
        name,
        state: storeState(store),
        zone,
        store,
        member,
        isProphetLeader,
      };
    });
  const byStoreId = new Map(nodes.map((node) => [Number(node.id), node]));
  for (const [name, member] of unmatched) {
    const role = { store: undefined, member, isProphetLeader: name === leader };
    const node = { id: `member:${name}`, name, state: memberState(member), zone: '', ...role };
    // A drained node stays a member. It keeps the place and the page of its removed store.
    const drained = nodes.find((one) => one.name === name);
    if (drained === undefined) nodes.push(node);
    else nodes[nodes.indexOf(drained)] = { ...node, id: drained.id };
  }
  return { cluster, nodes: nodes.sort((a, b) => NAME_ORDER.compare(a.name, b.name)), byStoreId };
}

export function isOffline({ state }: ClusterNode): boolean {
  return state === 'unreachable' || state === 'disconnected' || state === 'down';
}

/** Groups the data nodes by zone, in order, and leaves out removed ones. */
export function zonesOf({ nodes }: Topology): readonly (readonly [string, ClusterNode[]])[] {
  const present = nodes.filter(({ store, state }) => store !== undefined && state !== 'removed');
  return [...Map.groupBy(present, ({ zone }) => zone)].sort(([a], [b]) => NAME_ORDER.compare(a, b));
}

export function storeName({ byStoreId }: Topology, storeId: number): string {
  return byStoreId.get(storeId)?.name ?? `store ${storeId}`;
}

function storeState({ state, lastHeartbeatMs }: Store): NodeState {
  const isSilent = (state === 'up' || state === 'draining') && lastHeartbeatMs >= UNREACHABLE_MS;
  return isSilent ? 'unreachable' : state;
}

function memberState({ state, isUp }: Member): NodeState {
  if (state === 'pending') return 'pending';
  if (isUp === undefined) return 'unknown';
  return isUp ? 'up' : 'unreachable';
}
