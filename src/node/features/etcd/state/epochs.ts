// The epochs of a keyspace, like Kafka's leader epochs. Raft terms cannot tell two histories apart,
// because a cluster that returns to copies of its volumes uses the same terms again.

import { type Epoch, ZERO_EPOCH } from '../../../../lib/api/keyspace/change-service.ts';

const EPOCHS_MAX = 32;

/** Adds the epoch, and drops a predecessor that wrote no revision. */
export function withEpoch(epochs: readonly Epoch[], next: Epoch): Epoch[] {
  const earlier = orZeroEpoch(epochs).filter(({ revision }) => revision < next.revision);
  return [...earlier, next].slice(-EPOCHS_MAX);
}

/** A keyspace stores no epoch below cluster version 18. */
export function orZeroEpoch(epochs: readonly Epoch[]): readonly Epoch[] {
  return epochs.length > 0 ? epochs : [ZERO_EPOCH];
}
