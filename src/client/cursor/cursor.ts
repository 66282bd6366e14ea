// Reads a range at one point in time, also across seeks, or fails (ADR 0066). It keeps its first
// page in memory, and opens a snapshot only if more follows. As long as it has shown nothing else,
// any snapshot that has the same page will do.

import type { ScanItem, ScanRequest, ScanResult } from '../../lib/api/kv/kv-types.ts';
import { coveredRange } from '../../lib/api/kv/reads.ts';
import {
  equalBytes,
  isEmptyRange,
  type KeyRange,
  rangeContains,
  rangeCovers,
} from '../../lib/kernel/bytes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { Item, ownCopy } from '../item.ts';
import { readPage } from '../reads.ts';
import type { OpenReadSnapshot } from '../snapshot.ts';
import {
  type CursorPool,
  IDLE_SECONDS_MAX,
  type Progress,
  type SnapshotHolder,
} from './cursor-pool.ts';

export interface CursorPorts {
  readonly pool: CursorPool;
  readonly pageItems: number;
  readonly readCurrent: (scan: ScanRequest) => Promise<ScanResult>;
  readonly openSnapshot: (range: KeyRange) => Promise<OpenReadSnapshot>;
}

/** All keys of a range, in the cursor's direction. */
interface Page extends KeyRange {
  readonly items: readonly ScanItem[];
}

/** A small page, because many iterators want only the first few entries of a large range. */
const SNAPSHOT_FIRST_ITEMS = 100;

/** The range must have both bounds. One call runs at a time. */
export class Cursor implements SnapshotHolder {
  progress: Progress = 'starting';
  idleTicks: number | undefined;
  readonly #whole: ScanRequest;
  readonly #ports: CursorPorts;
  /** What the latest seek has left to read. */
  #rest: ScanRequest;
  #first: Promise<Page> | undefined;
  #snapshot: OpenReadSnapshot | undefined;
  /** False once the first page no longer proves that another snapshot shows the same. */
  #mayReopen = true;
  #hasIdled = false;
  /** The entries to return from memory, last first. Undefined until the first read after a seek. */
  #buffered: ScanItem[] | undefined;
  /** What follows the buffered entries, and its scan. */
  #beyond: ScanRequest | undefined;
  #items: AsyncIterator<Item> | undefined;

  constructor(scan: ScanRequest, ports: CursorPorts) {
    this.#whole = scan;
    this.#rest = scan;
    this.#ports = ports;
  }

