// Reads a range page by page, so that memory use is bounded for a range of any size.

import { keyAfter } from '../../../lib/kernel/bytes.ts';
import type { Engine, EngineEntry, ScanOptions } from './engine.ts';

/**
 * The first page is small because most ranges, such as the sessions and logs of thousands of
 * shards, are nearly empty. The native iterator allocates 64 bytes per entry for a full page. It
 * holds them until the iterator is garbage collected, and V8 does not account for that memory.
 */
const FIRST_ENTRIES = 32;

/** Yields the non-empty pages of a range in key order. Pages are read on demand. */
export async function* readPages(
  engine: Pick<Engine, 'scan'>,
  options: Omit<ScanOptions, 'reverse'>,
): AsyncGenerator<readonly EngineEntry[]> {
  let { start } = options;
  for (let limit = Math.min(options.limit, FIRST_ENTRIES); ; limit = options.limit) {
    const { entries, hasMore } = await engine.scan({ ...options, start, limit });
    const last = entries.at(-1);
    if (last === undefined) return;
    yield entries;
    if (!hasMore) return;
    start = keyAfter(last.key);
  }
}
