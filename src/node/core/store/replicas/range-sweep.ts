// Deletes ranges of engine keys page by page through the store loop. LevelDB has no range delete,
// and one huge batch would stall every shard on the node.

import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import { readPages } from '../../storage/read-pages.ts';
import type { StoreContext } from '../store-context.ts';

export interface SweepOptions
  extends Pick<StoreContext, 'engine' | 'submit'>,
    Partial<Pick<StoreContext, 'deleted'>> {}

export type StateSweepOptions = SweepOptions & Pick<StoreContext, 'kindOf'>;

const PAGE_KEYS = 2000;
/** Values are read only to count the deleted bytes. */
const PAGE_BYTES = 4 * 1024 * 1024;

/** Resolves once the ranges are empty on disk. Idempotent, so it can be rerun after a crash. */
export async function sweepRanges(
  options: SweepOptions,
  ranges: readonly KeyRange[],
): Promise<void> {
  for (const range of ranges) await sweepRange(options, range);
}

async function sweepRange(options: SweepOptions, range: KeyRange): Promise<void> {
  const { engine, submit, deleted } = options;
  let bytes = 0;
  for await (const page of readPages(engine, {
    ...range,
    limit: PAGE_KEYS,
    bytesMax: PAGE_BYTES,
  })) {
    await submit(page.map(({ key }) => ({ type: 'delete', key })));
    bytes += page.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  }
  if (bytes > 0) deleted?.(range, bytes);
}
