// One replica's part of the `KeyValueCache`. The keys of one range are adjacent in a slab, so the
// next range sends whole slabs without a copy. A slab is never overwritten, because responses refer
// to it.

import { must } from '../../../../lib/kernel/assert.ts';
import { allocateBytes } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { EncodedList } from '../../../../lib/wire/protobuf/encoded-list.ts';

interface Slab {
  readonly bytes: Uint8Array;
  readonly createdAt: number;
  /** The numbers of the pages that have had addresses in it. */
  readonly pages: number[];
}

/** For consecutive changes. An address is `SLAB_BYTES` times a slab's number, plus an offset. */
interface Page {
  readonly addresses: Float64Array;
  newestSlab: Slab;
}

const SLAB_BYTES = 64 * 1024;
const PAGE_IDS = 128;
/** With the objects around the addresses. */
const PAGE_BYTES = 8 * PAGE_IDS + 256;

export class CachePartition {
  bytes = 0;
  /** Until this time, the cache adds no key to this partition. */
  fullUntil = Number.NEGATIVE_INFINITY;
  /** Oldest first. */
  readonly #slabs: Slab[] = [];
  /** The number of the oldest slab. It starts at 1, because the address 0 means none. */
  #first = 1;
  /** The used part of the newest slab. */
  #end = 0;
  readonly #pages = new Map<number, Page>();

  get oldestAt(): number {
    return must(this.#slabs[0], 'A partition in use must have a slab').createdAt;
  }

  /** Returns false if the change is not cached. */
  addTo(list: EncodedList<unknown>, id: number): boolean {
    const address = this.#pages.get(pageOf(id))?.addresses[id % PAGE_IDS] ?? 0;
    const number = Math.floor(address / SLAB_BYTES);
    if (number < this.#first) return false;
    const slab = must(this.#slabs[number - this.#first], 'A cached key must have a slab');
    list.add(slab.bytes, address - number * SLAB_BYTES);
    return true;
  }

  /** Returns the memory for the change's item. One that exceeds a slab gets its own. */
  allocate(id: number, length: number, clock: Pick<Clock, 'now'>): Uint8Array {
    let slab = this.#slabs.at(-1);
    if (slab === undefined || this.#end + length > slab.bytes.length) {
      const bytes = allocateBytes(Math.max(SLAB_BYTES, length));
      slab = { bytes, createdAt: clock.now(), pages: [] };
      this.#slabs.push(slab);
      this.#end = 0;
      this.bytes += bytes.length;
    }
    const number = this.#first + this.#slabs.length - 1;
    this.#pageFor(slab, pageOf(id)).addresses[id % PAGE_IDS] = number * SLAB_BYTES + this.#end;
    this.#end += length;
    return slab.bytes.subarray(this.#end - length, this.#end);
  }

  forget(id: number): void {
    const page = this.#pages.get(pageOf(id));
    if (page !== undefined) page.addresses[id % PAGE_IDS] = 0;
  }

  dropOldest(): void {
    const slab = must(this.#slabs.shift(), 'A partition in use must have a slab');
    this.#first += 1;
    this.bytes -= slab.bytes.length;
    for (const number of slab.pages) {
      if (this.#pages.get(number)?.newestSlab !== slab) continue;
      this.#pages.delete(number);
      this.bytes -= PAGE_BYTES;
    }
  }

  #pageFor(slab: Slab, number: number): Page {
    let page = this.#pages.get(number);
    if (page?.newestSlab === slab) return page;
    if (page === undefined) {
      page = { addresses: new Float64Array(PAGE_IDS), newestSlab: slab };
      this.#pages.set(number, page);
      this.bytes += PAGE_BYTES;
    }
    page.newestSlab = slab;
    slab.pages.push(number);
    return page;
  }
}

function pageOf(id: number): number {
  return Math.floor(id / PAGE_IDS);
}
