// Gives a state machine read access to the engine while it loads.

import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import type { StateReader } from '../../shard/model/state-machine.ts';
import type { Engine, EngineEntry } from '../../storage/engine.ts';
import { readPages } from '../../storage/read-pages.ts';

const PAGE_ENTRIES = 1000;
const PAGE_BYTES = 4 * 1024 * 1024;

export function stateReader(engine: Engine): StateReader {
  const pages = (range: KeyRange): AsyncIterable<readonly EngineEntry[]> =>
    readPages(engine, { ...range, limit: PAGE_ENTRIES, bytesMax: PAGE_BYTES });
  return {
    get: (key) => engine.get(key),
    list: async (range) => {
      const entries: EngineEntry[] = [];
      for await (const page of pages(range)) entries.push(...page);
      return entries;
    },
    pages,
  };
}
