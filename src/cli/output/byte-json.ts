// Encodes bytes in JSON like the HTTP API: as text if they are valid UTF-8, otherwise as base64
// with `"encoding":"base64"`. All fields of one object use the same encoding.

import { isUtf8 } from 'node:buffer';
import { view } from '../../lib/kernel/bytes.ts';

export function bytesToJson(fields: Readonly<Record<string, Uint8Array>>): Record<string, string> {
  const isText = Object.values(fields).every((bytes) => isUtf8(bytes));
  const json: Record<string, string> = {};
  for (const [name, bytes] of Object.entries(fields)) {
    json[name] = view(bytes).toString(isText ? 'utf8' : 'base64');
  }
  return isText ? json : { ...json, encoding: 'base64' };
}

/** Decodes a field, given the `encoding` field of its object. */
export function bytesFromJson(text: string, encoding: unknown): Uint8Array {
  return Buffer.from(text, encoding === 'base64' ? 'base64' : 'utf8');
}
