// Keys and prefixes in the JSON of backups.

import { view } from '../../kernel/bytes.ts';
import { type JsonObject, stringIn } from '../../kernel/json-reader.ts';

export function toBase64(bytes: Uint8Array): string {
  return view(bytes).toString('base64');
}

/** Checks the round trip, because Node skips invalid characters. */
export function base64In(object: JsonObject, name: string): Uint8Array {
  const text = stringIn(object, name);
  const bytes = Buffer.from(text, 'base64');
  if (bytes.toString('base64') === text) return Uint8Array.from(bytes);
  throw new Error(`"${name}" is not base64`);
}
