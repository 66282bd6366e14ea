// The calls that replace a keyspace. Each value is the source, and the key `leased` has a lease.

import type { KeyspaceSettings } from '../../../src/lib/api/keyspace/keyspace-service.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { startKeyspaces } from './keyspace-cluster.ts';

type Admin = Awaited<ReturnType<typeof startKeyspaces>>['admin'];

export const LEASE = { id: 7n, ttlSeconds: 4 };

export function replacementOf(admin: Admin, name: string, source: string, revision = 5) {
  const keyOf = (key: string, value: Uint8Array) => {
    const lease = key === 'leased' ? LEASE.id : 0n;
    return { key: utf8(key), value, createRevision: 2, modRevision: revision, version: 1, lease };
  };
  const request = { name, from: { source, revision }, replace: true };
  return {
    begin: (settings: Partial<KeyspaceSettings> = {}) =>
      admin((service, limit) => service.create({ ...request, ...settings }, limit)),
    load: (names: readonly string[], value = utf8(source)) => {
      const keys = names.map((key) => keyOf(key, value));
      const leases = names.includes('leased') ? [LEASE] : [];
      return admin((service, limit) => service.load({ name, source, leases, keys }, limit));
    },
    open: () => admin((service, limit) => service.open({ name, source }, limit)),
    discard: () => admin((service, limit) => service.discard({ name, source }, limit)),
  };
}
