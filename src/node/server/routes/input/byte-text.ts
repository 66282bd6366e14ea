// Encodes bytes in JSON without loss. Valid UTF-8 is written as text. Other bytes are written in
// base64, and the object gets `"encoding":"base64"`. Requests are decoded in the same way.

import { isUtf8 } from 'node:buffer';
import { utf8, view } from '../../../../lib/kernel/bytes.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import type { JsonObject } from '../../../../lib/kernel/json-reader.ts';
import { stringField } from './json-body.ts';
import type { Query } from './query.ts';

export type Encoding = 'text' | 'base64';

/** Encodes all fields in the same encoding. The result has an `encoding` field only for base64. */
export function bytesToJson<Name extends string>(
  fields: Readonly<Record<Name, Uint8Array>>,
  wanted?: Encoding,
): Record<Name, string> & { encoding?: 'base64' };
export function bytesToJson(
  fields: Readonly<Record<string, Uint8Array>>,
  wanted: Encoding = 'text',
): Record<string, string> {
  const isText = wanted === 'text' && Object.values(fields).every((bytes) => isUtf8(bytes));
  const json: Record<string, string> = {};
  for (const [name, bytes] of Object.entries(fields)) {
    json[name] = view(bytes).toString(isText ? 'utf8' : 'base64');
  }
  if (!isText) json['encoding'] = 'base64';
  return json;
}

/** Decodes the named fields in the encoding that the object declares. */
export function bytesFromJson<Name extends string>(
  object: JsonObject,
  names: readonly Name[],
): Record<Name, Uint8Array>;
export function bytesFromJson(
  object: JsonObject,
  names: readonly string[],
): Record<string, Uint8Array> {
  const encoding = encodingField(object);
  return Object.fromEntries(
    names.map((name) => {
      const text = stringField(object, name);
      return [name, encoding === 'text' ? utf8(text) : fromBase64(text, name)];
    }),
  );
}

export function encodingField(object: JsonObject): Encoding {
  const encoding = Object.hasOwn(object, 'encoding') ? stringField(object, 'encoding') : 'text';
  return checkedEncoding(encoding, 'Field "encoding"');
}

export function encodingIn(query: Query): Encoding {
  return checkedEncoding(query.text('encoding') ?? 'text', 'Parameter encoding');
}

function checkedEncoding(encoding: string, what: string): Encoding {
  if (encoding === 'text' || encoding === 'base64') return encoding;
  throw invalid(`${what} is ${JSON.stringify(encoding)}, expected text or base64`);
}

/**
 * Checks the round trip, because Node skips invalid characters and would decode the wrong bytes.
 */
function fromBase64(text: string, name: string): Uint8Array {
  const bytes = Buffer.from(text, 'base64');
  if (bytes.toString('base64') === text) return bytes;
  throw invalid(`Field "${name}" is not base64`);
}
