// Detects misspelled bounds, conditions and lifetimes. Ignoring one would make a call delete,
// overwrite or keep more than intended. Rejecting every unknown field is not possible, because
// applications pass their own objects, which have other fields too.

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
const TTL: Field = { name: 'ttlMs', aliases: ['ttl', 'ttlseconds'] };
const LEASE: Field = { name: 'lease', aliases: ['leaseid'] };
const TIMEOUT: Field = { name: 'timeoutMs', aliases: ['timeout', 'wait', 'waitms'] };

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

/** Throws INVALID_ARGUMENT for a second argument, because an ignored token would skip changes. */
export function rejectMisplacedWatchOptions(second: unknown): void {
  if (second === undefined) return;
  const text = 'A watch takes one object with its range and options, such as { key, token }';
  throw new MatrixError('INVALID_ARGUMENT', text);
}

/** Throws INVALID_ARGUMENT if a write appears to have a misspelled condition. */
export function rejectMisnamedCondition(write: object): void {
  for (const name in write) {
    if (!USUAL.has(name)) rejectInPlaceOf(CONDITION, { name, given: write });
  }
}

/**
 * Throws INVALID_ARGUMENT if the options of a put appear to have a misspelled lifetime. It is not
 * for the entries of a batch, which existing programs make of their own objects.
 */
export function rejectMisnamedLifetime(options: object): void {
  if ('revoke' in Object(options)) {
    throw new MatrixError('INVALID_ARGUMENT', 'A lease is not a set of options: pass { lease }');
  }
  for (const name in options) {
    if (USUAL.has(name) || name === 'onlyIf') continue;
    for (const field of [TTL, LEASE]) rejectInPlaceOf(field, { name, given: options });
  }
}

/** Throws INVALID_ARGUMENT for options of a lock that would be ignored. */
export function rejectMisnamedLockOptions(options: object): void {
  if (typeof options !== 'object') {
    const text = 'A lock takes options, and no callback: await the lock, and release it afterwards';
    throw new MatrixError('INVALID_ARGUMENT', text);
  }
  for (const name in options) {
    for (const field of [TTL, TIMEOUT]) rejectInPlaceOf(field, { name, given: options });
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
