// A policy looks at the world and says what is to be done next, if anything. The first one that has
// something to say wins: one operation at a time.

import type { Operation } from '../cluster/custom-resource.ts';
import type { Action } from '../model/actions.ts';
import type { World } from '../model/world.ts';

export interface Move {
  readonly operation: Omit<Operation, 'startedAt'>;
  /** What keeps it from going on, for people; empty when nothing does. */
  readonly waitsFor: string;
  readonly actions: readonly Action[];
}

export type Policy = (world: World) => Move | undefined;
