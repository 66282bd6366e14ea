// Chooses the entries to import, checks their sizes, and counts what deserves a warning.

import {
  DEFAULT_REQUEST_LIMITS,
  HIGHEST_REQUEST_LIMITS,
  putBytesOf,
  recommendedMiB,
} from '../../lib/api/keyspace/request-limits.ts';
import {
  KEY_BYTES_MAX,
  VALUE_BYTES_CEILING,
  VALUE_BYTES_DEFAULT,
} from '../../lib/api/kv/kv-limits.ts';
import { type KeyRange, prefixEnd, rangeContains, utf8 } from '../../lib/kernel/bytes.ts';
import { counted, formatSize } from '../../lib/kernel/quantity.ts';
import type { SourceEntry } from './entry-json.ts';
import { InputError } from './input-error.ts';
import { describeSkippedLeased } from './leased-keys.ts';

export interface FilterOptions {
  readonly prefix: string;
  readonly keyspace?: string;
  readonly dryRun?: boolean;
}

export class EntryFilter {
  readonly #options: FilterOptions;
  readonly #range: KeyRange;
  readonly #counts = { accepted: 0, skipped: 0, lease: 0, flags: 0, large: 0 };
  #largestPutBytes = 0;

  constructor(options: FilterOptions) {
    const start = utf8(options.prefix);
    this.#options = options;
    this.#range = { start, end: prefixEnd(start) };
  }

  get counts(): { readonly accepted: number; readonly skipped: number } {
    return this.#counts;
  }

  /** Throws InputError for a chosen entry that no cluster accepts. */
  accept({ key, value, ttlMs, extra }: SourceEntry): boolean {
    if (key.length === 0) throw new InputError('its key is empty');
    if (!rangeContains(this.#range, key)) {
      this.#counts.skipped += 1;
      return false;
    }
    if (extra === 'lease') {
      this.#counts.skipped += 1;
      this.#counts[extra] += 1;
      return false;
    }
    const isNative = this.#options.keyspace === undefined;
    if (!isNative && ttlMs !== undefined)
      throw new InputError('it has "ttlMs", but a key of a keyspace cannot have a TTL');
    checkSize('key', { bytes: key, bytesMax: KEY_BYTES_MAX });
    checkSize('value', {
      bytes: value,
      bytesMax: isNative ? VALUE_BYTES_CEILING : HIGHEST_REQUEST_LIMITS.maxRequestBytes,
    });
    this.#counts.accepted += 1;
    if (extra !== undefined) this.#counts[extra] += 1;
    if (isNative && value.length > VALUE_BYTES_DEFAULT) this.#counts.large += 1;
    const putBytes = isNative ? 0 : putBytesOf({ keyBytes: key.length, valueBytes: value.length });
    this.#largestPutBytes = Math.max(this.#largestPutBytes, putBytes);
    return true;
  }

  warnings(): readonly string[] {
    const { lease, flags, large } = this.#counts;
    const limit = formatSize(VALUE_BYTES_DEFAULT);
    return [
      lease > 0 && describeSkippedLeased(lease),
      flags > 0 && `${counted(flags, 'key')} had flags in Consul, which MatrixKV does not store`,
      large > 0 &&
        this.#options.dryRun === true &&
        `The nodes need a higher --value-bytes-max for ${counted(large, 'value')} above ${limit}`,
      this.#largestPutBytes > DEFAULT_REQUEST_LIMITS.maxRequestBytes &&
        this.#options.dryRun === true &&
        `The keyspace needs --max-request-bytes ${recommendedMiB(this.#largestPutBytes)}MiB for the largest value`,
    ].filter((warning) => warning !== false);
  }
}

function checkSize(
  name: string,
  { bytes, bytesMax }: { readonly bytes: Uint8Array; readonly bytesMax: number },
): void {
  if (bytes.length <= bytesMax) return;
  throw new InputError(`its ${name} has ${bytes.length} bytes, at most ${bytesMax} are allowed`);
}
