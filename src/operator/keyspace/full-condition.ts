// The condition `Full` of a MatrixKVKeyspace. It is separate from `Ready`, because clients can
// still connect to a full keyspace, and must do so to free it.

import { isKnownLimit, type KeyspaceLimit } from '../../lib/api/keyspace/keyspace-fullness.ts';
import { describeState, isFull, problemsOf } from '../../lib/api/keyspace/keyspace-state.ts';
import { conditionOf } from '../model/world.ts';
import { type Finding, no, unknown, yes } from '../status/finding.ts';
import type { KeyspaceWorld } from './keyspace-world.ts';
import type { MatrixKVKeyspace } from './resource.ts';
import { storedNameOf } from './stored-name.ts';

const REASONS: Readonly<Record<KeyspaceLimit, string>> = {
  quota: 'QuotaFull',
  index: 'IndexFull',
  leases: 'LeasesFull',
  memory: 'NodeMemoryFull',
  disk: 'DiskFull',
  share: 'DiskShareFull',
};

export const NOT_REPORTED = unknown({
  reason: 'NotReported',
  message: 'the cluster does not respond',
});

export function fullConditionOf({ resource, stored }: KeyspaceWorld): Finding {
  if (!('users' in stored)) return NOT_REPORTED;
  const keyspace = stored.keyspace && { ...stored.keyspace, name: storedNameOf(resource) };
  const state = keyspace && problemsOf(keyspace).find(isFull);
  const reason = reasonOf(keyspace?.full ?? []);
  if (!state || !reason) return no('SpaceAvailable', 'the keyspace has reached no limit');
  return yes(reason, describeState(state));
}

/** Whether the resource's condition contradicts the limits that its keyspace has reached. */
export function isFullOutdated(resource: MatrixKVKeyspace, full: readonly string[]): boolean {
  const condition = conditionOf(resource, 'Full');
  return reasonOf(full) !== (condition?.status === 'True' ? condition.reason : undefined);
}

function reasonOf([limit]: readonly string[]): string | undefined {
  if (limit === undefined) return undefined;
  return isKnownLimit(limit) ? REASONS[limit] : 'Full';
}
