// Requests the first page of a scan again if a slow shard has interrupted it. The iterator hides
// its pages, so a brief overload would otherwise let even a short scan show two points in time.

import type { ScanRequest, ScanResult } from '../lib/api/kv/kv-types.ts';
import { sleep } from '../lib/kernel/clock.ts';
import { hasCode } from '../lib/kernel/errors.ts';
import type { CallOptions } from './item.ts';
import { deadlineAfter } from './limits.ts';
import { scanRequest } from './requests.ts';
import type { ReadSnapshotPorts } from './snapshot.ts';

const FIRST_DELAY_MS = 50;
const RETRYING_MS_MAX = 5000;

/** Accepts an interrupted page in the end, so that the keys before a lost shard stay readable. */
export async function wholePage(
  { clock, calls, timeoutMs }: ReadSnapshotPorts & { readonly timeoutMs: number },
  scan: ScanRequest,
  options: CallOptions,
): Promise<ScanResult> {
  const deadline = deadlineAfter(clock, options.timeoutMs ?? timeoutMs);
  const now = clock.now();
  const retryUntil = now + Math.min((deadline - now) / 2, RETRYING_MS_MAX);
  let page = await calls.send(scanRequest(scan), options);
  for (let delayMs = FIRST_DELAY_MS; page.interrupted && clock.now() < retryUntil; delayMs *= 2) {
    await sleep(clock, Math.min(delayMs, Math.max(0, retryUntil - clock.now())), options.signal);
    try {
      page = await calls.send(scanRequest(scan), { ...options, timeoutMs: deadline - clock.now() });
    } catch (error) {
      if (!hasCode(error, 'TIMEOUT')) throw error;
    }
  }
  return page;
}
