// Ends all access to a keyspace whose owner is gone, and keeps its data (ADR 0082). Idempotent.

import type { KeyspaceOwner } from '../../lib/api/admin/keyspace-owner.ts';
import { OWNER_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import {
  configureKeyspace,
  deleteRoles,
  type KeyspaceTarget,
  readKeyspace,
  readUsers,
  revokeUsers,
} from './keyspace-client.ts';
import type { Existing } from './keyspace-world.ts';
import { ownerOf } from './ownership.ts';
import { isAuthorityUser } from './resource.ts';

export interface Retained extends Existing {
  readonly owner: KeyspaceOwner;
}

/** Returns the keyspace as it was found. Undefined if it does not exist, or never had an owner. */
export async function releaseKeyspace(
  target: KeyspaceTarget,
  cluster: MatrixKVCluster,
): Promise<Retained | undefined> {
  const users = await readUsers(target);
  const names = users.map(({ name }) => name);
  // The roles come first, because all other steps need the keyspace to be available.
  await deleteRoles(target, names);
  const keyspace = await readKeyspace(target);
  const owner = keyspace && ownerOf(target.keyspace, { keyspace, users });
  if (keyspace === undefined || owner === undefined || keyspace.phase === 'deleting') {
    await revokeUsers(target, names);
    return undefined;
  }
  const retained = { keyspace, users, owner };
  // A keyspace that is loading serves nobody, and cannot be changed yet.
  if (keyspace.phase === 'loading') return retained;
  const { tls, clusterVersion = 0 } = cluster.status ?? {};
  if (keyspace.owner !== undefined || clusterVersion >= OWNER_VERSION) {
    if (keyspace.owner?.released !== true)
      await configureKeyspace(target, { owner: { ...owner, released: true } });
    await revokeUsers(target, names);
    return retained;
  }
  // Until the cluster records owners, the user stays without its role, and names the owner.
  await revokeUsers(target, names.filter(isAuthorityUser));
  // Without TLS, disabling the keyspace's authentication would open it instead of closing it.
  if (tls?.mode === 'Require')
    await configureKeyspace(target, { clientAuthorities: '', authEnabled: false });
  return retained;
}
