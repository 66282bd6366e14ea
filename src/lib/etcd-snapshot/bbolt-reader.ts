// Reads the buckets of a bbolt file. Only its meta pages have a checksum, so the reader trusts no
// offset, length or page number. All methods throw DecodeError.

import { DecodeError } from '../kernel/byte-codec.ts';
import { compareBytes, toMapKey } from '../kernel/bytes.ts';
import {
  BUCKET_BYTES,
  BUCKET_FLAG,
  ELEMENT_BYTES,
  type Entry,
  elementAt,
  hasMagic,
  isIntact,
  META_BYTES,
  type Meta,
  PAGE_HEADER_BYTES,
  PAGE_TYPE,
  readMeta,
  readNumber,
} from './bbolt-format.ts';

export interface FileBytes {
  readonly size: number;
  /** Fills the buffer and returns it. The range is within the size. */
  read(offset: number, into: Buffer): Buffer;
}

interface Element extends Entry {
  readonly flags: number;
}

/** What one traversal of a tree has seen so far. */
interface Walk {
  pages: number;
  lastKey?: Uint8Array;
  /** One reused page buffer for each depth, because V8 would free new buffers far too late. */
  readonly buffers: Buffer[];
}

/** bbolt uses the page size of the operating system. */
const PAGE_SIZES = [4096, 8192, 16_384, 32_768, 65_536];
/** Limits the size of one node. bbolt puts at most four large values into a leaf. */
const NODE_BYTES_MAX = 256 * 1024 * 1024;
const DEPTH_MAX = 32;

export class BboltReader {
  readonly #file: FileBytes;
  readonly #meta: Meta;
  readonly #buckets = new Map<string, Buffer>();

  constructor(file: FileBytes) {
    this.#file = file;
    this.#meta = newestMetaOf(file);
    const { pageBytes } = this.#meta;
    if (this.#meta.pages * pageBytes > file.size) throw truncated();
    const walk = { pages: 0, buffers: [] };
    const root = this.#page(this.#meta.root, walk, 0);
    for (const { flags, key, value } of this.#descend(root, walk, 0)) {
      if (flags !== BUCKET_FLAG || value.length < BUCKET_BYTES) throw invalid('the root');
      this.#buckets.set(toMapKey(key), Buffer.from(value));
    }
  }

  has(bucket: string): boolean {
    return this.#buckets.has(bucket);
  }

  /** Yields in descending key order, each entry valid until the next. A missing bucket is empty. */
  *entries(bucket: string): Generator<Entry> {
    const header = this.#buckets.get(bucket);
    if (header === undefined) return;
    const walk = { pages: 0, buffers: [] };
    const root = readNumber(header, 0);
    // A small bucket has its only page inline.
    const page = root === 0 ? header.subarray(BUCKET_BYTES) : this.#page(root, walk, 0);
    yield* this.#descend(page, walk, 0);
  }

  *#descend(page: Buffer, walk: Walk, depth: number): Generator<Element> {
    if (page.length < PAGE_HEADER_BYTES || depth > DEPTH_MAX) throw invalid('a tree');
    const name = `page ${readNumber(page, 0)}`;
    const [type, count] = [page.readUInt16LE(8), page.readUInt16LE(10)];
    const isLeaf = type === PAGE_TYPE.leaf;
    if (elementAt(count) > page.length || !(isLeaf || (type === PAGE_TYPE.branch && count > 0)))
      throw invalid(name);
    // bbolt stores the data directly after the elements, which reveals a wrong count.
    if (
      count > 0 &&
      page.readUInt32LE(PAGE_HEADER_BYTES + (isLeaf ? 4 : 0)) !== count * ELEMENT_BYTES
    )
      throw invalid(name);
    for (let index = count - 1; index >= 0; index -= 1) {
      const at = elementAt(index);
      if (!isLeaf) {
        yield* this.#descend(
          this.#page(readNumber(page, at + 8), walk, depth + 1),
          walk,
          depth + 1,
        );
        continue;
      }
      const keyAt = at + page.readUInt32LE(at + 4);
      const valueAt = keyAt + page.readUInt32LE(at + 8);
      const valueEnd = valueAt + page.readUInt32LE(at + 12);
      const key = page.subarray(keyAt, valueAt);
      const isInOrder = walk.lastKey === undefined || compareBytes(key, walk.lastKey) < 0;
      if (valueEnd > page.length || !isInOrder) throw invalid(name);
      walk.lastKey = index === 0 ? Buffer.from(key) : key;
      yield { flags: page.readUInt32LE(at), key, value: page.subarray(valueAt, valueEnd) };
    }
  }

  #page(id: number, walk: Walk, depth: number): Buffer {
    const { pageBytes, pages } = this.#meta;
    if (id >= pages) throw invalid('a page number');
    const read = (bytes: number): Buffer => {
      const known = walk.buffers[depth];
      const buffer =
        known !== undefined && known.length >= bytes ? known : Buffer.allocUnsafe(bytes);
      walk.buffers[depth] = buffer;
      return this.#read(id * pageBytes, buffer.subarray(0, bytes));
    };
    const first = read(pageBytes);
    const span = 1 + first.readUInt32LE(12);
    // A tree that has more pages than the file refers to some of them twice.
    walk.pages += span;
    const fits = id + span <= pages && walk.pages <= pages && span * pageBytes <= NODE_BYTES_MAX;
    if (readNumber(first, 0) !== id || !fits) throw invalid(`page ${id}`);
    return span === 1 ? first : read(span * pageBytes);
  }

  #read(offset: number, into: Buffer): Buffer {
    if (offset + into.length > this.#file.size) throw truncated();
    return this.#file.read(offset, into);
  }
}

export function hasMetaPage(file: FileBytes): boolean {
  return [0, ...PAGE_SIZES].some((offset) => hasMagic(metaPageAt(file, offset)));
}

export function truncated(): DecodeError {
  return new DecodeError('it is truncated');
}

/** Like bbolt, it ignores a corrupt meta page, because a crash can tear the write of one. */
function newestMetaOf(file: FileBytes): Meta {
  const metaAt = (offset: number): Meta | undefined => {
    const page = metaPageAt(file, offset);
    return isIntact(page) ? readMeta(page) : undefined;
  };
  const first = metaAt(0);
  if (first !== undefined && !PAGE_SIZES.includes(first.pageBytes))
    throw new DecodeError(`its page size is ${first.pageBytes}`);
  // The second page begins at the page size, which is unknown without the first.
  const sizes = first === undefined ? PAGE_SIZES : [first.pageBytes];
  const second = sizes.map(metaAt).find((meta, at) => meta?.pageBytes === sizes[at]);
  const newest = (second?.transaction ?? -1) > (first?.transaction ?? -1) ? second : first;
  if (newest === undefined) throw new DecodeError('neither meta page matches its checksum');
  return newest;
}

/** Empty beyond the end of the file. */
function metaPageAt(file: FileBytes, offset: number): Buffer {
  if (offset + META_BYTES > file.size) return Buffer.alloc(0);
  return file.read(offset, Buffer.alloc(META_BYTES));
}

function invalid(part: string): DecodeError {
  return new DecodeError(`${part} is invalid`);
}
