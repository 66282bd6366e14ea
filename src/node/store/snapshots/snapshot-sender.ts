// Streams the state of a shard to a replica that the log no longer reaches (ADR 0007). The state is
// an engine snapshot taken in the turn in which the flushed index was read, so the two belong
// together. The stream is the transport's, whose `SnapshotUpload` knows nothing of shards.

import type { KeyRange } from '../../../kernel/bytes.ts';
import type { ReplicaId, ShardId } from '../../../kernel/ids.ts';
import { type ReplicaDescriptor, replicaById } from '../../shard/model/shard-meta.ts';
import { stateRangesOf } from '../../shard/model/state-ranges.ts';
import type { Replica } from '../../shard/replica.ts';
import { CHUNK_BYTES_MAX, encodeHeader, encodePart } from '../../shard/snapshot-codec.ts';
import { CorruptRecordError, openRecord } from '../../storage/checksum.ts';
import type { EngineEntry, EngineSnapshot } from '../../storage/engine.ts';
import { readPages } from '../../storage/read-pages.ts';
import type { Lifecycle } from '../replicas/lifecycle.ts';
import type { StoreContext } from '../store-context.ts';

/** Hands a stream to the transport; resolves when the receiver has all of it safely on disk. */
export type SnapshotStream = (
  to: { readonly shardId: ShardId; readonly replica: ReplicaDescriptor },
  snapshot: {
    readonly header: Uint8Array;
    readonly chunks: AsyncIterable<Uint8Array>;
    readonly signal: AbortSignal;
  },
) => Promise<void>;

export interface SnapshotSenderOptions
  extends Pick<StoreContext, 'engine' | 'clock' | 'observer' | 'enqueue' | 'recordCorrupted'> {
  readonly stream: SnapshotStream;
  readonly lifecycle: Pick<Lifecycle, 'splitAt' | 'snapshotDelivered'>;
}

/** Outgoing snapshots of one store at a time (lesson 20). */
const SENDING_MAX = 2;
/** Replicas that will make the new shard themselves, by applying the same split, get this long. */
const SPLIT_GRACE_MS = 10_000;
/** Before a declined snapshot is asked for again. */
const RETRY_MS = 300;
/** The same for one that only lacks a token: asking is cheap, and a free token is an idle line. */
const TOKEN_RETRY_MS = 50;
/**
 * Each page is a visit to the thread pool and back, and holds several chunks. They are made without
 * a pause between them, which takes a few milliseconds.
 */
const PAGE_BYTES = 2 * 1024 * 1024;
const PAGE_ENTRIES = 4000;
/** So that the receiver writes one without a stall. */
const CHUNK_ENTRIES_MAX = 1000;

export class SnapshotSender {
  readonly #options: SnapshotSenderOptions;
  /** By shard and receiver: a leader that comes back must not send what is on its way already. */
  readonly #sending = new Map<string, AbortController>();

  constructor(options: SnapshotSenderOptions) {
    this.#options = options;
  }

  get sending(): number {
    return this.#sending.size;
  }

  /** Called between turns, when the engine has the state as of `flushed`. */
  send(replica: Replica, to: ReplicaId): void {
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
        const reason = error instanceof Error ? error.message : String(error);
        this.#options.observer.log.warn(
          { shard: replica.shardId, to, reason },
          'Snapshot was not delivered',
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
    const { engine, observer, stream } = this.#options;
    const { meta, flushed, shardId } = replica;
    const ranges = stateRangesOf(meta);
    const snapshot = engine.snapshot(ranges);
    const header = encodeHeader({
      meta,
      last: flushed,
      from: replica.replicaId,
      to: receiver.replicaId,
      term: replica.term,
      sizeBytes: replica.sizeBytes,
    });
    observer.log.info(
      { shard: shardId, to: receiver.replicaId, index: flushed.index },
      'Snapshot is being sent',
    );
    try {
      const chunks = this.#readChunks(shardId, snapshot, ranges);
      await stream({ shardId, replica: receiver }, { header, chunks, signal });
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
    let count = 0;
    for (const range of ranges) {
      const options = { ...range, limit: PAGE_ENTRIES, bytesMax: PAGE_BYTES, snapshot };
      for await (const page of readPages(this.#options.engine, options)) {
        for (const entries of chunksOf(page)) {
          this.#verifyChecksums(shardId, entries);
          count += entries.length;
          yield encodePart({ type: 'entries', entries });
        }
      }
    }
    yield encodePart({ type: 'end', entries: count });
  }

  /** What is damaged here must not become sound elsewhere. */
  #verifyChecksums(shardId: ShardId, entries: readonly EngineEntry[]): void {
    try {
      for (const { key, value } of entries) openRecord(key, value);
    } catch (error) {
      if (error instanceof CorruptRecordError) this.#options.recordCorrupted(shardId, error);
      throw error;
    }
  }
}

/** The entries in their order, cut behind the one with which a chunk is full. */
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
