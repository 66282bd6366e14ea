// Copies the shards of one snapshot into chunks. Memory is bounded by the chunks in flight: each
// of SHARDS_MAX readers fills one, and uploads a few others.

import { DecodeError } from '../../kernel/byte-codec.ts';
import { equalBytes } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { ClusterSnapshotShard } from '../api/snapshot-service.ts';
import type { ChunkContent } from '../format/chunker.ts';
import type { BackupShard } from '../format/manifest-body.ts';
import { forEachConcurrently } from '../tasks/task-group.ts';
import { ShardReader } from './shard-reader.ts';
import type { ClusterSnapshotContext, ClusterSnapshotLease } from './snapshot-lease.ts';
import { chunkerFor, storeChunks, type UploadContext } from './store-chunks.ts';

const SHARDS_MAX = 4;

export interface Copy extends ClusterSnapshotContext, UploadContext {
  readonly lease: ClusterSnapshotLease;
  /** The shards of the cluster's newest backup. */
  readonly previous: readonly BackupShard[];
}

export interface CopiedShards {
  readonly shards: readonly BackupShard[];
  readonly skippedShards: number;
}

export async function copySnapshot(copy: Copy): Promise<CopiedShards> {
  const { lease, uploader, advance } = copy;
  const { snapshot } = lease;
  const previousByTag = new Map(
    copy.previous.flatMap((shard) => shard.tags.map((tag) => [tag, shard] as const)),
  );
  const shards: BackupShard[] = [];
  let skippedShards = 0;
  const tasks = { items: snapshot.shards.entries(), tasksMax: SHARDS_MAX, signal: copy.signal };
  await forEachConcurrently(tasks, async ([index, shard], signal) => {
    let chunks = unchangedShard(shard, previousByTag)?.chunks;
    if (chunks?.every((chunk) => uploader.isTrusted(chunk)) === true) {
      skippedShards += 1;
      for (const chunk of chunks) advance(chunk);
    } else {
      chunks = await storeChunks(
        { ...copy, signal },
        { range: shard, read: (inner) => readChunks({ ...copy, signal: inner }, shard) },
      );
    }
    lease.markDone(shard.shardId);
    const { start, end, lastVersion, tags } = shard;
    shards[index] = { start, end, lastVersion, tags, chunks };
  });
  return { shards, skippedShards };
}

function unchangedShard(
  shard: ClusterSnapshotShard,
  previousByTag: ReadonlyMap<string, BackupShard>,
): BackupShard | undefined {
  const previous = shard.tags.map((tag) => previousByTag.get(tag)).find(Boolean);
  // Remaining TTLs shrink even while a shard is not written.
  if (previous === undefined || previous.chunks.some(({ hasTtls }) => hasTtls)) return undefined;
  const isSameRange =
    equalBytes(previous.start, shard.start) && equalBytes(previous.end, shard.end);
  return isSameRange ? previous : undefined;
}

async function* readChunks(copy: Copy, shard: ClusterSnapshotShard): AsyncIterable<ChunkContent> {
  const { lease, limiter, signal } = copy;
  const reader = new ShardReader(copy, { snapshotId: lease.snapshot.id, shard });
  const chunker = chunkerFor(copy, shard);
  try {
    for (let hasMore = true; hasMore;) {
      const page = await reader.read(chunker.nextKey);
      hasMore = page.hasMore;
      if (hasMore && page.entries.length === 0) throw new DecodeError('it is empty');
      copy.onRead(page.entries.length);
      yield* chunker.add(page.entries);
      await limiter.pay(page.entries.length, signal);
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const text = `The cluster sent an invalid page of shard ${shard.shardId}: ${error.message}`;
    throw new MatrixError('INTERNAL', text, { cause: error });
  }
  yield* chunker.flush();
}
