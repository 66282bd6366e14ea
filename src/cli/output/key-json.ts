// A key in JSON output, with the field names of the HTTP API.

import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import { bytesToJson } from '../../lib/wire/byte-json.ts';
import type { StoredKey } from '../keys.ts';

/** The fields that the key lacks are undefined. */
export function keyToJson(item: StoredKey, keysOnly = false): JsonObject {
  const { key, value, version, createRevision, modRevision, ttlMs, isLeased, leaseId } = item;
  const lifetime = isLeased ? { leased: true, leaseId } : { ttlMs };
  const bytes = keysOnly ? bytesToJson({ key }) : bytesToJson({ key, value });
  return { ...bytes, version, createRevision, modRevision, ...lifetime };
}
