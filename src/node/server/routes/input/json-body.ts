// Validates JSON request bodies. A body that does not have the expected form is rejected before it
// has any effect. The original MatrixKV wrote the key "" when it could not parse a body.

import { isUtf8 } from 'node:buffer';
import { view } from '../../../../lib/kernel/bytes.ts';
import { messageOf } from '../../../../lib/kernel/error-text.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import { isObject, type JsonObject } from '../../../../lib/kernel/json-reader.ts';
import { type JsonLimits, limitJson } from './json-limits.ts';

const BYTE_ORDER_MARK = '\uFEFF';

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

/**
 * JSON is UTF-8 (RFC 8259, 8.1), but Windows PowerShell writes a byte-order mark, and UTF-16 by
 * default. Both are accepted, because the mark identifies the encoding. Other encodings are
 * rejected with a hint, because a wrong guess would write the wrong key.
 */
function textOf(body: Uint8Array): string {
  const [first, second, third, fourth] = body;
  // JSON in UTF-8 has no zero bytes, and starts with an ASCII character.
  if ((first === 0 && second === 0) || (third === 0 && fourth === 0)) {
    throw invalid('Body is UTF-32, but JSON must be UTF-8');
  }
  if (first === 0xff && second === 0xfe) return decodeUtf16(body, 'utf-16le');
  if (first === 0xfe && second === 0xff) return decodeUtf16(body, 'utf-16be');
  if (first === 0 || second === 0) {
    throw invalid('Body is UTF-16 without a byte-order mark, but JSON must be UTF-8');
  }
  if (first === 0x1f && second === 0x8b) {
    throw invalid('Body is compressed with gzip, which is not supported');
  }
  if (!isUtf8(body)) {
    // Probably a Windows code page, or binary data.
    throw invalid(
      'Body is not UTF-8: encode it as UTF-8, or write binary keys and values to /v1/kv/{key}',
    );
  }
  const text = view(body).toString('utf8');
  return text.startsWith(BYTE_ORDER_MARK) ? text.slice(BYTE_ORDER_MARK.length) : text;
}

function decodeUtf16(body: Uint8Array, encoding: 'utf-16le' | 'utf-16be'): string {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(body);
  } catch (error) {
    throw new MatrixError('INVALID_ARGUMENT', 'Body is invalid UTF-16', { cause: error });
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
