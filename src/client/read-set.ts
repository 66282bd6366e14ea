// What one attempt of a transaction has read, and whether it all shows one point in time.

import type {
  GetResult,
  KeyCheck,
  ScanItem,
  ScanRequest,
  ScanResult,
} from '../lib/api/kv/kv-types.ts';
import {
  type RangeCheck,
  READ_KEYS_MAX,
  READ_RANGES_MAX,
  type ReadRequest,
  type ReadResult,
  readTooLarge,
} from '../lib/api/kv/reads.ts';
import { equalBytes, isEmptyRange, keyAfter, toMapKey } from '../lib/kernel/bytes.ts';
import { checkOfPage } from '../lib/wire/range-digest.ts';
import { Item } from './item.ts';
import { type Read, readItems, readPage, toItem } from './reads.ts';

/** A consistent read of the previous attempt's keys, which serves the next attempt's reads. */
export interface View {
  readonly request: ReadRequest;
  readonly result: ReadResult;
}

export interface ReadSetOptions {
  readonly get: (key: Uint8Array) => Promise<Item | undefined>;
  readonly read: Read;
  readonly pageItems: number;
  readonly view: View | undefined;
}

interface Scanned {
  readonly scan: ScanRequest;
  /** The items that the transaction's function has iterated over, not all that were fetched. */
  readonly items: ScanItem[];
  isExhausted: boolean;
}

export class ReadSet {
  readonly #options: ReadSetOptions;
  readonly #viewed: ReadonlyMap<string, GetResult | undefined>;
  readonly #gets = new Map<string, Promise<Item | undefined>>();
  /** Version 0 stands for an absent key. */
  readonly #versions: { readonly key: Uint8Array; readonly version: number }[] = [];
  readonly #scans = new Set<Scanned>();
  #scannedKeys = 0;
  #calls = 0;
  #pending = 0;
  #hasUsedView = false;

  constructor(options: ReadSetOptions) {
    const { request, result } = options.view ?? {};
    this.#options = options;
    this.#viewed = new Map(request?.keys.map((key, at) => [toMapKey(key), result?.values[at]]));
  }

  get isReading(): boolean {
    return this.#pending > 0;
  }

  /** True if everything came from one read, which needs no validation. */
  get isOneRead(): boolean {
    return this.#calls + Number(this.#hasUsedView) <= 1;
  }

  get(key: Uint8Array): Promise<Item | undefined> {
    const name = toMapKey(key);
    const item = this.#gets.get(name) ?? this.#get(key, this.#viewed.get(name));
    this.#gets.set(name, item);
    return item;
  }

  /** `scan.limit` only sizes the pages: the caller stops when it has enough. */
  async *scan(scan: ScanRequest): AsyncGenerator<Item> {
    if (isEmptyRange(scan)) return;
    const scanned: Scanned = { scan, items: [], isExhausted: false };
    let rest = { ...scan, limit: Math.min(scan.limit, this.#options.pageItems) };
    let page = this.#viewedPage(scan);
    for (;;) {
      page ??= await this.#call(readPage(this.#read, rest));
      for (const item of page.items) {
        this.#record(scanned, item);
        yield new Item(item);
      }
      if (page.next === undefined) break;
      rest = scan.reverse ? { ...rest, end: page.next } : { ...rest, start: page.next };
      page = undefined;
    }
    this.#record(scanned, undefined);
  }

  keyChecks(): readonly KeyCheck[] {
    return this.#versions.map(({ key, version }) => ({
      type: 'check',
      key,
      precondition: version === 0 ? { type: 'absent' } : { type: 'version', version },
    }));
  }

  /** An exhausted scan has also seen that the rest of its range is empty. */
  rangeChecks(): readonly RangeCheck[] {
    return Array.from(this.#scans, ({ scan, items, isExhausted }) => {
      const last = isExhausted ? undefined : items.at(-1)?.key;
      return checkOfPage(scan, {
        items,
        ...(last && { next: scan.reverse ? last : keyAfter(last) }),
      });
    });
  }

  /** Builds one request that reads all recorded keys and ranges again. */
  request(): ReadRequest {
    const ranges = Array.from(this.#scans, ({ scan, items, isExhausted }) => ({
      ...scan,
      limit: isExhausted ? Math.min(scan.limit, READ_KEYS_MAX) : items.length,
    }));
    return { keys: this.#versions.map(({ key }) => key), ranges };
  }

  /** Whether the result of `request()` is unchanged. Throws TOO_LARGE if too truncated to tell. */
  matches({ values, pages }: ReadResult): boolean {
    const scans = [...this.#scans];
    return (
      values.every(
        (value, at) => this.#versions[at]?.version === (value.found ? value.version : 0),
      ) && pages.every((page, at) => scans[at] && isSamePage(scans[at], page))
    );
  }

  async #get(key: Uint8Array, viewed: GetResult | undefined): Promise<Item | undefined> {
    this.#hasUsedView ||= viewed !== undefined;
    const item = viewed ? toItem(key, viewed) : await this.#call(this.#fetch(key));
    this.#versions.push({ key, version: item?.version ?? 0 });
    return item;
  }

  #fetch(key: Uint8Array): Promise<Item | undefined> {
    const { get, view } = this.#options;
    return view?.result.startedAt === undefined
      ? get(key)
      : readItems(this.#read, [key]).then(([item]) => item);
  }

  /** If the view holds its keys against younger writes, further reads hold their keys too. */
  readonly #read: Read = (request) => {
    const keepHolds = this.#options.view?.result.startedAt !== undefined;
    return this.#options.read({ ...request, keepHolds });
  };

  async #call<Result>(call: Promise<Result>): Promise<Result> {
    this.#calls += 1;
    this.#pending += 1;
    try {
      return await call;
    } finally {
      this.#pending -= 1;
    }
  }

  #viewedPage(scan: ScanRequest): ScanResult | undefined {
    const { request, result } = this.#options.view ?? {};
    const pages = result?.pages.filter((_, at) => isSameScan(scan, request?.ranges[at]));
    const longest = pages?.sort((a, b) => b.items.length - a.items.length)[0];
    this.#hasUsedView ||= longest !== undefined;
    return longest;
  }

  /** Records the next item of a scan. `item` is undefined at the end of the range. */
  #record(scanned: Scanned, item: ScanItem | undefined): void {
    const hasRoom = this.#scans.has(scanned) || this.#scans.size < READ_RANGES_MAX;
    if (!hasRoom || (item !== undefined && this.#scannedKeys >= READ_KEYS_MAX))
      throw readTooLarge(hasRoom ? 'keys' : 'ranges');
    this.#scans.add(scanned);
    scanned.isExhausted = item === undefined;
    if (item === undefined) return;
    scanned.items.push(item);
    this.#scannedKeys += 1;
  }
}

function isSameScan(a: ScanRequest, b: ScanRequest | undefined): boolean {
  if (a.reverse !== b?.reverse || a.keysOnly !== b.keysOnly) return false;
  return equalBytes(a.start, b.start) && equalBytes(a.end, b.end);
}

function isSamePage({ items, isExhausted }: Scanned, page: ScanResult): boolean {
  const isSameSoFar = page.items.every(({ key, version }, at) => {
    const seen = items[at];
    return seen?.version === version && equalBytes(seen.key, key);
  });
  const isComplete = page.items.length === items.length;
  if (isSameSoFar && page.next !== undefined && (isExhausted || !isComplete))
    throw readTooLarge('bytes');
  return isSameSoFar && isComplete;
}
