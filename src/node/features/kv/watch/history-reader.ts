// Reads the changes of a range from the leader of the shard that holds its start. A shard that was
// split off lacks the changes from before the split, and names the shard that has them.

import type { ReadBudget } from '../../../../lib/kernel/budget.ts';
import {
  endsAfter,
  equalBytes,
  intersectRanges,
  type KeyRange,
} from '../../../../lib/kernel/bytes.ts';
import { KEY_OF_LAST_SHARD, nativeEnd } from '../../../../lib/kernel/native-range.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import type { Operation } from '../../../core/routing/shard-operation.ts';
import { lastKeyBefore } from '../keys/range-requests.ts';
import { historyGone } from '../state/history/history.ts';
import { HISTORY } from './history-operations.ts';
import type { HistoryPage, HistoryRequest } from './history-requests.ts';

/** Delivers an operation that may wait for `waitMs` at the leader. */
export type Send = <Request, Result>(
  operation: Operation<Request, Result>,
  request: NoInfer<Request>,
  context: CallContext,
  waitMs?: number,
) => Promise<Result>;

/** The page covers the part of the range that belongs to `shard`. Throws HISTORY_GONE. */
export async function readHistory(
  send: Send,
  request: Omit<HistoryRequest, 'key' | 'upTo'> & { readonly budget?: ReadBudget },
  context: CallContext,
): Promise<HistoryPage> {
  let page = await send(HISTORY, { ...request, key: request.range.start }, context, request.waitMs);
  const { shard, isLatest, omitsValues } = page;
  // Report a full turnover to renew tokens, because the origin may trim its history unnoticed.
  const turnover = page.originEnd === undefined ? page.turnover : 1;
  const range = intersectRanges(request.range, shard);
  while (page.originEnd !== undefined) {
    const { originEnd, position: upTo } = page;
    // The last shard keeps its history even after it has given up its native keys.
    const key = originEnd.length === 0 ? KEY_OF_LAST_SHARD : lastKeyBefore(originEnd);
    const origin = { key, range, upTo, waitMs: 0, mayOmitValues: false };
    page = await send(HISTORY, { ...request, ...origin }, context);
    // The origin may have been merged, and a later split may have created a shard with its end.
    const isOrigin = equalBytes(page.shard.end, nativeEnd(originEnd));
    if (!isOrigin || page.position > upTo) throw historyGone(range);
  }
  return { shard, records: page.records, position: page.position, isLatest, turnover, omitsValues };
}

/** The part of the range from `start` on, or undefined if there is none. Empty means the end. */
export function restOf({ end }: KeyRange, start: Uint8Array): KeyRange | undefined {
  return start.length > 0 && endsAfter(end, start) ? { start, end } : undefined;
}
