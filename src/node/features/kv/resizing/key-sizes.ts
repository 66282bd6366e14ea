// Reads the keys of a range, for a split, a merge or a recount.

import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import type { Engine } from '../../../core/storage/engine.ts';
import { dataRange, userKeyOf } from '../../../core/storage/keys.ts';
import { readPages } from '../../../core/storage/read-pages.ts';
import { decodeValue, type StoredValue } from '../state/record.ts';
import type { KeySize } from './split-planners.ts';

const PAGE = { limit: 1000, bytesMax: 1024 * 1024 };

/** Visits the keys as of the time of the call, in ascending order. Throws CorruptRecordError. */
export async function visitKeys(
  engine: Engine,
  keys: KeyRange,
  visit: (key: Uint8Array, stored: StoredValue) => void,
): Promise<void> {
  const range = dataRange(keys);
  const snapshot = engine.snapshot([range]);
  try {
    for await (const page of readPages(engine, { ...range, ...PAGE, snapshot })) {
      for (const { key, value } of page) visit(userKeyOf(key), decodeValue(key, value));
    }
  } finally {
    await snapshot.close();
  }
}

export function measureKeys(
  engine: Engine,
  keys: KeyRange,
  visit: (size: KeySize) => void,
): Promise<void> {
  return visitKeys(engine, keys, (key, { value }) =>
    visit({ key, bytes: key.length + value.length }),
  );
}
