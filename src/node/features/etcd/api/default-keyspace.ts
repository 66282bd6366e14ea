// Creates the keyspace `default` at its first call. Each process does that once, so a deleted one
// stays deleted until a node restarts.

import { DEFAULT_KEYSPACE } from '../../../../lib/api/keyspace/keyspace-name.ts';
import type { KeyspaceService } from '../../../../lib/api/keyspace/keyspace-service.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { hasCode } from '../../../../lib/kernel/errors.ts';
import type { LeaderMonitor } from '../client/leader-monitor.ts';
import { type EtcdCall, stepOf } from '../etcd-call.ts';

/** Returns a check for `withCheck`. */
export function defaultCreator(
  clock: Clock,
  keyspaces: KeyspaceService,
  leaders: LeaderMonitor,
): (call: EtcdCall) => Promise<unknown> | undefined {
  let creation: Promise<unknown> | undefined;
  return (call) => {
    if (call.keyspace !== DEFAULT_KEYSPACE) return undefined;
    // An attempt to create it would need a quorum, which `Status` must not wait for.
    if (creation === undefined && leaders.openReplica(DEFAULT_KEYSPACE) !== undefined)
      creation = Promise.resolve();
    // The creation ignores this call's signal, because other calls wait for it too.
    creation ??= keyspaces
      .create({ name: DEFAULT_KEYSPACE }, { deadline: stepOf(call, clock).deadline })
      .catch((error) => {
        if (hasCode(error, 'PRECONDITION_FAILED')) return;
        creation = undefined;
        throw error;
      });
    return creation;
  };
}
