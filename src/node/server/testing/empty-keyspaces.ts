// A keyspace service that lists none and accepts every call, for tests of the HTTP layer.

import { type ChangeService, positionAfter } from '../../../lib/api/keyspace/change-service.ts';
import {
  DEFAULT_KEYSPACE_SETTINGS,
  type KeyspaceService,
  type KeyspaceStatus,
} from '../../../lib/api/keyspace/keyspace-service.ts';

const accept = async (): Promise<void> => {};

export const EMPTY_KEYSPACES: KeyspaceService = {
  list: async () => [],
  survey: async () => ({ keyspaces: [], unavailable: [] }),
  status: async (name) => emptyKeyspace(name),
  create: async ({ name }) => emptyKeyspace(name),
  configure: async ({ name }) => emptyKeyspace(name),
  delete: accept,
  giveUp: accept,
  read: async () => ({ revision: 1, keys: [], isLast: true }),
  leases: async () => [],
  users: async () => new Uint8Array(),
  authorities: async () => '',
  load: accept,
  amend: accept,
  readLoaded: async () => ({ revision: 1, keys: [], isLast: true }),
  discard: accept,
  open: accept,
};

export const NO_CHANGES: ChangeService = {
  identify: async () => ({ clusterId: 'test' }),
  head: async () => ({ clusterId: 'test', historyId: '0'.repeat(16), revision: 1, at: 0 }),
  read: async ({ lastRevision }) => ({ keys: [], leases: [], next: positionAfter(lastRevision) }),
};

function emptyKeyspace(name: string): KeyspaceStatus {
  const usage = { sizeBytes: 0, liveBytes: 0, keys: 0, leases: 0, full: [] };
  const state = { phase: 'open', source: '', revision: 1, compactedRevision: 0 } as const;
  return { name, ...DEFAULT_KEYSPACE_SETTINGS, ...state, ...usage, shardId: 3 };
}
