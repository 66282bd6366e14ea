// A copy under another name gets none of the backup's users: the tenant may have deleted one since,
// and no change in the original reaches the copy.

import { KeyspaceAuth } from '../../wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { BackupKeyspace } from '../format/manifest-body.ts';

/** etcd needs a `root` while authentication is enabled. This one has no password that matches. */
const LOCKED = KeyspaceAuth.encode({ enabled: true, users: [{ name: 'root', roles: ['root'] }] });

/** A keyspace that required a login still does, so that only the cluster's users reach it. */
export function withoutUsers(keyspace: BackupKeyspace): BackupKeyspace {
  const { users, ...config } = keyspace.config;
  const isProtected = users !== undefined && KeyspaceAuth.decodeRequest(users).enabled;
  return { ...keyspace, config: { ...config, ...(isProtected && { users: LOCKED }) } };
}
