// Creates shards and chooses their leaders, as an administrator would.

import type { ShardView } from '../../test/harness/cluster-views.ts';
import { callJson } from '../../test/harness/http-calls.ts';
import { until } from '../../test/harness/until.ts';
import { keyOf } from '../load/key-choice.ts';

const SPLIT_MS_MAX = 60_000;

/** Divides the keys of a benchmark equally. */
export async function splitEvenly(
  url: string,
  { keys, shards }: { readonly keys: number; readonly shards: number },
): Promise<void> {
  for (let at = 1; at < shards; at += 1) {
    const key = keyOf(Math.round((at * keys) / shards));
    await until({ what: `a split at ${key}`, withinMs: SPLIT_MS_MAX }, async () => {
      await post(`${url}/v1/shards/split`, { key });
      return '';
    });
  }
}

/** Transfers the leaders that are on other stores. For `until`: returns '' if there was none. */
export async function moveLeaders(
  url: string,
  storeIds: ReadonlyMap<ShardView, number>,
): Promise<string> {
  const moves = [...storeIds].filter(([shard, storeId]) => shard.leaderStoreId !== storeId);
  for (const [{ id }, storeId] of moves) await post(`${url}/v1/shards/${id}/leader`, { storeId });
  return moves.length === 0 ? '' : `the reports of ${moves.length} leaders`;
}

async function post(url: string, body: object): Promise<void> {
  const headers = { 'Content-Type': 'application/json' };
  await callJson(url, { method: 'POST', headers, body: JSON.stringify(body) });
}
