// Puts chunks into the storage, unless they are there already. A stored chunk is reused unread only
// if an earlier backup verified it, its size is unchanged, and no prune has marked it as corrupt.
// Any other one is downloaded and checked, and replaced if it is corrupt.

import { EMPTY } from '../../kernel/bytes.ts';
import { asResult, BackupError } from '../backup-error.ts';
import { type BackupContext, notify } from '../context.ts';
import { type Chunk, chunkIdFor, type ExpectedChunk, encodeChunk } from '../format/chunk.ts';
import type { ChunkContent } from '../format/chunker.ts';
import { chunkObject, corruptionObject } from '../format/object-names.ts';
import { MARKED_CORRUPT, readChunk } from '../location/chunks.ts';
import { writeObject } from '../location/objects.ts';

export interface UploadCounts {
  uploadedBytes: number;
  uploadedChunks: number;
  /** Uploads that replaced a corrupt chunk. */
  repairedChunks: number;
}

export class ChunkUploader {
  readonly counts: UploadCounts = { uploadedBytes: 0, uploadedChunks: 0, repairedChunks: 0 };
  /** The size of each stored chunk, by id. */
  readonly #stored: Map<string, number>;
  readonly #trusted = new Set<string>();

  constructor(stored: Map<string, number>) {
    this.#stored = stored;
  }

  /** Trusts the chunks of an earlier backup, if they are still stored with the same size. */
  trust(chunks: readonly Chunk[]): void {
    for (const { id, storedBytes } of chunks) {
      if (this.#stored.get(id) === storedBytes) this.#trusted.add(id);
    }
  }

  isTrusted({ id, storedBytes }: Chunk): boolean {
    return this.#trusted.has(id) && this.#stored.get(id) === storedBytes;
  }

  async store(context: BackupContext, chunk: ChunkContent): Promise<Omit<Chunk, 'end'>> {
    const { content, firstKey, keys, hasTtls } = chunk;
    const id = chunkIdFor(content, context.key);
    const described = { id, start: firstKey, keys, hasTtls, sizeBytes: content.length };
    const expected = { ...described, end: EMPTY };
    const storedBytes =
      (await this.#reusableSize(context, expected)) ??
      (await this.#upload(context, { chunk: expected, content }));
    if (this.#stored.get(id) === MARKED_CORRUPT) {
      await context.store.delete(corruptionObject(id), context.signal);
    }
    this.#stored.set(id, storedBytes);
    this.#trusted.add(id);
    return { ...described, storedBytes };
  }

  async #reusableSize(context: BackupContext, chunk: ExpectedChunk): Promise<number | undefined> {
    const size = this.#stored.get(chunk.id);
    if (size === undefined || this.#trusted.has(chunk.id)) return size;
    const result = await readChunk(context, chunk).catch(asResult);
    if (!(result instanceof BackupError)) return result.storedBytes;
    notify(context, `${result.text}. Replacing it`);
    this.counts.repairedChunks += 1;
    return undefined;
  }

  async #upload(
    context: BackupContext,
    { chunk, content }: { readonly chunk: ExpectedChunk; readonly content: Uint8Array },
  ): Promise<number> {
    const { store, key, random, signal } = context;
    const object = chunkObject(chunk.id);
    const bytes = encodeChunk(content, { id: chunk.id, key, random });
    const failure = await writeObject(context, { object, bytes }).catch(asResult);
    this.counts.uploadedBytes += bytes.length;
    this.counts.uploadedChunks += 1;
    if (failure === undefined) return bytes.length;
    // A concurrent backup may have stored the same content with another nonce.
    const other = await readChunk(context, chunk).catch(asResult);
    if (!(other instanceof BackupError)) return other.storedBytes;
    // Deletes the bad object, which the next backup would trust if an earlier one lists this size.
    await store.delete(object, signal);
    throw failure;
  }
}
