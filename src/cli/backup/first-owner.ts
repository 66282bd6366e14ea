// Keeps the backup of one tenant from saving the next tenant with the same name (ADR 0082).

import type { KeyspaceService } from '../../lib/api/keyspace/keyspace-service.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { usageError } from '../exit-codes.ts';

export function checkFirstOwner(options: {
  readonly firstOwner?: string;
  readonly keyspace?: readonly string[];
}): void {
  if (options.firstOwner !== undefined && options.keyspace === undefined)
    throw usageError('--first-owner needs --keyspace');
}

/**
 * A keyspace with another first owner, or none, then counts as deleted. Every backup reads the
 * status before it saves anything.
 */
export function withFirstOwner(service: KeyspaceService, uid: string | undefined): KeyspaceService {
  if (uid === undefined) return service;
  const status: KeyspaceService['status'] = async (name, call) => {
    const found = await service.status(name, call);
    if (found.owner?.firstUid === uid) return found;
    throw new MatrixError(
      'NOT_FOUND',
      `Keyspace ${name} is not the one whose first owner was ${uid}`,
    );
  };
  return { ...service, status };
}
