// Counts keys without fetching their values. Each call is limited by both key count and time,
// because LevelDB still iterates over the values and large ones are slow.

import { type KeyRange, keyAfter } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { Engine, EngineSnapshot } from '../../../core/storage/engine.ts';
import { dataRange, userKeyOf } from '../../../core/storage/keys.ts';

export interface KeyCountOptions {
  readonly engine: Engine;
  readonly snapshot: EngineSnapshot;
  readonly clock: Clock;
  readonly range: KeyRange;
}

export interface KeyCount {
  readonly count: number;
  /** The last key counted. Set only if more keys may follow. */
  readonly last?: Uint8Array;
}

const COUNT_KEYS_MAX = 100_000;
/** Well below the one second after which a router considers a first attempt overdue. */
const COUNT_MS = 250;
const PAGE_BYTES = 1024 * 1024;
const FIRST_PAGE_KEYS = 256;

/**
 * The page size doubles, so the last page before the time check takes about as long as all earlier
 * pages together.
 */
export async function countKeys(options: KeyCountOptions): Promise<KeyCount> {
  const { engine, snapshot, clock, range } = options;
  const untilMs = clock.now() + COUNT_MS;
  const wanted = { bytesMax: PAGE_BYTES, keysOnly: true, snapshot };
  const { end, ...first } = dataRange(range);
  let { start } = first;
  let count = 0;
  for (let limit = FIRST_PAGE_KEYS; ; limit *= 2) {
    const { entries, hasMore } = await engine.scan({ ...wanted, start, end, limit });
    count += entries.length;
    const last = entries.at(-1);
    if (!hasMore || last === undefined) return { count };
    if (count >= COUNT_KEYS_MAX || clock.now() >= untilMs) {
      return { count, last: userKeyOf(last.key) };
    }
    start = keyAfter(last.key);
  }
}
