// How the state of a keyspace (`keyspace-state.ts`) appears in its MatrixKVKeyspace. Pure.

import {
  describeState,
  type KeyspaceState,
  type KeyspaceStateName,
} from '../../lib/api/keyspace/keyspace-state.ts';
import { type Finding, no } from '../status/finding.ts';

/** The one reason for not being ready that is somebody's intention, and needs no repair. */
export const READ_ONLY = 'ReadOnly';

const NOT_OPEN = 'KeyspaceNotOpen';

/** The reasons of Ready. A full keyspace is ready, because its clients must connect to free it. */
const REASONS: Readonly<Record<KeyspaceStateName, string | undefined>> = {
  Unavailable: 'Unavailable',
  Deleting: NOT_OPEN,
  Incomplete: NOT_OPEN,
  ReadOnly: READ_ONLY,
  OutOfDisk: undefined,
  Full: undefined,
  ReplacementPending: undefined,
  Available: undefined,
};

/** Undefined if the state leaves the keyspace ready. */
export function describeUnready(state: KeyspaceState): Finding | undefined {
  const reason = REASONS[state.state];
  return reason === undefined ? undefined : no(reason, describeState(state));
}

/** The keyspace's own state, unless something else keeps the resource from being ready. */
export function shownStateOf(ready: Finding, state: KeyspaceState | undefined): string {
  const isCause = ready.status === 'True' || ready.reason === NOT_OPEN;
  return isCause && state ? state.state : ready.reason;
}

/** Whether the operator has nothing left to do, so that only the keyspace itself can change. */
export function isProvided(ready: Partial<Finding> | undefined): boolean {
  return ready?.status === 'True' || ready?.reason === READ_ONLY;
}
