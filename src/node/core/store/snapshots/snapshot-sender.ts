// Streams a shard's state to a replica that needs compacted entries (ADR 0007). The engine snapshot
// and the flushed index are taken at the same point between turns, so they match. The transport's
// `SnapshotUpload` carries the stream and knows nothing about shards.

import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import { messageOf } from '../../../../lib/kernel/error-text.ts';
import type { ReplicaId, ShardId } from '../../../../lib/kernel/ids.ts';
import { type ReplicaDescriptor, replicaById } from '../../shard/model/shard-meta.ts';
import type { Replica } from '../../shard/replica.ts';
import { CHUNK_BYTES_MAX, encodeHeader, encodePart } from '../../shard/snapshot-codec.ts';
import { CorruptRecordError, openRecord } from '../../storage/checksum.ts';
import type { EngineEntry, EngineSnapshot } from '../../storage/engine.ts';
import { readPages } from '../../storage/read-pages.ts';
import type { Lifecycle } from '../replicas/lifecycle.ts';
import type { StoreContext } from '../store-context.ts';

/** Passes a stream to the transport. Resolves once all of it is durable on the receiver. */
export type SnapshotStream = (
  to: { readonly shardId: ShardId; readonly replica: ReplicaDescriptor },
  snapshot: {
    readonly header: Uint8Array;
    readonly chunks: AsyncIterable<Uint8Array>;
    readonly signal: AbortSignal;
  },
) => Promise<void>;

export interface SnapshotSenderOptions
  extends Pick<
    StoreContext,
    'engine' | 'kindOf' | 'clock' | 'observer' | 'enqueue' | 'recordCorrupted'
  > {
  readonly stream: SnapshotStream;
  readonly lifecycle: Pick<Lifecycle, 'splitAt' | 'snapshotDelivered'>;
}

/** Maximum number of concurrent outgoing snapshots per store (lesson 20). */
const SENDING_MAX = 2;
/** How long other replicas get to create a new shard by applying the split themselves. */
const SPLIT_GRACE_MS = 10_000;
/** The delay before a declined snapshot is requested again. */
const RETRY_MS = 300;
/** A shorter delay if all send slots were taken: the retry is cheap, and keeps the link busy. */
const TOKEN_RETRY_MS = 50;
/**
 * Each page costs one round trip to the thread pool and holds several chunks. They are encoded
 * without yielding, which takes a few milliseconds.
 */
const PAGE_BYTES = 2 * 1024 * 1024;
const PAGE_ENTRIES = 4000;
/** Small enough that the receiver writes a chunk without stalling. */
const CHUNK_ENTRIES_MAX = 1000;

export class SnapshotSender {
  readonly #options: SnapshotSenderOptions;
  /** Keyed by shard and receiver, so that a re-elected leader does not send a duplicate. */
  readonly #sending = new Map<string, AbortController>();

  constructor(options: SnapshotSenderOptions) {
    this.#options = options;
  }

  get sending(): number {
    return this.#sending.size;
  }

