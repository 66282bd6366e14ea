// Detects a misspelled bound or key of a range. Ignoring one would select more keys than intended.
// `write-options.ts` checks the options of writes.

import { types } from 'node:util';
import { isTypoOf, normalizeName } from '../lib/api/kv/restrictions.ts';
import { invalid } from '../lib/kernel/errors.ts';

interface Field {
  readonly name: string;
  /** The names that the HTTP API and other stores use for the field. */
  readonly aliases: readonly string[];
}

const KEY: Field = { name: 'key', aliases: [] };
const PREFIX: Field = { name: 'prefix', aliases: [] };
const START: Field = { name: 'start', aliases: ['from', 'gt', 'gte', 'startkey'] };
const END: Field = { name: 'end', aliases: ['to', 'lt', 'lte', 'endkey', 'rangeend'] };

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

/** Throws INVALID_ARGUMENT for a second argument, because an ignored token would skip changes. */
export function rejectMisplacedWatchOptions(second: unknown): void {
  if (second === undefined) return;
  throw invalid('A watch takes one object with its range and options, such as { key, token }');
}

function rejectInPlaceOf(field: Field, { name, given }: { name: string; given: object }): void {
  if (field.name in Object(given)) return;
  const typed = normalizeName(name);
  if (!field.aliases.includes(typed) && !isTypoOf(field.name, { typed })) return;
  throw invalid(`Field ${JSON.stringify(name)} is unknown: did you mean "${field.name}"?`);
}
