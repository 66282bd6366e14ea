// Decodes the bytes in a request, which are encoded as in `lib/wire/byte-json.ts`.

import { checkBound } from '../../../../lib/api/kv/key-checks.ts';
import { EMPTY, utf8 } from '../../../../lib/kernel/bytes.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import type { JsonObject } from '../../../../lib/kernel/json-reader.ts';
import type { Encoding } from '../../../../lib/wire/byte-json.ts';
import { optionalString, stringField } from './json-body.ts';
import type { Query } from './query.ts';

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
  return checkedEncoding(optionalString(object, 'encoding') ?? 'text', 'Field "encoding"');
}

export function encodingIn(query: Query): Encoding {
  return checkedEncoding(query.text('encoding') ?? 'text', 'Parameter encoding');
}

export function boundOf(query: Query, name: string): Uint8Array {
  const bound = query.bytes(name) ?? EMPTY;
  checkBound(bound);
  return bound;
}

function checkedEncoding(encoding: string, what: string): Encoding {
  if (encoding === 'text' || encoding === 'base64') return encoding;
  throw invalid(`${what} is ${JSON.stringify(encoding)}, expected text or base64`);
}

/** Checks the round trip, because Node skips invalid characters and decodes the wrong bytes. */
function fromBase64(text: string, name: string): Uint8Array {
  const bytes = Buffer.from(text, 'base64');
  if (bytes.toString('base64') === text) return bytes;
  throw invalid(`Field "${name}" is not base64`);
}
