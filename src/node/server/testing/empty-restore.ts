// The restore service of an empty cluster that accepts every call, for tests of the HTTP layer.

import type { RestoreService } from '../../../lib/backup/api/restore-service.ts';

const accept = async (): Promise<void> => {};

export const EMPTY_RESTORE: RestoreService = {
  status: async () => ({ state: 'empty' }),
  count: async () => ({ count: 0 }),
  begin: accept,
  split: accept,
  load: accept,
  loadPolicy: accept,
  finish: accept,
};
