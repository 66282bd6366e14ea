// A bound or a condition under a wrong name would be no bound and no condition: the call would
// delete or overwrite more than was meant. Not every unknown field can be refused for that, as
// programs hand in objects of their own, with whatever else these have.

import { types } from 'node:util';
import { MatrixError } from '../kernel/errors.ts';

interface Field {
  readonly name: string;
  /** What it is called in the HTTP API, and by other stores. */
  readonly aliases: readonly string[];
}

const PREFIX: Field = { name: 'prefix', aliases: [] };
const START: Field = { name: 'start', aliases: ['from', 'gt', 'gte', 'startkey'] };
const END: Field = { name: 'end', aliases: ['to', 'lt', 'lte', 'endkey', 'rangeend'] };
const CONDITION: Field = { name: 'onlyIf', aliases: ['if', 'ifversion', 'ifabsent', 'ifmatch'] };

/** What most calls have, and nobody has to look at. */
const USUAL: ReadonlySet<string> = new Set(['type', 'key', 'value', 'timeoutMs', 'signal']);

/** Throws INVALID_ARGUMENT when a range without prefix lacks a bound that seems to be meant. */
export function refuseMisnamedBounds(range: object): void {
  for (const [name, value] of Object.entries(range)) {
    if (typeof value !== 'string' && !types.isUint8Array(value)) continue;
    for (const field of [PREFIX, START, END]) refuseInPlaceOf(field, { name, given: range });
  }
}

/** Throws INVALID_ARGUMENT when a write lacks a condition that seems to be meant. */
export function refuseMisnamedCondition(write: object): void {
  for (const name in write) {
    if (!USUAL.has(name)) refuseInPlaceOf(CONDITION, { name, given: write });
  }
}

function refuseInPlaceOf(field: Field, { name, given }: { name: string; given: object }): void {
  if (field.name in Object(given)) return;
  const plain = name.toLowerCase().replaceAll(/[-_]/g, '');
  if (!field.aliases.includes(plain) && !isTypoOf(field, plain)) return;
  const text = `Field ${JSON.stringify(name)} is unknown: did you mean "${field.name}"?`;
  throw new MatrixError('INVALID_ARGUMENT', text);
}

/** At most one letter is missing, added or wrong, or two have changed places. */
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
