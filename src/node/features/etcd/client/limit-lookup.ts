// Finds the request limits of a keyspace, for a request that exceeds the defaults. The node may
// have no replica of it, and a cache would reject requests just after a limit was raised.

import {
  type RequestLimits,
  requestLimitsOf,
} from '../../../../lib/api/keyspace/request-limits.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { EtcdError } from '../etcd-error.ts';
import type { LeaderMonitor } from './leader-monitor.ts';

/** Concurrent calls share one probe. Rejects only with a MatrixError. */
export async function lookUpLimits(
  leaders: LeaderMonitor,
  keyspace: string,
): Promise<RequestLimits> {
  try {
    const { state } = (await leaders.view(keyspace)).value;
    if (state !== undefined) return requestLimitsOf(state);
  } catch (error) {
    // The keyspace is not open.
    if (error instanceof EtcdError) return requestLimitsOf();
    throw error;
  }
  const text = `Keyspace ${keyspace} has no leader that knows its limits`;
  throw new MatrixError('UNAVAILABLE', text, { outcome: 'not-applied' });
}
