// The digest of a range check, as kv.proto specifies it.

import { createHash } from 'node:crypto';
import type { ScanItem, ScanRequest, ScanResult } from '../api/kv/kv-types.ts';
import { coveredRange, type RangeCheck } from '../api/kv/reads.ts';
import { ByteWriter } from '../kernel/byte-codec.ts';

export const DIGEST_BYTES = 32;

export class RangeDigest {
  readonly #hash = createHash('sha256');

  /** The items must be in ascending key order, across all calls. */
  add(items: readonly ScanItem[]): this {
    const writer = new ByteWriter();
    for (const { key, version } of items) writer.u32(key.length).raw(key).u64(version);
    this.#hash.update(writer.finish());
    return this;
  }

  finish(): Uint8Array {
    return this.#hash.digest();
  }
}

export function checkOfPage(scan: ScanRequest, page: ScanResult): RangeCheck {
  const digest = new RangeDigest()
    .add(scan.reverse ? page.items.toReversed() : page.items)
    .finish();
  return { type: 'check-range', ...coveredRange(scan, page), digest };
}