  /**
   * Fixes the point in time now, instead of at the first read. That takes a snapshot for later
   * seeks, unless one page has the whole range, or `isLastRead` rules them out.
   */
  async fix(isLastRead: () => boolean): Promise<void> {
    this.#mayReopen = false;
    this.progress = 'underway';
    this.#first = this.#readFirst(isLastRead);
    await this.#first.finally(() => {
      this.idleTicks = 0;
    });
  }

  seek(rest: KeyRange & { readonly limit: number }): void {
    this.#rest = { ...this.#whole, ...rest };
    this.#buffered = undefined;
    this.#beyond = undefined;
    this.#items = undefined;
    this.progress = this.#mayReopen ? 'starting' : 'underway';
  }

  /** The caller owns the bytes. */
  async next(): Promise<Pick<Item, 'key' | 'value'> | undefined> {
    if (this.#hasIdled && this.progress !== 'finished')
      throw gone(`nobody read it for ${IDLE_SECONDS_MAX} s`);
    this.idleTicks = undefined;
    try {
      this.#buffered ??= this.#bufferFrom(await this.#firstPage());
      const item = this.#buffered.pop();
      if (item !== undefined) return { key: Buffer.from(item.key), value: Buffer.from(item.value) };
      if (this.#beyond !== undefined) {
        this.#items ??= await this.#scanBeyond(this.#beyond);
        const next = await this.#items.next();
        if (!next.done) return next.value;
      }
      this.#beyond = undefined;
      this.#items = undefined;
      this.progress = 'finished';
      return undefined;
    } finally {
      this.idleTicks = 0;
    }
  }

  giveUp(reason: 'idle' | 'crowded'): void {
    this.#hasIdled = reason === 'idle';
    this.#items = undefined;
    void this.#release();
  }

  async close(): Promise<void> {
    // A read reports this failure.
    await this.#first?.catch(() => {});
    await this.#release();
  }

  #firstPage(): Promise<Page> {
    this.#first ??= this.#readFirst(() => true).catch((error: unknown) => {
      // Nothing was shown yet, so a read after a seek may start over.
      this.#first = undefined;
      throw error;
    });
    return this.#first;
  }

  async #readFirst(mayEndAtLimit: () => boolean): Promise<Page> {
    const { pageItems, readCurrent } = this.#ports;
    const wanted = this.#rest;
    // Without a small limit, the page should also serve the later seeks in a small range.
    const scan = wanted.limit <= pageItems ? wanted : this.#whole;
    if (scan.limit < 1 || isEmptyRange(scan)) return { ...scan, items: [] };
    const found = await readCurrent({ ...scan, limit: Math.min(scan.limit, pageItems) });
    if (found.next === undefined || (found.items.length >= scan.limit && mayEndAtLimit()))
      return toPage(scan, found);
    const snapshot = await this.#open();
    const small = { ...wanted, limit: Math.min(wanted.limit, SNAPSHOT_FIRST_ITEMS, pageItems) };
    try {
      return toPage(small, await readPage(snapshot.reader({}), small));
    } catch (error) {
      await this.#release();
      throw error;
    }
  }

  #bufferFrom(page: Page): ScanItem[] {
    const rest = this.#rest;
    const { reverse, limit } = rest;
    this.#beyond = limit < 1 || isEmptyRange(rest) ? undefined : rest;
    const inPage = reverse ? { ...rest, start: page.start } : { ...rest, end: page.end };
    if (this.#beyond === undefined || isEmptyRange(inPage) || !rangeCovers(page, inPage)) return [];
    const isWhole = rangeCovers(rest, page);
    const found = isWhole ? page.items : page.items.filter(({ key }) => rangeContains(rest, key));
    const bound = reverse ? { end: page.start } : { start: page.end };
    const beyond = { ...rest, ...bound, limit: limit - found.length };
    this.#beyond = beyond.limit < 1 || isEmptyRange(beyond) ? undefined : beyond;
    return found.slice(0, limit).reverse();
  }

  async #scanBeyond(scan: ScanRequest): Promise<AsyncIterator<Item>> {
    const snapshot = this.#snapshot ?? (await this.#reopen());
    this.#mayReopen = false;
    this.progress = 'underway';
    return snapshot.scan(scan);
  }

  async #reopen(): Promise<OpenReadSnapshot> {
    if (!this.#mayReopen) throw gone('it seemed to be no longer in use');
    const { items, ...range } = await this.#firstPage();
    const snapshot = await this.#open();
    try {
      const scan = { ...this.#whole, ...range, keysOnly: true, limit: items.length + 1 };
      let count = 0;
      for await (const { key, version } of snapshot.scan(scan)) {
        const shown = items[count];
        count = version === shown?.version && equalBytes(key, shown.key) ? count + 1 : Number.NaN;
      }
      if (count !== items.length) throw gone('its first entries have changed since it read them');
      return snapshot;
    } catch (error) {
      await this.#release();
      throw error;
    }
  }

  async #open(): Promise<OpenReadSnapshot> {
    const { pool, openSnapshot } = this.#ports;
    this.#snapshot = await pool.admit(() => openSnapshot(this.#whole));
    pool.add(this);
    return this.#snapshot;
  }

  async #release(): Promise<void> {
    const snapshot = this.#snapshot;
    this.#snapshot = undefined;
    this.#ports.pool.remove(this);
    await snapshot?.close();
  }
}

function toPage(scan: ScanRequest, found: ScanResult): Page {
  const { start, end } = coveredRange(scan, found);
  // A view retains the bytes that arrived with it, which only a long page mostly fills by itself.
  const isLong = found.items.length > SNAPSHOT_FIRST_ITEMS;
  const items = isLong ? found.items : found.items.map((item) => new Item(item));
  return { start: ownCopy(start), end: ownCopy(end), items };
}

function gone(reason: string): MatrixError {
  const text = `The iterator cannot continue at its point in time, because ${reason}`;
  return new MatrixError('SNAPSHOT_GONE', text);
}
