// Reads the changes of a range from the leader of the shard that holds its start. A shard that was
// split off lacks the changes from before the split, and names the shard that has them.

import type { ReadBudget } from '../../../kernel/budget.ts';
import { endsAfter, equalBytes, intersectRanges, type KeyRange } from '../../../kernel/bytes.ts';
import { historyGone } from '../state/history/history.ts';
import type { HistoryPage, HistoryRequest } from '../../store/local-store.ts';
import { lastKeyBefore } from '../keys/range-requests.ts';
import type { CallContext } from '../kv-service.ts';
import type { ShardCall } from '../keys/key-operations.ts';
import { historyCall } from './history-operations.ts';

/** Delivers a call that may wait for `waitMs` at the leader. */
export type Send = <Result>(
  call: ShardCall<Result>,
  context: CallContext,
  waitMs?: number,
) => Promise<Result>;

/** The page covers the part of the range that belongs to `shard`. Throws HISTORY_GONE. */
export async function readHistory(
  send: Send,
  { budget, ...request }: Omit<HistoryRequest, 'key' | 'upTo'> & { readonly budget?: ReadBudget },
  context: CallContext,
): Promise<HistoryPage> {
  let page = await send(
    historyCall({ ...request, key: request.range.start }, budget),
    context,
    request.waitMs,
  );
  const { shard, isLatest, omitsValues } = page;
  // The origin's history can turn over unseen, so an older position must not be relied on.
  const turnover = page.originEnd === undefined ? page.turnover : 1;
  const range = intersectRanges(request.range, shard);
  while (page.originEnd !== undefined) {
    const { originEnd, position: upTo } = page;
    const origin = { key: lastKeyBefore(originEnd), range, upTo, waitMs: 0, mayOmitValues: false };
    page = await send(historyCall({ ...request, ...origin }, budget), context);
    // The origin was merged. A later split may have created another shard with the same end.
    if (!equalBytes(page.shard.end, originEnd) || page.position > upTo) throw historyGone(range);
  }
  return { shard, records: page.records, position: page.position, isLatest, turnover, omitsValues };
}

/** The part of the range from `start` on, or undefined if there is none. Empty means the end. */
export function restOf({ end }: KeyRange, start: Uint8Array): KeyRange | undefined {
  return start.length > 0 && endsAfter(end, start) ? { start, end } : undefined;
}
