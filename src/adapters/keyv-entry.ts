// The stored form of a Keyv entry. A key that is too long for the cluster, or that UTF-8 cannot
// represent, is replaced by its hash. The value then starts with a line that has the key as JSON.

import { createHash } from 'node:crypto';
import type { Item } from '../client/connect.ts';
import { KEY_BYTES_MAX } from '../lib/api/kv/kv-limits.ts';
import { concatBytes, utf8 } from '../lib/kernel/bytes.ts';

/** UTF-8 never contains this byte, so no plain key equals a hashed one. */
const HASH_MARK = 0xff;
/** A longer key is not stored in the value's first line, to leave room for the value itself. */
const LISTED_KEY_LENGTH_MAX = 65_536;

export function encodeKey({ prefix, key }: { prefix: string; key: string }): Uint8Array {
  const text = prefix + key;
  const plain = utf8(text);
  if (plain.length <= KEY_BYTES_MAX && text.isWellFormed()) return plain;
  const hash = createHash('sha256').update(text.slice(prefix.length), 'utf16le').digest();
  return concatBytes(utf8(prefix), Uint8Array.of(HASH_MARK), hash);
}

export function encodeValue(
  stored: Uint8Array,
  { key, value }: { key: string; value: string },
): string {
  if (!stored.includes(HASH_MARK)) return value;
  return `${key.length > LISTED_KEY_LENGTH_MAX ? '' : JSON.stringify(key)}\n${value}`;
}

/** Returns undefined if only the hash of the key is stored. */
export function decodeKey(item: Item, prefix: string): string | undefined {
  if (!item.key.includes(HASH_MARK)) return item.name.slice(prefix.length);
  const [line] = item.text.split('\n', 1);
  return line ? JSON.parse(line) : undefined;
}

export function decodeValue({ key, text }: Item): string {
  return key.includes(HASH_MARK) ? text.slice(text.indexOf('\n') + 1) : text;
}
