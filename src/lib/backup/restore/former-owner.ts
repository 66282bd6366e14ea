// Keeps a replacement from giving a keyspace the data or the logins of a former owner (ADR 0082).

import type { KeyspaceStatus } from '../../api/keyspace/keyspace-service.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { withoutUsers } from './copied-users.ts';
import type { Import } from './keyspace-import.ts';

/** Returns what the live keyspace may get. Throws if its owner has never had the backup's data. */
export function forLiveOwner(job: Import, live: KeyspaceStatus | undefined): Import {
  const { name, keyspace } = job;
  if (!job.isReplacement || live?.owner === undefined || name !== keyspace.name) return job;
  // A backup without an owner is older than the first one.
  const { uid, firstUid } = keyspace.config.owner ?? { ...live.owner, uid: live.owner.firstUid };
  if (firstUid !== live.owner.firstUid) {
    const text = `The backup holds the data of an earlier keyspace ${name}, whose owner had the uid ${uid}. Restore it under another name with --as, or delete the keyspace first and adopt the restored one`;
    throw new MatrixError('PRECONDITION_FAILED', text);
  }
  if (uid === live.owner.uid) return job;
  return { ...job, keyspace: withoutUsers(keyspace) };
}
