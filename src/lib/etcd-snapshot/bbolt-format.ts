// The file format of bbolt, in which etcd stores its data (go.etcd.io/bbolt, internal/common).
// Numbers are little-endian.
//
//   page    id u64, type u16, count u16, overflow u32 (the further pages that it spans), elements
//   branch  element: offset u32, key length u32, child page u64
//   leaf    element: flags u32, offset u32, key length u32, value length u32
//
// An offset leads from the element to its key, and the value follows the key. Pages 0 and 1 are
// meta pages. The newer one names the root of a B+tree whose values are the roots of the buckets.

import { DecodeError } from '../kernel/byte-codec.ts';

export interface Entry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface Meta {
  readonly pageBytes: number;
  readonly root: number;
  /** The high-water mark: all pages in use have lower ids. */
  readonly pages: number;
  readonly transaction: number;
}

export const PAGE_TYPE = { branch: 1, leaf: 2, meta: 4 } as const;
export const PAGE_HEADER_BYTES = 16;
export const ELEMENT_BYTES = 16;
/** The flag of a leaf element whose value is a bucket: its root page, and a sequence number. */
export const BUCKET_FLAG = 1;
export const BUCKET_BYTES = 16;

const MAGIC = 0xed0c_daed;
const VERSION = 2;
/** The offsets in a meta page. */
const AT = { magic: 16, version: 20, pageBytes: 24, root: 32, freelist: 48, pages: 56 } as const;
const [TRANSACTION_AT, CHECKSUM_AT] = [64, 72];
export const META_BYTES = 80;

/** Writes no freelist, like etcd by default, so bbolt treats every unreachable page as free. */
export function writeMeta(page: Buffer, meta: Meta): void {
  page.writeUInt32LE(MAGIC, AT.magic);
  page.writeUInt32LE(VERSION, AT.version);
  page.writeUInt32LE(meta.pageBytes, AT.pageBytes);
  writeNumber(page, meta.root, AT.root);
  page.writeBigInt64LE(-1n, AT.freelist);
  writeNumber(page, meta.pages, AT.pages);
  writeNumber(page, meta.transaction, TRANSACTION_AT);
  page.writeBigUInt64LE(checksumOf(page), CHECKSUM_AT);
}

export function hasMagic(page: Buffer): boolean {
  return page.length >= META_BYTES && page.readUInt32LE(AT.magic) === MAGIC;
}

export function isIntact(page: Buffer): boolean {
  return hasMagic(page) && page.readBigUInt64LE(CHECKSUM_AT) === checksumOf(page);
}

/** Throws DecodeError. */
export function readMeta(page: Buffer): Meta {
  if (!isIntact(page)) throw new DecodeError('a meta page does not match its checksum');
  const version = page.readUInt32LE(AT.version);
  if (version !== VERSION) throw new DecodeError(`it has the unknown bbolt version ${version}`);
  return {
    pageBytes: page.readUInt32LE(AT.pageBytes),
    root: readNumber(page, AT.root),
    pages: readNumber(page, AT.pages),
    transaction: readNumber(page, TRANSACTION_AT),
  };
}

/** The offset of an element in its page. `elementAt(count)` is where the keys and values begin. */
export function elementAt(index: number): number {
  return PAGE_HEADER_BYTES + index * ELEMENT_BYTES;
}

export function writeNumber(bytes: Buffer, value: number, at: number): void {
  bytes.writeBigUInt64LE(BigInt(value), at);
}

/** Rounds a number above 2^53, which no valid file contains. */
export function readNumber(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at));
}

/** FNV-1a with 64 bits. */
function checksumOf(page: Buffer): bigint {
  let hash = 0xcbf2_9ce4_8422_2325n;
  for (const byte of page.subarray(PAGE_HEADER_BYTES, CHECKSUM_AT))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100_0000_01b3n);
  return hash;
}
