// The cluster that `MemoryAdmin` reports.

import type { Store } from '../../../lib/api/admin/cluster.ts';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import type { ClusterView, ShardView } from '../../features/admin/admin-service.ts';
import type { ClusterEvent } from '../../prophet/events/event-log.ts';

export const SHARD: ShardView = {
  id: 2,
  start: EMPTY,
  end: Uint8Array.of(0xff, 0x01),
  epoch: { generation: 3, confVersion: 5 },
  replicas: [
    { replicaId: 3, storeId: 1, role: 'voter' },
    { replicaId: 8, storeId: 7, role: 'voter' },
  ],
  leaderStoreId: 7,
  sizeBytes: 4096,
  keys: 12,
};

export const STORE: Omit<Store, 'httpAddress'> = {
  id: 1,
  name: 'node0',
  address: '127.0.0.1:8081',
  state: 'up',
  shards: 1,
  leaders: 0,
  sizeBytes: 4096,
  lastHeartbeatMs: 120,
  version: '0.1.0',
  labels: { zone: 'a' },
  blockedBy: '',
  capacityBytes: 1000,
  freeBytes: 400,
  diskLevel: 'roomy',
  damagedReplicas: 1,
  incarnation: 3,
};

export const CLUSTER: ClusterView = {
  clusterId: 'c-1',
  version: '0.1.0',
  bootstrapped: true,
  maxReplicas: 3,
  prophet: {
    leader: 'node0',
    term: 4,
    members: [
      {
        name: 'node0',
        address: '127.0.0.1:8081',
        id: 1,
        state: 'voter',
        isUp: true,
        isCaughtUp: true,
      },
      { name: 'node1', address: '127.0.0.1:8082', id: 2, state: 'voter' },
    ],
  },
  stores: 2,
  storesUp: 2,
  shards: 1,
  shardsUnderReplicated: 1,
  underReplicatedShardIds: [5],
  shardsWithoutLeader: 0,
  damagedReplicas: [{ shardId: 5, replicaId: 7, storeId: 1, blockedBy: '' }],
  clusterVersion: 2,
  clusterVersionBlockedBy: '',
  isRepairPaused: false,
  quotaBytes: 0,
  capacityBytes: 0,
  warnings: [],
};

const EVENT = { term: 4, wallMs: 0, isWarning: false, reason: '', shardId: 0, storeId: 0 };
export const EVENTS: readonly ClusterEvent[] = [
  { ...EVENT, sequence: 1, type: 'shard-split', message: 'Shard 9 was split off', shardId: 9 },
  {
    ...EVENT,
    sequence: 2,
    type: 'store-down',
    isWarning: true,
    storeId: 7,
    message: 'Store 7 (node1) is down',
    reason: 'It has sent no heartbeat for 10 s',
  },
];
