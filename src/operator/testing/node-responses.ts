// The responses of a healthy cluster, for tests to vary. They omit what older releases omit.

import type { Cluster, ListedStore, Member } from '../../lib/api/admin/cluster.ts';

export function clusterJson(
  fields: Partial<Cluster>,
  members: readonly Omit<Member, 'address'>[] = [],
): Cluster {
  return {
    clusterId: 'demo',
    version: '0.1.0',
    bootstrapped: true,
    maxReplicas: 3,
    prophet: {
      leader: 'demo-prophet-0',
      term: 1,
      members: members.map((member) => ({ address: `${member.name}:9080`, ...member })),
    },
    stores: 4,
    storesUp: 4,
    shards: 1,
    shardsUnderReplicated: 0,
    shardsWithoutLeader: 0,
    clusterVersion: 17,
    ...fields,
  };
}

/** The store of the data pod with this ordinal. */
export function storeJson(ordinal: number, fields: Partial<ListedStore> = {}): ListedStore {
  return {
    id: ordinal + 1,
    name: `demo-data-${ordinal}`,
    address: 'somewhere:9080',
    httpAddress: 'somewhere:8080',
    version: '0.1.0',
    state: 'up',
    shards: 1,
    leaders: 0,
    sizeBytes: 1,
    lastHeartbeatMs: 0,
    blockedBy: '',
    damagedReplicas: 0,
    ...fields,
  };
}
