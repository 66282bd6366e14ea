// Scans the database, replaces pointers with their values, and omits the blob metadata records. A
// page ends at the same key as it would if the values were stored inline.

import { must } from '../../../../lib/kernel/assert.ts';
import { keyAfter } from '../../../../lib/kernel/bytes.ts';
import type { Engine, EngineEntry, ScanOptions, ScanPage } from '../engine.ts';
import { isBlobKey, isDataKey } from '../keys.ts';
import { PageBuilder } from '../page-builder.ts';
import type { BlobFiles, Extent } from './blob-files.ts';
import { decodePointer } from './blob-records.ts';

/** Pointers are small, so the database would return thousands when a few values fill the page. */
const FIRST_ENTRIES = 128;

/** `options.snapshot` must be a snapshot of the underlying database. */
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
    return { key: entry.key, value: must(values.next().value, 'Each pointer must have a value') };
  });
  return { entries, hasMore: page.hasMore };
}

/** Adds the entries of the page that are pointers to `extents`. */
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
    // Outside the user data, all remaining records may be hidden ones, so the scan must continue.
    if (page.isFull && isDataKey(options.start)) return page.finish(true);
    if (options.reverse !== true) start = keyAfter(last);
    else end = last;
  }
}
