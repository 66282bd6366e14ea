// Builds the status of a MatrixKVKeyspace from what a reconcile has found. Pure.

import type { KeyspaceState } from '../../lib/api/keyspace/keyspace-state.ts';
import { conditionOf, type World } from '../model/world.ts';
import { hashOf } from '../objects/hash.ts';
import { withTimes } from '../status/conditions.ts';
import type { Finding } from '../status/finding.ts';
import { describeProtection } from '../status/protection.ts';
import type { BackedUp } from './backed-up.ts';
import { isMoving, type MoveProgress } from './place.ts';
import type { MatrixKVKeyspace, Usage } from './resource.ts';
import { READ_ONLY, shownStateOf } from './shown-state.ts';

/** What a reconcile has learned about the keyspace itself. */
export interface Observed {
  readonly full: Finding;
  readonly state?: KeyspaceState | undefined;
  readonly usage?: Usage | undefined;
}

export interface Found extends Observed {
  readonly ready: Finding;
  readonly backedUp: BackedUp | undefined;
  readonly cluster: World | undefined;
  readonly move: MoveProgress;
}

export function statusOf(
  { ready, full, state, usage, backedUp, cluster, move }: Found,
  { resource, now }: { readonly resource: MatrixKVKeyspace; readonly now: number },
): NonNullable<MatrixKVKeyspace['status']> {
  const findings = {
    Ready: ready,
    Full: full,
    ...(backedUp && { BackedUp: backedUp.finding }),
    ...(cluster && { Protected: describeProtection(cluster) }),
    ...(move.finding && { Moving: move.finding }),
  };
  // Backups take the time of ReadOnly as one at which the keyspace existed, so it starts again.
  const isFrozen =
    ready.reason === READ_ONLY && conditionOf(resource, 'Ready')?.reason !== READ_ONLY;
  const conditions = resource.status?.conditions?.filter(
    ({ type }) => !isFrozen || type !== 'Ready',
  );
  const before = { ...resource, status: { conditions: conditions ?? [] } };
  return {
    observedGeneration: resource.metadata.generation ?? 0,
    // The CRD lets the spec name another cluster in place of one that is too old.
    ...((ready.reason !== 'ClusterVersionTooLow' || isMoving(move.place)) && move.place),
    state: shownStateOf(ready, state),
    ...(usage && { usage }),
    ...(backedUp?.period && { restorable: backedUp.period }),
    conditions: withTimes(findings, { resource: before, now }),
  };
}

/** The operator's own write of figures, periods or messages needs no further reconcile. */
export function hasOnlyNewDetails(
  resource: MatrixKVKeyspace,
  previous: MatrixKVKeyspace | undefined,
): boolean {
  const restOf = ({ metadata, spec, status }: MatrixKVKeyspace): string =>
    hashOf([
      { ...metadata, resourceVersion: undefined, managedFields: undefined },
      spec,
      status?.conditions?.map((condition) => ({ ...condition, message: undefined })),
    ]);
  return previous !== undefined && restOf(resource) === restOf(previous);
}
