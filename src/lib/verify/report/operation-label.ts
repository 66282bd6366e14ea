// The short label in an operation's bar: its request and its response.

import type { Action, Operation, Precondition, Result } from '../history.ts';

export interface OperationLabel {
  readonly request: string;
  readonly response: string;
}

const VALUE_LENGTH_MAX = 12;

export function labelOf({ action, ending }: Operation): OperationLabel {
  const request = requestOf(action);
  if (ending.type === 'fail') return { request, response: 'error: not applied' };
  if (ending.type === 'unknown') return { request, response: 'outcome unknown' };
  return { request, response: responseOf(ending.result) };
}

function requestOf(action: Action): string {
  if (action.type === 'get') return action.scan === undefined ? 'get' : 'scan';
  const what = action.type === 'put' ? `put ${shortened(action.value)}` : 'delete';
  return action.precondition === undefined
    ? what
    : `${what} if ${conditionOf(action.precondition)}`;
}

function conditionOf(precondition: Precondition): string {
  return precondition.type === 'version' ? `@${precondition.version}` : precondition.type;
}

function responseOf(result: Result): string {
  if (result.type === 'absent') return '= absent';
  if (result.type === 'found') return `= ${shortened(result.value)} @${result.version}`;
  if (result.applied) return `ok @${result.version}`;
  return result.existed ? `rejected, is @${result.version}` : 'rejected, is absent';
}

/** Replaces control characters and truncates a long value. */
function shortened(value: string): string {
  const clean = value.replaceAll(/[\p{Cc}\p{Cs}]/gu, '\ufffd');
  if (clean === '') return '""';
  return clean.length <= VALUE_LENGTH_MAX ? clean : `${clean.slice(0, VALUE_LENGTH_MAX - 1)}…`;
}
