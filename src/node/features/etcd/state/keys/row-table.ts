// Rows of one size in typed arrays, addressed by number. Millions of them take no heap, and give
// the garbage collector nothing to trace.

import { must } from '../../../../../lib/kernel/assert.ts';

export const PAGE_BITS = 8;
export const PAGE_ROWS = 1 << PAGE_BITS;
/** The memory of the objects around a page. */
export const PAGE_OVERHEAD_BYTES = 256;

interface Page {
  /** Undefined while the page has no rows. */
  view: DataView | undefined;
  rows: number;
  /** The first free row. Each one holds the number of the next in its first four bytes. */
  free: number;
}

export class RowTable {
  memoryBytes = 0;
  /** The free rows in the pages that are allocated. */
  spareBytes = 0;
  readonly #rowBytes: number;
  readonly #pages: Page[] = [];
  /** The numbers of the pages that have a free row. */
  readonly #open: number[] = [];

  constructor(rowBytes: number) {
    this.#rowBytes = rowBytes;
  }

  /** Returns the id of a row with arbitrary content. It may be the id of a removed one. */
  add(): number {
    if (this.#open.length === 0)
      this.#open.push(this.#pages.push({ view: undefined, rows: 0, free: 0 }) - 1);
    const number = must(this.#open.at(-1), 'A page must be open');
    const page = this.#pageAt(number);
    const view = page.view ?? this.#allocate(page);
    const row = page.free;
    page.free = view.getUint32(row * this.#rowBytes, true);
    page.rows += 1;
    this.spareBytes -= this.#rowBytes;
    if (page.rows === PAGE_ROWS) this.#open.pop();
    return number * PAGE_ROWS + row;
  }

  /** Overwrites the first four bytes of the row. */
  remove(id: number): void {
    const page = this.#pageAt(id >>> PAGE_BITS);
    if (page.rows === PAGE_ROWS) this.#open.push(id >>> PAGE_BITS);
    this.setUint32(id, 0, page.free);
    page.free = id % PAGE_ROWS;
    page.rows -= 1;
    this.spareBytes += this.#rowBytes;
    if (page.rows > 0) return;
    page.view = undefined;
    this.memoryBytes -= this.#pageBytes;
    this.spareBytes -= PAGE_ROWS * this.#rowBytes;
  }

  uint32(id: number, field: number): number {
    return this.#viewOf(id).getUint32(this.#offsetOf(id, field), true);
  }

  setUint32(id: number, field: number, value: number): void {
    this.#viewOf(id).setUint32(this.#offsetOf(id, field), value, true);
  }

  float64(id: number, field: number): number {
    return this.#viewOf(id).getFloat64(this.#offsetOf(id, field), true);
  }

  setFloat64(id: number, field: number, value: number): void {
    this.#viewOf(id).setFloat64(this.#offsetOf(id, field), value, true);
  }

  int64(id: number, field: number): bigint {
    return this.#viewOf(id).getBigInt64(this.#offsetOf(id, field), true);
  }

  setInt64(id: number, field: number, value: bigint): void {
    this.#viewOf(id).setBigInt64(this.#offsetOf(id, field), value, true);
  }

  get #pageBytes(): number {
    return PAGE_ROWS * this.#rowBytes + PAGE_OVERHEAD_BYTES;
  }

  #allocate(page: Page): DataView {
    const view = new DataView(new ArrayBuffer(PAGE_ROWS * this.#rowBytes));
    for (let row = 0; row < PAGE_ROWS; row += 1)
      view.setUint32(row * this.#rowBytes, row + 1, true);
    page.view = view;
    page.free = 0;
    this.memoryBytes += this.#pageBytes;
    this.spareBytes += PAGE_ROWS * this.#rowBytes;
    return view;
  }

  #pageAt(number: number): Page {
    return must(this.#pages[number], 'The page of a row must exist');
  }

  #viewOf(id: number): DataView {
    return must(this.#pages[id >>> PAGE_BITS]?.view, 'A removed row must not be used');
  }

  #offsetOf(id: number, field: number): number {
    return (id & (PAGE_ROWS - 1)) * this.#rowBytes + field;
  }
}
