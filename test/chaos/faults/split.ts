// Splits a shard as an administrator would.

import { call } from '../../harness/http-calls.ts';

const CALL_MS = 2_000;

/** Tries the nodes in turn. Returns whether one of them confirmed the split. */
export async function splitAt(urls: readonly string[], key: string): Promise<boolean> {
  for (const url of urls) {
    const reply = await call(`${url}/v1/shards/split?timeout=${CALL_MS}`, {
      method: 'POST',
      body: JSON.stringify({ key }),
      headers: { 'Content-Type': 'application/json' },
      timeoutMs: CALL_MS,
    }).catch(() => undefined);
    if (reply?.status === 200) return true;
  }
  return false;
}
