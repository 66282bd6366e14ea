// A running etcd as the source of a copy.

import type { KeyspaceContent } from '../../../lib/api/keyspace/keyspace-service.ts';
import { findHigherLimits } from './compare-limits.ts';
import { hasChanged, type ImportSource } from './copy.ts';
import type { EtcdClient } from './etcd-client.ts';
import { checksLogins, usersReaderOf } from './etcd-users.ts';

export function etcdSource(etcd: EtcdClient): ImportSource {
  return {
    description: etcd.description,
    prefix: etcd.prefix,
    summary: () => etcd.summary(),
    warnings: (keyspace) => findHigherLimits(etcd, keyspace),
    content: (revision) => contentOf(etcd, revision),
    users: usersReaderOf(etcd),
    checksLogins: () => checksLogins(etcd),
    hasChanged: (copied) => hasChanged(etcd, copied),
  };
}

async function* contentOf(etcd: EtcdClient, revision: number): AsyncGenerator<KeyspaceContent> {
  const listed = await etcd.leases();
  const known = new Set([0n, ...listed.map(({ id }) => id)]);
  yield { leases: listed, keys: [] };
  for await (const { keys } of etcd.pages(revision)) {
    // etcd's list of leases is not linearizable, so only a second call shows that one has ended.
    const unknown = new Set(keys.map(({ lease }) => lease).filter((id) => !known.has(id)));
    const leases = await etcd.findLeases([...unknown]);
    for (const { id } of leases) known.add(id);
    yield { leases, keys: keys.filter(({ lease }) => known.has(lease)) };
  }
}
