// Lists the keyspaces of the cluster that is backed up or restored.

import type { KeyspaceService, KeyspaceStatus } from '../../api/keyspace/keyspace-service.ts';
import type { BackupContext } from '../context.ts';
import { callWithRetries } from './retried-call.ts';

export function listKeyspaces(
  context: BackupContext & { readonly keyspaces?: KeyspaceService | undefined },
): Promise<readonly KeyspaceStatus[]> {
  return callWithRetries(context, {
    action: 'list the keyspaces',
    call: async (call) => (await context.keyspaces?.list(call)) ?? [],
  });
}
