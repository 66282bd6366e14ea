// The keyspace services of a cluster that has only native keys.

import type { ChangeService } from '../../api/keyspace/change-service.ts';
import type { KeyspaceService } from '../../api/keyspace/keyspace-service.ts';

const LISTS: Pick<KeyspaceService, 'list' | 'survey'> = {
  list: async () => [],
  survey: async () => ({ keyspaces: [], unavailable: [] }),
};

/** Every other call names a keyspace, so none is made. */
export const WITHOUT_KEYSPACES = {
  keyspaces: LISTS as KeyspaceService,
  changes: {} as ChangeService,
};
