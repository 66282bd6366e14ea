// Records of user keys that were read lately: a visit to LevelDB takes ten times as long as a look
// here. What is written is followed only where somebody reads it, as most replicas answer no reads.

import { TwoGenerationLru } from '../../collections/two-generation-lru.ts';
import type { Engine, WriteOperation } from './engine.ts';
import { isDataKey } from './keys.ts';

/** Of one generation. */
const BYTES_MAX = 8 * 1024 * 1024;
/**
 * Larger records would push out many small ones, and are read at the speed of their bytes anyway.
 */
const RECORD_BYTES_MAX = 4096;

/**
 * The same storage with a cache before `get`. A write in flight is seen by `get` once it has
 * resolved, or before that where the cache holds nothing.
 */
export function cachedEngine(engine: Engine, bytesMax = BYTES_MAX): Engine {
  const cache = new TwoGenerationLru(bytesMax);
  const keep = (key: Uint8Array, record: Uint8Array): void => {
    if (record.length > RECORD_BYTES_MAX) cache.delete(key);
    else cache.set(key, record);
  };
  /** What nobody has read for long is followed no more. */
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
