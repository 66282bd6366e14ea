// Wraps an engine to inject read failures. LevelDB throws the operating system's error in that
// case, and this wrapper translates it like the real engine does.

import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { readFailure } from '../../../src/node/core/storage/engine-errors.ts';

/** `failure` is called for each read, and returns an error if the read should fail. */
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
