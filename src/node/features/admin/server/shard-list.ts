// Responds with a list of shards. A list of all shards is fetched and serialized page by page,
// because serializing 100,000 at once would block the event loop for most of a second.

import { compareBytes, EMPTY, utf8 } from '../../../../lib/kernel/bytes.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import { jsonResponse, type RouteResponse } from '../../../server/routes/route.ts';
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
