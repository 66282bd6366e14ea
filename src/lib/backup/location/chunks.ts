// Finds, reads and verifies the chunks of a location.

import type { KeyspaceContent } from '../../api/keyspace/keyspace-service.ts';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { asResult, BackupError, corruptObject, missingObject } from '../backup-error.ts';
import { type Advance, type BackupContext, startProgress } from '../context.ts';
import {
  type Chunk,
  decodeChunk,
  type ExpectedChunk,
  STORED_CHUNK_BYTES_MAX,
} from '../format/chunk.ts';
import { decodeKeyspaceKeys, decodeKeyspaceLeases } from '../format/keyspace-entries.ts';
import { chunksOf, type Manifest } from '../format/manifest.ts';
import type { ManifestBody } from '../format/manifest-body.ts';
import { CHUNKS, chunkIdOf, chunkObject, corruptChunkIdOf } from '../format/object-names.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';
import { readManifest } from './manifests.ts';
import { readObject, type Storage } from './objects.ts';

const DOWNLOADS_MAX = 4;

/** The listed size of a chunk that is marked as corrupt. It matches no manifest. */
export const MARKED_CORRUPT = -1;

/** The size of each stored chunk, by id. */
export async function listChunks({ store, signal }: Storage): Promise<Map<string, number>> {
  const sizes = new Map<string, number>();
  for await (const { name, sizeBytes } of store.list(CHUNKS, signal)) {
    const id = chunkIdOf(name);
    if (id !== undefined && !sizes.has(id)) sizes.set(id, sizeBytes);
    const marked = corruptChunkIdOf(name);
    if (marked !== undefined) sizes.set(marked, MARKED_CORRUPT);
  }
  return sizes;
}

/** Whether each chunk of the backup is in the listing, with its size. */
export function isIntact(backup: ManifestBody, listed: ReadonlyMap<string, number>): boolean {
  return chunksOf(backup).every(({ id, storedBytes }) => listed.get(id) === storedBytes);
}

/** Undefined if the manifest is unreadable, or the listing lacks one of its chunks. */
export async function readIntactManifest(
  context: BackupContext,
  name: string,
  listed: ReadonlyMap<string, number>,
): Promise<Manifest | undefined> {
  const manifest = await readManifest(context, name).catch(asResult);
  return manifest instanceof BackupError || !isIntact(manifest, listed) ? undefined : manifest;
}

/** Only these chunks can make the other backup the better one. */
export function missingFrom(other: ManifestBody): (chunk: Chunk) => boolean {
  const shared = new Set(chunksOf(other).map(({ id }) => id));
  return ({ id }) => !shared.has(id);
}

/** Returns the verified entries. Throws BackupError. */
export async function readChunk(
  context: BackupContext,
  chunk: ExpectedChunk,
): Promise<{ readonly content: Uint8Array; readonly storedBytes: number }> {
  const object = chunkObject(chunk.id);
  const stored = await readObject(context, { object, bytesMax: STORED_CHUNK_BYTES_MAX });
  return { content: decodeChunk(stored, { chunk, key: context.key }), storedBytes: stored.length };
}

/** Throws BackupError. */
export async function readKeyspaceChunk(
  context: BackupContext,
  { chunk, part }: { readonly chunk: Chunk; readonly part: keyof KeyspaceContent },
): Promise<KeyspaceContent> {
  const { content } = await readChunk(context, chunk);
  try {
    return part === 'keys'
      ? { leases: [], keys: decodeKeyspaceKeys(content) }
      : { leases: decodeKeyspaceLeases(content), keys: [] };
  } catch (error) {
    throw error instanceof DecodeError
      ? corruptObject(chunkObject(chunk.id), error.message)
      : error;
  }
}

/** Finds missing and truncated chunks with one listing. Throws BackupError. */
export async function checkPresent(
  context: BackupContext,
  chunks: readonly Chunk[],
): Promise<void> {
  const sizes = await listChunks(context);
  const [first, ...others] = chunks.filter(({ id }) => !sizes.has(id));
  if (first !== undefined) {
    const error = missingObject(chunkObject(first.id));
    if (others.length === 0) throw error;
    throw new BackupError(`${error.text}, and so are ${others.length} more of its backup`, error);
  }
  for (const chunk of chunks) {
    // Another version of zstd may have written the same content in another size.
    if (sizes.get(chunk.id) !== chunk.storedBytes) await readChunk(context, chunk);
  }
}

/** Throws BackupError at the first chunk that fails. */
export function verifyChunks(
  context: BackupContext,
  chunks: readonly Chunk[],
  advance: Advance = startProgress(context, sizeOf(chunks)),
): Promise<void> {
  const tasks = { items: chunks, tasksMax: DOWNLOADS_MAX, signal: context.signal };
  return forEachConcurrently(tasks, async (chunk, signal) => {
    await readChunk({ ...context, signal }, chunk);
    advance(chunk);
  });
}

export function sizeOf(items: readonly { readonly sizeBytes: number }[]): number {
  return items.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}
