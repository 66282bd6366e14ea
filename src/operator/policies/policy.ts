// A policy inspects the world and returns the next step of its operation, if there is one. The
// planner picks one policy per reconcile, so only one operation runs at a time.

import type { Operation } from '../cluster/custom-resource.ts';
import type { Action } from '../model/actions.ts';
import type { World } from '../model/world.ts';

/** The values of `status.operation.step`. */
export type Step =
  | 'Adding'
  | 'Blocked'
  | 'CatchingUp'
  | 'Draining'
  | 'Leaving'
  | 'RecreatingPod'
  | 'Removing'
  | 'ReplacingMember'
  | 'ReplacingVolume'
  | 'Restarting'
  | 'StoppingPod'
  | 'TakingBack'
  | 'Waiting'
  | 'WaitingForHuman'
  | 'WaitingForPod'
  | 'WaitingForPods';

export interface Move {
  readonly operation: Pick<Operation, 'type' | 'pod'> & { readonly step: Step };
  /** A message that explains what blocks the operation, or '' if nothing does. */
  readonly waitsFor: string;
  readonly actions: readonly Action[];
}

export type Policy = (world: World) => Move | undefined;

/** Prefers the first move with actions, so that one that only waits does not block the others. */
export function firstActive(moves: readonly Move[]): Move | undefined {
  return moves.find(({ actions }) => actions.length > 0) ?? moves[0];
}
