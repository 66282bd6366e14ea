// A `ClusterSnapshotService` for tests of the servers: a cluster with one shard and one key.

import { EMPTY_POLICY } from '../../../lib/auth/policy.ts';
import { encodeEntries } from '../../../lib/backup/api/entries.ts';
import type {
  ClusterSnapshot,
  ClusterSnapshotPage,
  ClusterSnapshotService,
} from '../../../lib/backup/api/snapshot-service.ts';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';

export class MemoryClusterSnapshots implements ClusterSnapshotService {
  async create(): Promise<ClusterSnapshot> {
    const shard = { shardId: 1, start: EMPTY, end: EMPTY, lastVersion: 1, sizeBytes: 8 };
    return {
      id: '0'.repeat(32),
      clusterId: 'c-1',
      takenAt: 1,
      pauseMs: 1,
      policy: EMPTY_POLICY,
      instanceId: '0'.repeat(16),
      shards: [{ ...shard, storeIds: [1], tags: ['tag'] }],
    };
  }

  async read(): Promise<ClusterSnapshotPage> {
    return { entries: encodeEntries([{ key: utf8('key'), value: utf8('value') }]), hasMore: false };
  }

  async renew(): Promise<void> {}

  async release(): Promise<void> {}
}
