// Requests the first page of a scan again if a slow shard has interrupted it. The iterator hides
// its pages, so a brief overload would otherwise let even a short scan show two points in time.

import type { ScanRequest, ScanResult } from '../lib/api/kv/kv-types.ts';
import { sleep } from '../lib/kernel/clock.ts';
import type { CallOptions } from './item.ts';
import { deadlineAfter } from './limits.ts';
import { scanRequest } from './requests.ts';
import type { SnapshotPorts } from './snapshot.ts';

const RETRY_MS = 100;

/** Accepts the page after half of the timeout, so the keys before a lost shard are readable. */
export async function wholePage(
  { clock, calls, timeoutMs }: SnapshotPorts & { readonly timeoutMs: number },
  scan: ScanRequest,
  options: CallOptions,
): Promise<ScanResult> {
  const deadline = deadlineAfter(clock, options.timeoutMs ?? timeoutMs);
  const retryUntil = (clock.now() + deadline) / 2 - RETRY_MS;
  let page = await calls.send(scanRequest(scan), options);
  while (page.interrupted && clock.now() < retryUntil) {
    await sleep(clock, RETRY_MS, options.signal);
    page = await calls.send(scanRequest(scan), { ...options, timeoutMs: deadline - clock.now() });
  }
  return page;
}
