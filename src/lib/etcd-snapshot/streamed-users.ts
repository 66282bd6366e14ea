// Reads the users and roles of a snapshot as it arrives, without a file. Only its last page may say
// where they are, so this keeps every page of a tree, except those with the revisions of keys.

import { createHash } from 'node:crypto';
import { DecodeError } from '../kernel/byte-codec.ts';
import { equalBytes } from '../kernel/bytes.ts';
import { readAuthBuckets } from './auth-buckets.ts';
import { elementAt, PAGE_HEADER_BYTES, PAGE_TYPE, readMeta, readNumber } from './bbolt-format.ts';
import { BboltReader, truncated } from './bbolt-reader.ts';
import { BLOCK_BYTES, HASH_BYTES, isRevisionKey } from './etcd-schema.ts';

/** The first key of a page begins after at most 65,535 elements. */
const LOOKAHEAD_BYTES = elementAt(2 ** 16) + BLOCK_BYTES;
const WINDOW_BYTES = 4 * 1024 * 1024;
/** Leases take most of it, with about 50 bytes each. */
const KEPT_BYTES_MAX = 256 * 1024 * 1024;

/** All methods throw DecodeError. */
export class StreamedUsers {
  readonly #hash = createHash('sha256');
  /** The kept blocks, by their offsets in the file. */
  readonly #blocks = new Map<number, Buffer>();
  readonly #window = Buffer.allocUnsafe(WINDOW_BYTES);
  #windowAt = 0;
  #filled = 0;
  #pageBytes = 0;
  #keptUntil = 0;

  add(bytes: Uint8Array): void {
    for (let done = 0; done < bytes.length;) {
      const part = bytes.subarray(done, done + WINDOW_BYTES - this.#filled);
      this.#window.set(part, this.#filled);
      this.#filled += part.length;
      done += part.length;
      if (this.#filled === WINDOW_BYTES) this.#consume(WINDOW_BYTES - LOOKAHEAD_BYTES);
    }
  }

  /** Returns the users and roles in the encoding of `KeyspaceService.users`. */
  finish(): Uint8Array {
    this.#consume(this.#filled);
    if (this.#filled !== HASH_BYTES) throw truncated();
    if (!equalBytes(this.#hash.digest(), this.#window.subarray(0, HASH_BYTES)))
      throw new DecodeError('it does not match the hash at its end');
    const read = (offset: number, into: Buffer): Buffer => {
      for (let done = 0; done < into.length; done += BLOCK_BYTES) {
        const block = this.#blocks.get(offset + done);
        if (block === undefined) throw new DecodeError('a page of its users is invalid');
        block.copy(into, done);
      }
      return into;
    };
    return readAuthBuckets(new BboltReader({ size: this.#windowAt, read }));
  }

  /** Removes the whole blocks before `end` from the window. */
  #consume(end: number): void {
    let at = 0;
    for (; at + BLOCK_BYTES <= end; at += BLOCK_BYTES)
      this.#visit(this.#window.subarray(at, this.#filled), this.#windowAt + at);
    this.#hash.update(this.#window.subarray(0, at));
    this.#window.copyWithin(0, at, this.#filled);
    this.#windowAt += at;
    this.#filled -= at;
  }

  /** Checks every block, because the stale header of a free page may span pages that are in use. */
  #visit(bytes: Buffer, offset: number): void {
    if (offset === 0) {
      this.#pageBytes = readMeta(bytes).pageBytes;
      this.#keptUntil = 2 * this.#pageBytes;
    } else if (readNumber(bytes, 0) * this.#pageBytes === offset && mayLeadToUsers(bytes)) {
      const end = offset + (1 + bytes.readUInt32LE(12)) * this.#pageBytes;
      this.#keptUntil = Math.max(this.#keptUntil, end);
    }
    if (offset >= this.#keptUntil) return;
    if (this.#blocks.size * BLOCK_BYTES >= KEPT_BYTES_MAX)
      throw new DecodeError('its users, roles and leases exceed 256 MiB');
    this.#blocks.set(offset, Buffer.from(bytes.subarray(0, BLOCK_BYTES)));
  }
}

function mayLeadToUsers(page: Buffer): boolean {
  const [type, count] = [page.readUInt16LE(8), page.readUInt16LE(10)];
  if (type !== PAGE_TYPE.leaf && type !== PAGE_TYPE.branch) return false;
  const keyAt = elementAt(count);
  const keyBytes = page.readUInt32LE(PAGE_HEADER_BYTES + (type === PAGE_TYPE.leaf ? 8 : 4));
  return count === 0 || !isRevisionKey(page.subarray(keyAt, keyAt + keyBytes));
}
