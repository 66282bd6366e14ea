// Detects misspelled bounds and conditions. Ignoring one would make a call delete or overwrite
// more than intended. Rejecting every unknown field is not possible, because applications pass
// their own objects, which have other fields too.

import { types } from 'node:util';
import { MatrixError } from '../kernel/errors.ts';

interface Field {
  readonly name: string;
  /** The names that the HTTP API and other stores use for the field. */
  readonly aliases: readonly string[];
}

const KEY: Field = { name: 'key', aliases: [] };
const PREFIX: Field = { name: 'prefix', aliases: [] };
const START: Field = { name: 'start', aliases: ['from', 'gt', 'gte', 'startkey'] };
const END: Field = { name: 'end', aliases: ['to', 'lt', 'lte', 'endkey', 'rangeend'] };
const CONDITION: Field = { name: 'onlyIf', aliases: ['if', 'ifversion', 'ifabsent', 'ifmatch'] };

/** Common fields, which skip the check. */
const USUAL: ReadonlySet<string> = new Set(['type', 'key', 'value', 'timeoutMs', 'signal']);

/** Throws INVALID_ARGUMENT if a range without a prefix appears to have a misspelled bound. */
export function rejectMisnamedBounds(range: object): void {
  for (const [name, value] of Object.entries(range)) {
    if (typeof value !== 'string' && !types.isUint8Array(value)) continue;
    for (const field of [PREFIX, START, END]) rejectInPlaceOf(field, { name, given: range });
  }
}

/** Throws INVALID_ARGUMENT if a watch of all keys appears to have a misspelled key. */
export function rejectMisnamedKey(range: object): void {
  for (const name in range) rejectInPlaceOf(KEY, { name, given: range });
}

/** Throws INVALID_ARGUMENT if a write appears to have a misspelled condition. */
export function rejectMisnamedCondition(write: object): void {
  for (const name in write) {
    if (!USUAL.has(name)) rejectInPlaceOf(CONDITION, { name, given: write });
  }
}

function rejectInPlaceOf(field: Field, { name, given }: { name: string; given: object }): void {
  if (field.name in Object(given)) return;
  const normalized = name.toLowerCase().replaceAll(/[-_]/g, '');
  if (!field.aliases.includes(normalized) && !isTypoOf(field, normalized)) return;
  const text = `Field ${JSON.stringify(name)} is unknown: did you mean "${field.name}"?`;
  throw new MatrixError('INVALID_ARGUMENT', text);
}

/** Whether at most one letter is missing, added or wrong, or two adjacent letters are swapped. */
function isTypoOf({ name }: Field, typed: string): boolean {
  const meant = name.toLowerCase();
  let at = 0;
  while (at < meant.length && meant[at] === typed[at]) at += 1;
  const [rest, typedRest] = [meant.slice(at), typed.slice(at)];
  const swapped = rest.charAt(1) + rest.charAt(0) + rest.slice(2);
  return (
    [rest.slice(1), swapped].includes(typedRest) ||
    [rest, rest.slice(1)].includes(typedRest.slice(1))
  );
}
