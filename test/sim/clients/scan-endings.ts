// Converts a scan into per-key outcomes. It may have several pages, so it is checked as one read
// per key. `../reads` checks that a page shows one point in time.

import type { ScanRequest, ScanResult } from '../../../src/lib/api/kv/kv-types.ts';
import { compareBytes, EMPTY, utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { between, chance, type Random } from '../../../src/lib/kernel/random.ts';
import type { Ending } from '../../../src/lib/verify/history.ts';

export interface Endings {
  readonly type: 'ok';
  /** In key order. */
  readonly each: readonly Ending[];
}

/**
 * A random scan: forward or reverse, full or partial, with a limit that may cut it short. `all`
 * must be sorted. The returned `keys` are those in the scanned range.
 */
export function drawScan(
  random: Random,
  all: readonly string[],
): { readonly keys: readonly string[]; readonly request: ScanRequest } {
  const first = chance(random, 1, 2) ? 0 : random.below(all.length);
  const last = chance(random, 1, 2) ? all.length : between(random, first + 1, all.length);
  const keys = all.slice(first, last);
  const request = {
    start: boundOf(first === 0 ? undefined : all[first]),
    end: boundOf(all[last]),
    limit: chance(random, 1, 2) ? keys.length + 1 : 1 + random.below(keys.length),
    reverse: chance(random, 1, 2),
    keysOnly: false,
  };
  return { keys, request };
}

/** An empty bound means unbounded. */
function boundOf(key: string | undefined): Uint8Array {
  return key === undefined ? EMPTY : utf8(key);
}

/** Keys beyond the point where the scan stopped remain unknown. */
export function endingsOfScan(scan: {
  readonly keys: readonly string[];
  readonly request: ScanRequest;
  readonly answer: ScanResult;
}): Endings {
  const { keys, request, answer } = scan;
  const items = new Map(answer.items.map((item) => [view(item.key).toString(), item]));
  const each = keys.map((key): Ending => {
    const item = items.get(key);
    if (item !== undefined) {
      const { value, version } = item;
      return { type: 'ok', result: { type: 'found', value: view(value).toString(), version } };
    }
    return isCovered(key, request, answer)
      ? { type: 'ok', result: { type: 'absent' } }
      : { type: 'unknown' };
  });
  return { type: 'ok', each };
}

function isCovered(key: string, request: ScanRequest, { next }: ScanResult): boolean {
  if (next === undefined) return true;
  const order = compareBytes(utf8(key), next);
  return request.reverse ? order >= 0 : order < 0;
}
