// Writes a bbolt file from front to back, and holds only one leaf at a time.
//
// The meta pages come first, but must state the file's size and root. The writer therefore takes an
// upper bound on the content, makes the root the last page, and fills the gap with free pages:
//
//   meta, meta │ leaves, branch │ leaves, branch │ … │ free pages │ root
//
// Leaves span many pages, so that little is lost to rounding, and one branch can list all those of
// a bucket. bbolt splits such a node when it first changes it.

import { assert, must } from '../kernel/assert.ts';
import { compareBytes, utf8 } from '../kernel/bytes.ts';
import {
  BUCKET_BYTES,
  BUCKET_FLAG,
  ELEMENT_BYTES,
  type Entry,
  elementAt,
  PAGE_HEADER_BYTES,
  PAGE_TYPE,
  writeMeta,
  writeNumber,
} from './bbolt-format.ts';

/** Upper bounds on all buckets together. */
export interface ContentBounds {
  readonly buckets: number;
  readonly entries: number;
  /** The size of all keys and values. */
  readonly bytes: number;
  /** The length of one key. */
  readonly keyBytes: number;
}

interface Child {
  readonly firstKey: Uint8Array;
  readonly page: number;
}

const PAGE_BYTES = 4096;
/** A page has at most 65,535 elements, so a bucket can have 16 GiB. */
const LEAF_BYTES = 256 * 1024;

/** Each method yields the next bytes of the file. The keys of a bucket must ascend. */
export class BboltWriter {
  readonly sizeBytes: number;
  readonly #root: number;
  readonly #buckets: Entry[] = [];
  #leaves: Child[] = [];
  #entries: Entry[] = [];
  #entryBytes = 0;
  #nextPage = 0;

  constructor({ buckets, entries, bytes, keyBytes }: ContentBounds) {
    const leafBytes = bytes + entries * ELEMENT_BYTES;
    const leaves = Math.floor(leafBytes / LEAF_BYTES) + buckets;
    const branchBytes = leaves * (ELEMENT_BYTES + keyBytes);
    const roundingBytes = (leaves + buckets) * (PAGE_HEADER_BYTES + PAGE_BYTES);
    this.#root = 2 + Math.ceil((leafBytes + branchBytes + roundingBytes) / PAGE_BYTES);
    this.sizeBytes = (this.#root + 1) * PAGE_BYTES;
  }

  *start(): Generator<Uint8Array> {
    const root = this.#root;
    for (const transaction of [0, 1]) {
      const page = this.#allocate(PAGE_TYPE.meta, 0, 0);
      writeMeta(page, { pageBytes: PAGE_BYTES, root, pages: root + 1, transaction });
      yield page;
    }
  }

  /** Adds an entry to the current bucket, which the next `endBucket` names. */
  *add(entry: Entry): Generator<Uint8Array> {
    this.#entries.push(entry);
    this.#entryBytes += ELEMENT_BYTES + entry.key.length + entry.value.length;
    if (this.#entryBytes >= LEAF_BYTES) yield this.#endLeaf();
  }

  *endBucket(name: string): Generator<Uint8Array> {
    if (this.#entries.length > 0 || this.#leaves.length === 0) yield this.#endLeaf();
    const leaves = this.#leaves;
    this.#leaves = [];
    const root = leaves.length > 1 ? this.#nextPage : must(leaves[0], 'A bucket has a leaf').page;
    if (leaves.length > 1) yield this.#branch(leaves);
    const value = Buffer.alloc(BUCKET_BYTES);
    writeNumber(value, root, 0);
    this.#buckets.push({ key: utf8(name), value });
  }

  *finish(): Generator<Uint8Array> {
    assert(this.#nextPage <= this.#root, 'The content of a bbolt file exceeds its bounds');
    const zeros = new Uint8Array(LEAF_BYTES);
    for (let left = (this.#root - this.#nextPage) * PAGE_BYTES; left > 0; left -= LEAF_BYTES)
      yield zeros.subarray(0, left);
    this.#nextPage = this.#root;
    this.#buckets.sort((a, b) => compareBytes(a.key, b.key));
    const root = this.#leaf(this.#buckets, BUCKET_FLAG);
    assert(root.length === PAGE_BYTES, 'The names of the buckets must fit one page');
    yield root;
  }

  #endLeaf(): Buffer {
    const entries = this.#entries;
    this.#leaves.push({ firstKey: Uint8Array.from(entries[0]?.key ?? []), page: this.#nextPage });
    [this.#entries, this.#entryBytes] = [[], 0];
    return this.#leaf(entries, 0);
  }

  #leaf(entries: readonly Entry[], flags: number): Buffer {
    const bytes = entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    const page = this.#allocate(PAGE_TYPE.leaf, entries.length, bytes);
    let keyAt = elementAt(entries.length);
    for (const [index, { key, value }] of entries.entries()) {
      const at = elementAt(index);
      page.writeUInt32LE(flags, at);
      page.writeUInt32LE(keyAt - at, at + 4);
      page.writeUInt32LE(key.length, at + 8);
      page.writeUInt32LE(value.length, at + 12);
      page.set(key, keyAt);
      page.set(value, keyAt + key.length);
      keyAt += key.length + value.length;
    }
    return page;
  }

  #branch(children: readonly Child[]): Buffer {
    const bytes = children.reduce((sum, { firstKey }) => sum + firstKey.length, 0);
    const page = this.#allocate(PAGE_TYPE.branch, children.length, bytes);
    let keyAt = elementAt(children.length);
    for (const [index, child] of children.entries()) {
      const at = elementAt(index);
      page.writeUInt32LE(keyAt - at, at);
      page.writeUInt32LE(child.firstKey.length, at + 4);
      writeNumber(page, child.page, at + 8);
      page.set(child.firstKey, keyAt);
      keyAt += child.firstKey.length;
    }
    return page;
  }

  #allocate(type: number, count: number, dataBytes: number): Buffer {
    const pages = Math.ceil((elementAt(count) + dataBytes) / PAGE_BYTES);
    const page = Buffer.alloc(pages * PAGE_BYTES);
    writeNumber(page, this.#nextPage, 0);
    page.writeUInt16LE(type, 8);
    page.writeUInt16LE(count, 10);
    page.writeUInt32LE(pages - 1, 12);
    this.#nextPage += pages;
    return page;
  }
}
