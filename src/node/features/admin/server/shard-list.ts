// Responds with a list of shards. A list of all shards is fetched and serialized page by page,
// because serializing 100,000 at once would block the event loop for most of a second.

import type { Shard } from '../../../../lib/api/admin/cluster.ts';
import {
  isKeyspaceName,
  keyspaceKey,
  keyspaceOf,
} from '../../../../lib/api/keyspace/keyspace-name.ts';
import { checkBound } from '../../../../lib/api/kv/key-checks.ts';
import {
  compareBytes,
  EMPTY,
  type KeyRange,
  keyAfter,
  utf8,
} from '../../../../lib/kernel/bytes.ts';
import { isReserved, NATIVE_END, nativeRange } from '../../../../lib/kernel/native-range.ts';
import { bytesToJson } from '../../../../lib/wire/byte-json.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import { jsonResponse, type RouteResponse } from '../../../server/routes/route.ts';
import { decodeScanToken, encodeScanToken } from '../../kv/server/scan-routes.ts';
import type { AdminService, ShardQuery, ShardView } from '../admin-service.ts';

export const SHARDS_PER_PAGE_MAX = 1000;

export interface ShardListing extends Omit<ShardQuery, 'limit'> {
  readonly context: CallContext;
  /** The fields of the response before `shards`. */
  readonly fields: object;
  readonly toJson: (shard: ShardView) => unknown;
}

const CLOSING = ']}';

export async function allShardsResponse(
  admin: AdminService,
  { isLocal, start: first = EMPTY, context, fields, toJson }: ShardListing,
): Promise<RouteResponse> {
  const opening = JSON.stringify({ ...fields, shards: [] }).slice(0, -CLOSING.length);
  const pages: Uint8Array[] = [];
  // The local shards are few, and one read gives a consistent list.
  const limit = isLocal ? undefined : SHARDS_PER_PAGE_MAX;
  for (let start = first; ;) {
    const page = await admin.shards({ isLocal, start, limit }, context);
    const items = JSON.stringify(page.map(toJson)).slice(1, -1);
    if (items !== '') pages.push(utf8(pages.length === 0 ? items : `,${items}`));
    const end = page.at(-1)?.end ?? EMPTY;
    if (page.length !== limit || compareBytes(end, start) <= 0) break;
    start = end;
  }
  return { ...jsonResponse({}), body: opening, moreChunks: [...pages, utf8(CLOSING)] };
}

/** An empty range. To a client that is unaware of keyspaces, empty bounds would mean all keys. */
const NO_KEYS = bytesToJson({ start: Uint8Array.of(0xff), end: Uint8Array.of(0xff) });
/** The prefix of a page token that names a keyspace. No scan token contains a dot. */
const KEYSPACE_TOKEN = 'k.';

/**
 * A bound above the native keys is kilobytes long and means nothing to a user, so a list names the
 * keyspace instead (ADR 0060). `keyspace` is empty for the last shard, from which later keyspaces
 * are split.
 */
export function boundsToJson(shard: KeyRange): Pick<Shard, 'start' | 'end' | 'keyspace'> {
  if (isReserved(shard.start)) return { ...NO_KEYS, keyspace: keyspaceOf(shard) ?? '' };
  const { start, end } = nativeRange(shard);
  return bytesToJson({ start, end });
}

/** The token of the page that follows the shard with this end. */
export function tokenAfter(end: Uint8Array): string {
  if (isReserved(end)) return `${KEYSPACE_TOKEN}${keyspaceOf({ end }) ?? ''}`;
  return encodeScanToken({ isReverse: false, next: end });
}

/** The inverse of `tokenAfter`. Throws INVALID_ARGUMENT or TOO_LARGE. */
export function startOfPage(token: string): Uint8Array {
  if (token === KEYSPACE_TOKEN) return NATIVE_END;
  const name = token.startsWith(KEYSPACE_TOKEN) ? token.slice(KEYSPACE_TOKEN.length) : '';
  if (isKeyspaceName(name)) return keyAfter(keyspaceKey(name));
  const { next } = decodeScanToken(token);
  checkBound(next);
  return next;
}