  /** Must be called between turns, when the engine holds the state as of `flushed`. */
  send(replica: Replica, to: ReplicaId): void {
    // The turn that wanted the snapshot may have removed the replica. A removal flushes nothing, so
    // its metadata is then newer than `flushed`.
    if (replica.isRemoved) return;
    const receiver = replicaById(replica.meta, to);
    const key = `${replica.shardId}/${to}`;
    if (receiver === undefined || this.#sending.has(key) || this.#isTooEarly(replica.shardId, to)) {
      this.#decline(replica, to, RETRY_MS);
      return;
    }
    if (this.#sending.size >= SENDING_MAX) {
      this.#decline(replica, to, TOKEN_RETRY_MS);
      return;
    }
    const abort = new AbortController();
    this.#sending.set(key, abort);
    replica.snapshotStarted(to);
    const ended = (isDelivered: boolean): void => {
      this.#sending.delete(key);
      replica.snapshotEnded(to, isDelivered);
      this.#options.enqueue(replica);
    };
    this.#stream(replica, receiver, abort.signal).then(
      () => {
        this.#options.lifecycle.snapshotDelivered(receiver.storeId);
        ended(true);
      },
      (error: unknown) => {
        this.#options.observer.log.warn(
          { shard: replica.shardId, to, reason: messageOf(error) },
          'Failed to send a snapshot',
        );
        this.#options.clock.after(RETRY_MS, () => ended(false));
      },
    );
  }

  stop(): void {
    for (const abort of this.#sending.values()) abort.abort();
  }

  #isTooEarly(shardId: ShardId, to: ReplicaId): boolean {
    const splitAt = this.#options.lifecycle.splitAt(shardId, to);
    return splitAt !== undefined && this.#options.clock.now() - splitAt < SPLIT_GRACE_MS;
  }

  #decline(replica: Replica, to: ReplicaId, retryMs: number): void {
    this.#options.clock.after(retryMs, () => {
      replica.snapshotDeclined(to);
      this.#options.enqueue(replica);
    });
  }

  async #stream(replica: Replica, receiver: ReplicaDescriptor, signal: AbortSignal): Promise<void> {
    const { engine, clock, observer, stream, kindOf } = this.#options;
    const { meta, flushed, shardId } = replica;
    const ranges = kindOf(meta).stateRanges(meta);
    const snapshot = engine.snapshot(ranges);
    const header = encodeHeader({
      meta,
      last: flushed,
      from: replica.replicaId,
      to: receiver.replicaId,
      term: replica.term,
      sizeBytes: replica.sizeBytes,
      memoryBytes: replica.machine.memoryBytes,
    });
    observer.log.info(
      { shard: shardId, to: receiver.replicaId, index: flushed.index },
      'Sending a snapshot',
    );
    const startedAt = clock.now();
    try {
      const chunks = this.#readChunks(shardId, snapshot, ranges);
      await stream({ shardId, replica: receiver }, { header, chunks, signal });
      const seconds = (clock.now() - startedAt) / 1000;
      observer.metrics.observe('matrixkv_shard_snapshot_send_seconds', seconds);
      observer.metrics.count('matrixkv_shard_snapshots_total', 1, {
        direction: 'sent',
        result: 'ok',
      });
    } catch (error) {
      observer.metrics.count('matrixkv_shard_snapshots_total', 1, {
        direction: 'sent',
        result: 'failed',
      });
      throw error;
    } finally {
      await snapshot.close();
    }
  }

  async *#readChunks(
    shardId: ShardId,
    snapshot: EngineSnapshot,
    ranges: readonly KeyRange[],
  ): AsyncGenerator<Uint8Array> {
    const { metrics } = this.#options.observer;
    let count = 0;
    for (const range of ranges) {
      const options = { ...range, limit: PAGE_ENTRIES, bytesMax: PAGE_BYTES, snapshot };
      for await (const page of readPages(this.#options.engine, options)) {
        for (const entries of chunksOf(page)) {
          this.#verifyChecksums(shardId, entries);
          count += entries.length;
          const chunk = encodePart({ type: 'entries', entries });
          metrics.count('matrixkv_shard_snapshot_sent_bytes_total', chunk.length);
          yield chunk;
        }
      }
    }
    yield encodePart({ type: 'end', entries: count });
  }

  /** Local corruption must not spread to the receiver under a valid chunk checksum. */
  #verifyChecksums(shardId: ShardId, entries: readonly EngineEntry[]): void {
    try {
      for (const { key, value } of entries) openRecord(key, value);
    } catch (error) {
      if (error instanceof CorruptRecordError) this.#options.recordCorrupted(shardId, error);
      throw error;
    }
  }
}

/** Splits a page into chunks, in order. Each chunk ends with the entry that fills it. */
function* chunksOf(page: readonly EngineEntry[]): Generator<readonly EngineEntry[]> {
  let start = 0;
  let bytes = 0;
  for (const [at, { key, value }] of page.entries()) {
    bytes += key.length + value.length;
    const end = at + 1;
    const isFull = bytes >= CHUNK_BYTES_MAX || end - start >= CHUNK_ENTRIES_MAX;
    if (!isFull && end < page.length) continue;
    yield page.slice(start, end);
    start = end;
    bytes = 0;
  }
}
