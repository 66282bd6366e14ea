// Encodes bytes in JSON without loss, for the HTTP API and for `mkv`. Valid UTF-8 is written as
// text. Other bytes are written in base64, and the object gets `"encoding":"base64"`.

import { isUtf8 } from 'node:buffer';
import { view } from '../kernel/bytes.ts';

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

/** Decodes a field of a node's response, given the `encoding` field of its object. */
export function bytesFromField(text: string, encoding: unknown): Uint8Array {
  return Buffer.from(text, encoding === 'base64' ? 'base64' : 'utf8');
}
