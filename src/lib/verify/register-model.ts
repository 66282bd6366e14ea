// The sequential specification of one key, against which a history is checked. A key has an
// optional value, and a version that increases with every write.
//
// A write with unknown outcome also has an unknown version. The resulting state represents all
// versions from `version` on, until a response narrows it to one. This is exact and avoids
// enumerating versions.

import { unreachable } from '../kernel/assert.ts';
import type { Action, Operation, Precondition, Result } from './history.ts';

export interface KeyState {
  /** Undefined when the key is absent. */
  readonly value: string | undefined;
  /** The version. For an absent key, a number that later versions must exceed. */
  readonly version: number;
  /** False when the true version may be greater. An absent key is always exact. */
  readonly isExact: boolean;
}

export const NEVER_WRITTEN: KeyState = { value: undefined, version: 0, isExact: true };

type Written = Extract<Result, { type: 'written' }>;

/** The state after the operation, or undefined if its response is impossible in this state. */
export function step(state: KeyState, operation: Operation): KeyState | undefined {
  const { action, ending } = operation;
  if (ending.type !== 'ok') return stepUnknown(state, action);
  const { result } = ending;
  if (action.type === 'get') return stepGet(state, result);
  if (result.type !== 'written') return undefined;
  const isPresent = state.value !== undefined;
  if (result.existed !== undefined && result.existed !== isPresent) return undefined;
  return result.applied ? stepApplied(state, action, result) : stepRejected(state, action, result);
}

/** True when everything that can follow `narrow` can follow `wide` as well. */
export function covers(wide: KeyState, narrow: KeyState): boolean {
  if (wide.value !== narrow.value || wide.version > narrow.version) return false;
  if (wide.value === undefined || !wide.isExact) return true;
  return narrow.isExact && wide.version === narrow.version;
}

export function describeState(state: KeyState): string {
  if (state.value === undefined) return 'absent';
  return `${JSON.stringify(state.value)} version ${state.version}${state.isExact ? '' : ' or later'}`;
}

function stepGet(state: KeyState, result: Result): KeyState | undefined {
  if (result.type === 'absent') return state.value === undefined ? state : undefined;
  if (result.type !== 'found' || result.value !== state.value) return undefined;
  return narrowTo(state, result.version);
}

function stepApplied(
  state: KeyState,
  action: Exclude<Action, { type: 'get' }>,
  result: Written,
): KeyState | undefined {
  const before = narrowBy(state, action.precondition);
  if (before === undefined || result.version <= before.version) return undefined;
  return {
    value: action.type === 'put' ? action.value : undefined,
    version: result.version,
    isExact: true,
  };
}

/**
 * The precondition failed: nothing changed, and the response has the current version. In a batch,
 * the failed precondition may be that of another key.
 */
function stepRejected(
  state: KeyState,
  action: Exclude<Action, { type: 'get' }>,
  result: Written,
): KeyState | undefined {
  if (action.batch === undefined && isMetBy(result, action.precondition)) return undefined;
  if (state.value === undefined) return result.version === 0 ? state : undefined;
  return narrowTo(state, result.version);
}

/** Whether the precondition holds for the previous state that the response reports. */
export function isMetBy(before: Written, condition: Precondition | undefined): boolean {
  switch (condition?.type) {
    case undefined:
      return true;
    case 'absent':
      return before.existed === false;
    case 'present':
      return before.existed === true;
    case 'version':
      return before.existed === true && before.version === condition.version;
  }
}

/** Applies a write with unknown outcome. Returns undefined if it would have no effect. */
function stepUnknown(state: KeyState, action: Action): KeyState | undefined {
  if (action.type === 'get') return undefined;
  if (action.type === 'delete' && state.value === undefined) return undefined;
  const before = narrowBy(state, action.precondition);
  if (before === undefined) return undefined;
  const version = before.version + 1;
  return action.type === 'put'
    ? { value: action.value, version, isExact: false }
    : { value: undefined, version, isExact: true };
}

function narrowBy(state: KeyState, condition: Precondition | undefined): KeyState | undefined {
  if (condition === undefined) return state;
  const isPresent = state.value !== undefined;
  switch (condition.type) {
    case 'absent':
      return isPresent ? undefined : state;
    case 'present':
      return isPresent ? state : undefined;
    case 'version':
      return isPresent ? narrowTo(state, condition.version) : undefined;
    default:
      return unreachable(condition);
  }
}

function narrowTo(state: KeyState, version: number): KeyState | undefined {
  if (state.isExact) return state.version === version ? state : undefined;
  if (version < state.version) return undefined;
  return { value: state.value, version, isExact: true };
}
