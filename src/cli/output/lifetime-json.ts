// The lifetime of a key in JSON output, with the field names of the HTTP API.

import type { Item } from '../../client/connect.ts';
import type { JsonObject } from '../../kernel/json-reader.ts';

/** Empty for a permanent key. */
export function lifetimeToJson({ ttlMs, isLeased }: Item): JsonObject {
  if (isLeased) return { leased: true };
  return ttlMs === undefined ? {} : { ttlMs };
}
