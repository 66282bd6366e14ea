// Uploads the chunks of one shard or keyspace while the next ones are being read.

import type { KeyRange } from '../../kernel/bytes.ts';
import type { Advance, BackupContext } from '../context.ts';
import type { Chunk } from '../format/chunk.ts';
import type { ChunkContent } from '../format/chunker.ts';
import { Chunker } from '../format/chunker.ts';
import { withEnds } from '../format/manifest-body.ts';
import { runTasks } from '../tasks/task-group.ts';
import type { ChunkUploader } from './chunk-uploader.ts';
import type { RateLimiter } from './rate-limiter.ts';

const UPLOADS_MAX = 2;

/** What all readers of one backup share. */
export interface UploadContext extends BackupContext {
  readonly uploader: ChunkUploader;
  readonly limiter: RateLimiter;
  readonly chunkBytes: number;
  readonly onRead: (bytes: number) => void;
  readonly advance: Advance;
}

interface ChunkSource {
  readonly range: KeyRange;
  readonly read: (signal: AbortSignal) => AsyncIterable<ChunkContent> | Iterable<ChunkContent>;
}

export async function storeChunks(
  upload: UploadContext,
  { range, read }: ChunkSource,
): Promise<readonly Chunk[]> {
  const chunks: Omit<Chunk, 'end'>[] = [];
  await runTasks({ tasksMax: UPLOADS_MAX, signal: upload.signal }, async ({ start, signal }) => {
    let count = 0;
    for await (const content of read(signal)) {
      const index = count;
      count += 1;
      await start(async () => {
        const chunk = await upload.uploader.store({ ...upload, signal }, content);
        chunks[index] = chunk;
        upload.advance(chunk);
      });
    }
  });
  return withEnds(chunks, range);
}

export function chunkerFor({ chunkBytes, key }: UploadContext, range: KeyRange): Chunker {
  return new Chunker({ range, chunkBytes, seed: key?.boundarySeed ?? 0 });
}
