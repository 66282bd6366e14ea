// What a scan says about single keys. A scan is no snapshot: it is as many reads as it covers keys,
// each at its own moment between the begin and the end of the call, and is judged as that.

import { compareBytes, EMPTY, utf8, view } from '../../../src/kernel/bytes.ts';
import type { ScanRequest, ScanResult } from '../../../src/kernel/kv-types.ts';
import { between, chance, type Random } from '../../../src/kernel/random.ts';
import type { Ending } from '../../../src/verify/history.ts';

export interface Endings {
  readonly type: 'ok';
  /** In the order of the keys. */
  readonly each: readonly Ending[];
}

/**
 * A scan from either side, of everything or of a part, with or without room for all. `keys` are
 * those that it is about, of the keys given in their order.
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

/** Nothing stands for everything. */
function boundOf(key: string | undefined): Uint8Array {
  return key === undefined ? EMPTY : utf8(key);
}

/** Keys behind the place where the scan ended are as unknown as without it. */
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
