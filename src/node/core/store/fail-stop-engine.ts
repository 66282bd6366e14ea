// Makes a read error fatal, like a write error. The unreadable data could be a vote, an entry or a
// value, and continuing without it is unsafe. Corruption is different: the read succeeds, and the
// caller detects the checksum mismatch.

import { hasCode } from '../../../lib/kernel/errors.ts';
import type { Engine } from '../storage/engine.ts';

export function failStopEngine(engine: Engine, failed: (error: unknown) => void): Engine {
  const rethrow = (error: unknown): never => {
    // A closed engine throws UNAVAILABLE, which is not fatal because the node is already stopping.
    if (hasCode(error, 'INTERNAL')) failed(error);
    throw error;
  };
  return {
    get: (key) => {
      try {
        return engine.get(key);
      } catch (error) {
        return rethrow(error);
      }
    },
    scan: (options) => engine.scan(options).catch(rethrow),
    write: (operations, survives) => engine.write(operations, survives),
    snapshot: (ranges) => engine.snapshot(ranges),
    compact: (range) => engine.compact(range),
    stats: () => engine.stats(),
    close: () => engine.close(),
  };
}
