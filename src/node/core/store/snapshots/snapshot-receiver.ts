// Receives snapshots: checks the concurrency limit and the range, writes the data durably, and
// offers the snapshot to Raft, which decides whether to install it. The transport's
// `SnapshotDownload` reads the stream, and snapshot-install.ts does the installation.
//
// A new replica has no state to preserve, so its data is written in place, which saves an extra
// write, read and delete (ADR 0007). For any other replica the data is staged.

import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { type KeyRange, rangeContains } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { PROPHET_SHARD, type ShardId } from '../../../../lib/kernel/ids.ts';
import { Semaphore } from '../../../../lib/kernel/semaphore.ts';
import { confStateOf, replicaOn, supersedes } from '../../shard/model/shard-meta.ts';
import { minReplicaId } from '../../shard/shard-records.ts';
import { decodeHeader, decodePart, type SnapshotHeader } from '../../shard/snapshot-codec.ts';
import { openRecord } from '../../storage/checksum.ts';
import type { EngineEntry, WriteOperation } from '../../storage/engine.ts';
import { stagingKey, stagingRange } from '../../storage/keys.ts';
import { requireAboveFence } from '../replicas/forgotten-replicas.ts';
import type { Lifecycle } from '../replicas/lifecycle.ts';
import { type StateSweepOptions, sweepRanges } from '../replicas/range-sweep.ts';
import { clearStaging, putFilling, putStaging } from '../replicas/staging.ts';
import type { MemoryAdmission } from '../space/memory-admission.ts';
import type { SnapshotAdmission } from '../space/snapshot-admission.ts';
import type { StoreContext } from '../store-context.ts';

export interface SnapshotReceiverOptions
  extends StateSweepOptions,
    Pick<StoreContext, 'clock' | 'host' | 'storeId' | 'enqueue' | 'nextTurn' | 'maybeStale'> {
  readonly admission: Pick<SnapshotAdmission, 'admits' | 'admitsChunk'>;
  readonly memory: Pick<MemoryAdmission, 'admitsSnapshot'>;
  readonly lifecycle: Pick<Lifecycle, 'forSnapshot' | 'installed'>;
}

interface ReceivedPart {
  readonly chunk: Uint8Array;
  readonly entries: readonly EngineEntry[];
}

/** Maximum number of concurrent incoming snapshots per store (lesson 20). */
const RECEIVING_MAX = 2;
/** Snapshots that may queue for a slot. A rejection would leave the store idle until the retry. */
const WAITING_MAX = 2;
/** The wait for a slot is short, because the sender holds a slot that another store could use. */
const WAIT_MS = 1000;
const NO_TOKEN = 'two other snapshots are being received';
/** Maximum number of in-flight chunk writes per snapshot. */
const WRITES_MAX = 8;

export class SnapshotReceiver {
  readonly #options: SnapshotReceiverOptions;
  /** Shards with an incoming snapshot. Each owns its staging area until cleanup has finished. */
  readonly #incoming = new Set<ShardId>();
  readonly #tokens: Semaphore;
  #isStopped = false;

  constructor(options: SnapshotReceiverOptions) {
    this.#options = options;
    this.#tokens = new Semaphore({ clock: options.clock, callsMax: RECEIVING_MAX });
  }

  get receiving(): number {
    return this.#incoming.size;
  }

  /**
   * Resolves once the snapshot is installed or found unnecessary. Rejects if it is not admitted.
   */
  async receive(headerBytes: Uint8Array, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const header = decodeHeader(headerBytes);
    // Check before queueing, so that a doomed snapshot takes no slot. `#receive` checks again.
    this.#admit(header);
    const waiting = this.#acquireToken(header);
    if (waiting !== undefined) await waiting;
    try {
      await this.#receive(header, chunks);
    } finally {
      this.#tokens.release();
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Waits for a receive slot. Returns undefined if one is free now. */
  #acquireToken(header: SnapshotHeader): Promise<void> | undefined {
    if (this.#tokens.waiting >= WAITING_MAX) throw rejection(header, NO_TOKEN);
    return this.#tokens.acquire(this.#options.clock.now() + WAIT_MS)?.catch(() => {
      throw rejection(header, NO_TOKEN);
    });
  }

