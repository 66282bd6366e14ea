// The engine of a process whose disk may fail to read: LevelDB then throws the system's error,
// which the real engine translates at its door, as this one does.

import type { Engine } from '../../../src/node/storage/engine.ts';
import { readFailure } from '../../../src/node/storage/engine-errors.ts';

/** `failure` is asked for each read: what it fails with, if it does. */
export function unreadableEngine(inner: Engine, failure: () => Error | undefined): Engine {
  const refuse = (): void => {
    const cause = failure();
    if (cause !== undefined) throw readFailure('simulated disk', cause);
  };
  return {
    get: (key) => {
      refuse();
      return inner.get(key);
    },
    scan: async (options) => {
      refuse();
      return inner.scan(options);
    },
    write: (operations, survives) => inner.write(operations, survives),
    snapshot: (ranges) => inner.snapshot(ranges),
    compact: (range) => inner.compact(range),
    stats: () => inner.stats(),
    close: () => inner.close(),
  };
}
