// Caches recently read user records, because a LevelDB read takes ten times as long as a hit.
// Writes update only entries that were recently read, because most replicas serve no reads.

import { TwoGenerationLru } from '../../../lib/collections/two-generation-lru.ts';
import type { Engine, WriteOperation } from './engine.ts';
import { isDataKey } from './keys.ts';

/** The size of one cache generation. */
const BYTES_MAX = 8 * 1024 * 1024;
/** Larger records would evict many small ones, and their read time is dominated by their size. */
const RECORD_BYTES_MAX = 4096;

/**
 * Wraps an engine with a cache for `get`. A write is visible to `get` once it has resolved, and
 * possibly earlier for keys that are not cached.
 */
export function cachedEngine(engine: Engine, bytesMax = BYTES_MAX): Engine {
  const cache = new TwoGenerationLru(bytesMax);
  const keep = (key: Uint8Array, record: Uint8Array): void => {
    if (record.length > RECORD_BYTES_MAX) cache.delete(key);
    else cache.set(key, record);
  };
  /** Updates entries in the young generation, and evicts the others. */
  const follow = (operation: WriteOperation): void => {
    const { type, key } = operation;
    if (type === 'put' && cache.isYoung(key)) keep(key, operation.value);
    else cache.delete(key);
  };
  return {
    get: (key) => {
      if (!isDataKey(key)) return engine.get(key);
      const cached = cache.get(key);
      if (cached !== undefined) return cached;
      const record = engine.get(key);
      if (record !== undefined) keep(key, record);
      return record;
    },
    write: async (operations, survives) => {
      await engine.write(operations, survives);
      for (const operation of operations) if (isDataKey(operation.key)) follow(operation);
    },
    scan: (options) => engine.scan(options),
    snapshot: (ranges) => engine.snapshot(ranges),
    compact: (range) => engine.compact(range),
    stats: () => engine.stats(),
    close: () => engine.close(),
  };
}
