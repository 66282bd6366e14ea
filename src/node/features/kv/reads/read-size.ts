// Keeps the result of one read within its limits.

import type { GetResult, ScanRequest, ScanResult } from '../../../../lib/api/kv/kv-types.ts';
import { READ_BYTES_MAX, READ_KEYS_MAX, readTooLarge } from '../../../../lib/api/kv/reads.ts';
import { type PageSource, type RangeRequests, sizeOf } from '../keys/range-requests.ts';

export class ReadSize {
  #keys = 0;
  #items = 0;
  #bytes = 0;

  /** Throws TOO_LARGE. A single key may have any size. */
  addValue(key: Uint8Array, result: GetResult): void {
    this.#keys += 1;
    this.#bytes += key.length + (result.found ? result.value.length : 0);
    if (this.#keys > 1 && this.#bytes > READ_BYTES_MAX) throw readTooLarge('bytes');
  }

  /** Reads one range after another. Throws TOO_LARGE if there is no room to begin one. */
  async readPages(
    scans: readonly ScanRequest[],
    { ranges, source }: { readonly ranges: RangeRequests; readonly source: PageSource },
  ): Promise<readonly ScanResult[]> {
    const pages: ScanResult[] = [];
    for (const scan of scans) {
      const limit = Math.min(scan.limit, READ_KEYS_MAX - this.#items);
      const bytesMax = READ_BYTES_MAX - this.#bytes;
      if (limit <= 0 || bytesMax <= 0) throw readTooLarge(limit <= 0 ? 'keys' : 'bytes');
      const page = await ranges.scanFrom(
        { ...scan, limit },
        { ...source, bytesMax, isStrict: true },
      );
      this.#items += page.items.length;
      for (const item of page.items) this.#bytes += sizeOf(item);
      pages.push(page);
    }
    return pages;
  }
}
