// The stored form of a chunk: its entries, compressed, and then either encrypted or checksummed.

import { createHash } from 'node:crypto';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { concatBytes, endsAfter, equalBytes, type KeyRange, utf8 } from '../../kernel/bytes.ts';
import type { Random } from '../../kernel/random.ts';
import { corruptObject } from '../backup-error.ts';
import type { BackupKey } from './backup-key.ts';
import { EntryCursor } from './entry-cursor.ts';
import { chunkObject } from './object-names.ts';
import { checkedFrame, checksumFrame, compress, decompress } from './zstd.ts';

/** Twice the largest value that a node accepts. */
export const CHUNK_BYTES_MAX = 16 * 2 ** 20;
/** Incompressible content grows by less than 1 %. */
export const STORED_CHUNK_BYTES_MAX = 17 * 2 ** 20;

/** The range starts at the chunk's first key, and ends at the next chunk or with the shard. */
export interface Chunk extends KeyRange {
  readonly id: string;
  readonly keys: number;
  /** Whether an entry has a TTL. */
  readonly hasTtls: boolean;
  /** The size of the encoded entries. */
  readonly sizeBytes: number;
  /** The size of the object when the backup was made. A later repair may change it. */
  readonly storedBytes: number;
}

/** What a reader checks a stored chunk against. */
export type ExpectedChunk = Omit<Chunk, 'storedBytes'>;

export function chunkIdFor(content: Uint8Array, key: BackupKey | undefined): string {
  return key?.chunkId(content) ?? createHash('sha256').update(content).digest('hex');
}

/** Compresses the content, and binds it to `id` if it is encrypted. Segments use it too. */
export function encodeChunk(
  content: Uint8Array,
  options: { readonly id: string; readonly key: BackupKey | undefined; readonly random: Random },
): Uint8Array {
  const { id, key, random } = options;
  const frame = compress(content);
  if (key === undefined) return concatBytes(frame, checksumFrame(frame));
  return key.chunks.encrypt(frame, { associatedData: utf8(id), random });
}

/** Returns the compressed content. Throws DecodeError. */
export function unsealFrame(
  stored: Uint8Array,
  { id, key }: { readonly id: string; readonly key: BackupKey | undefined },
): Uint8Array {
  const frame =
    key === undefined
      ? checkedFrame(stored)
      : key.chunks.decrypt(stored, { associatedData: utf8(id) });
  if (frame !== undefined) return frame;
  throw new DecodeError(`its ${key === undefined ? 'checksum' : 'authentication tag'} is wrong`);
}

/** Returns the encoded entries, if they are exactly those that `chunk` describes. */
export function decodeChunk(
  stored: Uint8Array,
  { chunk, key }: { readonly chunk: ExpectedChunk; readonly key: BackupKey | undefined },
): Uint8Array {
  try {
    const content = decompress(unsealFrame(stored, { id: chunk.id, key }), chunk.sizeBytes);
    if (chunkIdFor(content, key) !== chunk.id) {
      throw new DecodeError('its content does not match its name');
    }
    checkEntries(content, chunk);
    return content;
  } catch (error) {
    if (error instanceof DecodeError) throw corruptObject(chunkObject(chunk.id), error.message);
    throw error;
  }
}

function checkEntries(content: Uint8Array, chunk: ExpectedChunk): void {
  const cursor = new EntryCursor(content);
  const isAtStart = cursor.next() && equalBytes(cursor.key(), chunk.start);
  let keys = 1;
  let { hasTtl } = cursor;
  while (cursor.next()) {
    keys += 1;
    hasTtl ||= cursor.hasTtl;
  }
  if (!isAtStart || !endsAfter(chunk.end, cursor.key())) {
    throw new DecodeError('its keys are not in the range that the manifest gives');
  }
  if (keys !== chunk.keys || content.length !== chunk.sizeBytes) {
    throw new DecodeError(
      `it has ${keys} keys in ${content.length} bytes, but the manifest says ${chunk.keys} in ${chunk.sizeBytes}`,
    );
  }
  if (hasTtl !== chunk.hasTtls) {
    throw new DecodeError('the manifest is wrong about whether its keys have TTLs');
  }
}
