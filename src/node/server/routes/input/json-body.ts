// Validates JSON request bodies. A body that does not have the expected form is rejected before it
// has any effect. The original MatrixKV wrote the key "" when it could not parse a body.

import { messageOf } from '../../../../lib/kernel/error-text.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import { isObject, type JsonObject } from '../../../../lib/kernel/json-reader.ts';
import { type JsonLimits, limitJson } from './json-limits.ts';

/** Removes a byte-order mark, which Windows PowerShell writes. */
const UTF8 = new TextDecoder('utf-8', { fatal: true });
const NOT_UTF8 =
  'Body is not UTF-8: send it as UTF-8, or write binary keys and values to /v1/kv/{key}';

export function parseJsonObject(body: Uint8Array, limits: JsonLimits = {}): JsonObject {
  const text = textOf(body);
  if (text === '') throw invalid('Body is empty, expected a JSON object');
  const parsed = parse(limitJson(text, limits));
  if (!isObject(parsed)) throw invalid('Body is not a JSON object');
  return parsed;
}

/** Parses a body that may have only these fields. */
export function parseFields(
  body: Uint8Array,
  names: readonly string[],
  limits?: JsonLimits,
): JsonObject {
  const json = parseJsonObject(body, limits);
  allowFields(json, names);
  return json;
}

/** Rejects unknown fields, because a misspelled precondition would otherwise be ignored. */
export function allowFields(object: JsonObject, names: readonly string[]): void {
  const unknown = Object.keys(object).find((name) => !names.includes(name));
  if (unknown === undefined) return;
  const known = names.length === 0 ? 'none' : names.join(', ');
  throw invalid(`Unknown field ${JSON.stringify(unknown)}, allowed: ${known}`);
}

export function objectsField(object: JsonObject, name: string): readonly JsonObject[] {
  return listField(object, name).map((item, at) => {
    if (isObject(item)) return item;
    throw invalid(`Item ${at + 1} of "${name}" is not an object`);
  });
}

export function stringsField(object: JsonObject, name: string): readonly string[] {
  return listField(object, name).map((item, at) => {
    if (typeof item === 'string') return item;
    throw invalid(`Item ${at + 1} of "${name}" is not a string`);
  });
}

/**
 * Requires a string that can be encoded as UTF-8. JSON also allows lone surrogates such as
 * "\ud800".
 */
export function stringField(object: JsonObject, name: string): string {
  const value = fieldOf(object, name);
  if (typeof value !== 'string') throw invalid(`Field "${name}" is not a string`);
  if (!value.isWellFormed()) throw invalid(`Field "${name}" contains an unpaired surrogate`);
  return value;
}

export function optionalString(object: JsonObject, name: string): string | undefined {
  return Object.hasOwn(object, name) ? stringField(object, name) : undefined;
}

/** An id: a safe integer of at least 1. */
export function idField(object: JsonObject, name: string): number {
  const value = fieldOf(object, name);
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 1) {
    throw invalid(`Field "${name}" is not a positive integer`);
  }
  return value;
}

/** False when the field is absent. */
export function flagField(object: JsonObject, name: string): boolean {
  const value = Object.hasOwn(object, name) ? object[name] : false;
  if (typeof value !== 'boolean') throw invalid(`Field "${name}" is not a boolean`);
  return value;
}

function listField(object: JsonObject, name: string): readonly unknown[] {
  const value = fieldOf(object, name);
  if (!Array.isArray(value)) throw invalid(`Field "${name}" is not a list`);
  return value;
}

function fieldOf(object: JsonObject, name: string): unknown {
  if (!Object.hasOwn(object, name)) throw invalid(`Field "${name}" is missing`);
  return object[name];
}

/** JSON is UTF-8 (RFC 8259, 8.1). */
function textOf(body: Uint8Array): string {
  // ASCII text in UTF-16 or UTF-32 is valid UTF-8 too, but JSON has no zero bytes.
  if (body[0] === 0 || body[1] === 0) throw invalid(NOT_UTF8);
  try {
    return UTF8.decode(body);
  } catch (cause) {
    throw new MatrixError('INVALID_ARGUMENT', NOT_UTF8, { cause });
  }
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new MatrixError('INVALID_ARGUMENT', `Body is not JSON: ${messageOf(error)}`, {
      cause: error,
    });
  }
}