  async #receive(header: SnapshotHeader, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { host } = this.#options;
    const shardId = header.meta.id;
    this.#admit(header);
    this.#incoming.add(shardId);
    host.claim(shardId, 'snapshot', header.meta);
    const isNew = shardId !== PROPHET_SHARD && host.get(shardId)?.isInitialised !== true;
    if (isNew) host.filling(shardId, header.meta);
    try {
      await (isNew ? this.#fill(header, chunks) : this.#stage(header, chunks));
      await this.#offer(header);
    } catch (error) {
      await this.#clear(shardId);
      throw error;
    } finally {
      host.release(shardId, 'snapshot');
      host.filled(shardId);
      this.#incoming.delete(shardId);
    }
  }

  #admit(header: SnapshotHeader): void {
    const { host } = this.#options;
    const { id } = header.meta;
    if (this.#isStopped) throw rejection(header, 'the store is stopping');
    if (this.#incoming.has(id) || host.claimOf(id) !== undefined) {
      throw rejection(header, 'the shard is busy on this store');
    }
    this.#checkWanted(header);
  }

  /** Called before the first chunk and after the last, because the state may change in between. */
  #checkWanted(header: SnapshotHeader): void {
    const objection = this.#objection(header);
    if (objection === undefined) return;
    const { host, maybeStale } = this.#options;
    const inTheWay = header.meta.id === PROPHET_SHARD ? [] : host.overlapping(header.meta);
    for (const old of inTheWay) if (supersedes(header.meta, old)) maybeStale(old.id);
    throw rejection(header, objection);
  }

  #objection(header: SnapshotHeader): string | undefined {
    const { meta, to } = header;
    const { host, engine, storeId, admission, memory } = this.#options;
    if (!admission.admits(header)) return `the disk of store ${storeId()} is nearly full`;
    if (!memory.admitsSnapshot(header)) return `store ${storeId()} lacks the index memory for it`;
    const replica = host.get(meta.id);
    if (replica?.isInstalling === true) return 'another snapshot is being installed';
    if (meta.id === PROPHET_SHARD) {
      // A Prophet member starts only once it knows that it may vote, never because of a snapshot.
      return replica?.replicaId === to
        ? undefined
        : `Prophet member ${to} is not running on this node`;
    }
    if (replicaOn(meta, storeId())?.replicaId !== to) {
      return `replica ${to} is not on store ${storeId()}`;
    }
    if (replica !== undefined && replica.replicaId !== to) {
      return `this store has replica ${replica.replicaId} instead`;
    }
    if (to < minReplicaId(engine, meta.id)) return `replica ${to} was removed from this store`;
    if (replica === undefined) requireAboveFence(engine, to);
    return host.conflict(meta.id, meta);
  }

  async #fill(header: SnapshotHeader, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { submit, kindOf } = this.#options;
    await sweepRanges(this.#options, kindOf(header.meta).stateRanges(header.meta));
    await submit(putFilling(header));
    await this.#writeAll(header, chunks, ({ entries }) =>
      entries.map(({ key, value }) => ({ type: 'put', key, value })),
    );
  }

  async #stage(header: SnapshotHeader, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { meta, last } = header;
    await sweepRanges(this.#options, [stagingRange(meta.id)]);
    let count = 0;
    await this.#writeAll(header, chunks, ({ chunk }) => {
      count += 1;
      return [{ type: 'put', key: stagingKey(meta.id, count - 1), value: chunk }];
    });
    await this.#options.submit([putStaging({ meta, last, chunks: count })]);
  }

  /**
   * Writes chunks as they arrive, so memory use does not depend on the shard's size. Verifying the
   * next chunks overlaps with writing the previous ones, which keeps every turn's batch full.
   */
  async #writeAll(
    header: SnapshotHeader,
    chunks: AsyncIterable<Uint8Array>,
    operationsOf: (part: ReceivedPart) => readonly WriteOperation[],
  ): Promise<void> {
    const { submit, host, admission } = this.#options;
    let receivedBytes = 0;
    const writes: Promise<void>[] = [];
    try {
      const ranges = this.#options.kindOf(header.meta).stateRanges(header.meta);
      for await (const part of verifiedParts(ranges, chunks)) {
        if (writes.length >= WRITES_MAX) await writes.shift();
        // A removal replaces the claim.
        if (host.claimOf(header.meta.id) !== 'snapshot') {
          throw rejection(header, 'the replica changed state during the transfer');
        }
        receivedBytes += part.chunk.length;
        if (!admission.admitsChunk(header, { chunkBytes: part.chunk.length, receivedBytes })) {
          throw rejection(header, 'the disk has no space for it');
        }
        const write = submit(operationsOf(part));
        write.catch(() => {}); // Avoids an unhandled rejection. It is awaited later.
        writes.push(write);
      }
      await Promise.all(writes);
    } finally {
      // Cleanup must not start until all writes have finished.
      await Promise.allSettled(writes);
    }
  }

  async #offer(header: SnapshotHeader): Promise<void> {
    const { host, lifecycle, enqueue, nextTurn } = this.#options;
    const { meta } = header;
    this.#checkWanted(header);
    if (host.isInvalidated(meta.id))
      throw rejection(header, 'its range was cleared during the transfer');
    const replica = lifecycle.forSnapshot(meta.id, header.to);
    if (replica === undefined)
      throw rejection(header, 'this store has another replica of the shard');
    const message = {
      type: 'snapshot',
      from: header.from,
      to: header.to,
      term: header.term,
      snapshot: { last: header.last, conf: confStateOf(meta.replicas) },
    } as const;
    replica.receiveSnapshot(message, meta);
    enqueue(replica);
    await nextTurn();
    if (replica.isInstalling) await lifecycle.installed(meta.id);
    else await clearStaging(this.#options, meta.id);
  }

  /** Deletes the data of a rejected snapshot, unless an installation is using it. */
  async #clear(shardId: ShardId): Promise<void> {
    if (this.#options.host.get(shardId)?.isInstalling === true) return;
    try {
      await clearStaging(this.#options, shardId);
    } catch {
      // The store is stopping. The next startup deletes the data.
    }
  }
}

