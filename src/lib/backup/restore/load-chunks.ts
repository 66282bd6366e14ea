// Loads the native keys of a backup into a cluster, and counts what has arrived. A restore keeps no
// state of its own: only this backup's entries can be in the cluster, so a range with the right
// number of keys is complete.

import { describeKey } from '../../api/kv/batches.ts';
import type { KeyRange } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { LOAD_BYTES_MAX, type RestoreService } from '../api/restore-service.ts';
import type { Advance, BackupContext } from '../context.ts';
import type { Chunk } from '../format/chunk.ts';
import { EntryCursor } from '../format/entry-cursor.ts';
import { entriesOf, type Manifest } from '../format/manifest.ts';
import { readChunk } from '../location/chunks.ts';
import { callWithRetries } from '../tasks/retried-call.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';

/** The number of concurrent loads. Each holds one chunk in memory and has one call in flight. */
const TASKS_MAX = 8;

export interface Load extends BackupContext {
  readonly restore: RestoreService;
  readonly manifest: Manifest;
}

export interface LoadCounts {
  readonly loadedChunks: number;
  /** Chunks that an earlier attempt had loaded. */
  readonly skippedChunks: number;
}

/** Returns the number of chunks that it loaded. */
export async function loadChunks(
  load: Load,
  { isResumed, advance }: { readonly isResumed: boolean; readonly advance: Advance },
): Promise<number> {
  let loadedChunks = 0;
  const tasks = { items: interleaved(load.manifest), tasksMax: TASKS_MAX, signal: load.signal };
  await forEachConcurrently(tasks, async (chunk, signal) => {
    const task = { ...load, signal };
    if (!isResumed || (await countKeys(task, chunk)) !== chunk.keys) {
      await loadChunk(task, chunk);
      loadedChunks += 1;
    }
    advance(chunk);
  });
  return loadedChunks;
}

/** Checks each shard's key count. The shards cover all keys, so this finds stray keys too. */
export function compareCounts(load: Load): Promise<void> {
  const tasks = { items: load.manifest.shards, tasksMax: TASKS_MAX, signal: load.signal };
  return forEachConcurrently(tasks, async (shard, signal) => {
    const expected = entriesOf(shard.chunks);
    const actual = await countKeys({ ...load, signal }, shard);
    if (actual === expected) return;
    const text = `The cluster has ${actual} keys in the range that starts at ${describeKey(shard.start)}, but the backup has ${expected}. The cluster stays closed to clients: run the restore again`;
    throw new MatrixError('INTERNAL', text);
  });
}

/** The first chunk of every shard, then the second, and so on, so that all leaders have work. */
function interleaved({ shards }: Manifest): Chunk[] {
  return shards
    .flatMap(({ chunks }) => chunks.map((chunk, position) => ({ chunk, position })))
    .sort((a, b) => a.position - b.position)
    .map(({ chunk }) => chunk);
}

async function loadChunk(load: Load, chunk: Chunk): Promise<void> {
  const { content } = await readChunk(load, chunk);
  for (const entries of requestsFor(content)) {
    await callWithRetries(load, {
      action: 'load keys',
      call: (options) => load.restore.load(load.manifest.summary.backupId, entries, options),
    });
  }
}

function* requestsFor(content: Uint8Array): Iterable<Uint8Array> {
  const cursor = new EntryCursor(content);
  let start = 0;
  while (cursor.next()) {
    if (cursor.end - start <= LOAD_BYTES_MAX || cursor.start === start) continue;
    yield content.subarray(start, cursor.start);
    start = cursor.start;
  }
  yield content.subarray(start);
}

async function countKeys(load: Load, { start, end }: KeyRange): Promise<number> {
  let total = 0;
  for (let next: Uint8Array | undefined = start; next !== undefined;) {
    const range: KeyRange = { start: next, end };
    const result = await callWithRetries(load, {
      action: 'count the restored keys',
      call: (options) => load.restore.count(load.manifest.summary.backupId, range, options),
    });
    total += result.count;
    next = result.next;
  }
  return total;
}
