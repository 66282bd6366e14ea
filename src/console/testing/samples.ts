// Responses of a healthy cluster of three nodes, for tests to vary.

import type { Cluster, Shard, Store } from '../../lib/api/admin/cluster.ts';
import { type Topology, topologyOf } from '../model/nodes.ts';

export function sampleTopology(
  changes: { cluster?: Partial<Cluster>; stores?: readonly Partial<Store>[] } = {},
): Topology {
  const cluster: Cluster = {
    clusterId: 'test',
    version: '0.1.0',
    bootstrapped: true,
    maxReplicas: 3,
    stores: 3,
    storesUp: 3,
    shards: 1,
    shardsUnderReplicated: 0,
    shardsWithoutLeader: 0,
    prophet: {
      leader: 'node1',
      term: 1,
      members: [{ name: 'node1', address: '', state: 'voter', isUp: true }],
    },
    ...changes.cluster,
  };
  const stores = Array.from(
    { length: Math.max(changes.stores?.length ?? 0, 3) },
    (_, at): Store => ({
      id: at + 1,
      name: `node${at + 1}`,
      address: '',
      httpAddress: '',
      version: '',
      labels: {},
      shards: 1,
      leaders: 0,
      sizeBytes: 0,
      lastHeartbeatMs: 0,
      blockedBy: '',
      capacityBytes: 100,
      freeBytes: 50,
      damagedReplicas: 0,
      incarnation: 1,
      state: 'up',
      diskLevel: 'roomy',
      ...changes.stores?.[at],
    }),
  );
  return topologyOf(cluster, stores);
}

/** A shard with voters on `voters`, of which the first one leads. */
export function sampleShard(voters: readonly number[], changes: Partial<Shard> = {}): Shard {
  return {
    id: 5,
    start: '',
    end: '',
    sizeBytes: 0,
    keys: 0,
    leaderStoreId: voters[0] ?? 0,
    epoch: { generation: 1, confVersion: 1 },
    replicas: voters.map((storeId) => ({ replicaId: 10 + storeId, storeId, role: 'voter' })),
    ...changes,
  };
}
