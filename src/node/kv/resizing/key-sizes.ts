// Measures the keys of a range, for a split or a recount.

import type { KeyRange } from '../../../kernel/bytes.ts';
import type { Engine } from '../../storage/engine.ts';
import { dataRange, userKeyOf } from '../../storage/keys.ts';
import { readPages } from '../../storage/read-pages.ts';
import { decodeValue } from '../state/record.ts';
import type { KeySize } from './split-planners.ts';

const PAGE = { limit: 1000, bytesMax: 1024 * 1024 };

/** Visits the keys as of the time of the call, in ascending order. Throws CorruptRecordError. */
export async function measureKeys(
  engine: Engine,
  keys: KeyRange,
  visit: (size: KeySize) => void,
): Promise<void> {
  const range = dataRange(keys);
  const snapshot = engine.snapshot([range]);
  try {
    for await (const page of readPages(engine, { ...range, ...PAGE, snapshot })) {
      for (const { key, value } of page) {
        const userKey = userKeyOf(key);
        visit({ key: userKey, bytes: userKey.length + decodeValue(key, value).value.length });
      }
    }
  } finally {
    await snapshot.close();
  }
}
