// A `SnapshotService` for tests of the servers: a cluster with one shard and one key.

import { EMPTY_POLICY } from '../../../lib/auth/policy.ts';
import { encodeEntries } from '../../../lib/backup/api/entries.ts';
import type {
  ClusterSnapshot,
  SnapshotPage,
  SnapshotService,
} from '../../../lib/backup/api/snapshot-service.ts';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';

export class MemorySnapshots implements SnapshotService {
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

  async read(): Promise<SnapshotPage> {
    return { entries: encodeEntries([{ key: utf8('key'), value: utf8('value') }]), hasMore: false };
  }

  async renew(): Promise<void> {}

  async release(): Promise<void> {}
}