/**
 * Yields verified chunks, and returns only after the trailer. Throws DecodeError or
 * CorruptRecordError if the stream is malformed or corrupt.
 */
async function* verifiedParts(
  ranges: readonly KeyRange[],
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<ReceivedPart> {
  let count = 0;
  let isComplete = false;
  for await (const chunk of chunks) {
    if (isComplete) throw new DecodeError('Snapshot has data after its trailer');
    const part = decodePart(chunk);
    if (part.type === 'end') {
      if (part.entries !== count) {
        throw new DecodeError(`Snapshot has ${count} entries, expected ${part.entries}`);
      }
      isComplete = true;
    } else {
      checkEntries(part.entries, ranges);
      count += part.entries.length;
      yield { chunk, entries: part.entries };
    }
  }
  if (!isComplete) throw new DecodeError('Snapshot ended early');
}

/**
 * A faulty or malicious peer must not overwrite keys outside the shard, and corruption on the
 * peer's disk must not spread to this one.
 */
function checkEntries(entries: readonly EngineEntry[], ranges: readonly KeyRange[]): void {
  for (const { key, value } of entries) {
    if (!ranges.some((range) => rangeContains(range, key))) {
      throw new DecodeError('Snapshot has a key outside its shard');
    }
    openRecord(key, value);
  }
}

function rejection(header: SnapshotHeader, reason: string): MatrixError {
  return new MatrixError(
    'UNAVAILABLE',
    `Snapshot of shard ${header.meta.id} was rejected: ${reason}`,
  );
}
