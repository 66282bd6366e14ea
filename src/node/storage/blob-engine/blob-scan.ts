// A page of the database with values in place of its pointers, and without the records about blob
// files. It ends where it would if the values lay in the database.

import { must } from '../../../kernel/assert.ts';
import { keyAfter } from '../../../kernel/bytes.ts';
import type { Engine, EngineEntry, ScanOptions, ScanPage } from '../engine.ts';
import { isBlobKey, isDataKey } from '../keys.ts';
import { PageBuilder } from '../page-builder.ts';
import type { BlobFiles, Extent } from './blob-files.ts';
import { decodePointer } from './blob-records.ts';

/** Pointers are small: the database would give thousands where a few values fill the page. */
const FIRST_ENTRIES = 128;

/** `options` name a snapshot of the database. */
export async function scanWithBlobs(
  { database, files }: { readonly database: Engine; readonly files: BlobFiles },
  options: ScanOptions,
): Promise<ScanPage> {
  const extents = new Map<EngineEntry, Extent>();
  const page = await scanPointers(database, options, extents);
  if (extents.size === 0) return page;
  const values = (await files.readMany([...extents.values()])).values();
  const entries = page.entries.map((entry) => {
    if (!extents.has(entry)) return entry;
    return { key: entry.key, value: must(values.next().value, 'Each pointer has its value') };
  });
  return { entries, hasMore: page.hasMore };
}

/** Notes in `extents` which entries of the page are pointers. */
async function scanPointers(
  database: Engine,
  options: ScanOptions,
  extents: Map<EngineEntry, Extent>,
): Promise<ScanPage> {
  const page = new PageBuilder(options);
  let { start, end } = options;
  for (
    let limit = Math.min(page.capacityLeft, FIRST_ENTRIES);
    ;
    limit = page.likelyCapacityLeft + 1
  ) {
    const { entries, hasMore } = await database.scan({ ...options, start, end, limit });
    for (const entry of entries) {
      const { key, value } = entry;
      if (isBlobKey(key)) continue;
      const extent = isDataKey(key) ? decodePointer(key, value) : undefined;
      if (!page.add(entry, extent?.length)) return page.finish(true);
      if (extent !== undefined) extents.set(entry, extent);
    }
    const last = entries.at(-1)?.key;
    if (!hasMore || last === undefined) return page.finish(false);
    // Elsewhere all that follows may be hidden.
    if (page.isFull && isDataKey(options.start)) return page.finish(true);
    if (options.reverse !== true) start = keyAfter(last);
    else end = last;
  }
}
