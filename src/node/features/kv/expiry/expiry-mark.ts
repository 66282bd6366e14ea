// Whether an expiry is marked, so that watches can tell it from a delete.

import { UPDATE_VERSION, WATCH_VERSION } from '../../../../lib/kernel/cluster/cluster-version.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';

/**
 * Throws UNAVAILABLE if the node's version is too low for any timer, and so must be outdated: in a
 * new cluster, the node that admitted the TTL may have learned the version first.
 */
export function isExpiryMarked(clusterVersion: number): boolean {
  if (clusterVersion >= WATCH_VERSION) return clusterVersion >= UPDATE_VERSION;
  const text = 'This node has not learned the cluster version yet';
  throw new MatrixError('UNAVAILABLE', text, { outcome: 'not-applied' });
}
