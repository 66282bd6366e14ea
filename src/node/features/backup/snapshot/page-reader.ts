// Reads pages of pinned shards, and verifies the checksum of every record. It bypasses the record
// and scan caches, and LevelDB's iterators do not fill its block cache, so a backup evicts nothing
// that clients use.

import { TTL_MS_MAX } from '../../../../lib/api/kv/kv-limits.ts';
import type { BatchEntry } from '../../../../lib/api/kv/kv-types.ts';
import { type Entry, encodedSize, encodeEntries } from '../../../../lib/backup/api/entries.ts';
import type { ClusterSnapshotPage } from '../../../../lib/backup/api/snapshot-service.ts';
import {
  compareBytes,
  describeBytes,
  keyAfter,
  rangeContains,
  toMapKey,
} from '../../../../lib/kernel/bytes.ts';
import { hasCode, invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import { Semaphore } from '../../../../lib/kernel/semaphore.ts';
import { CorruptRecordError } from '../../../core/storage/checksum.ts';
import { dataRange, userKeyOf } from '../../../core/storage/keys.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import { decodeValue } from '../../kv/state/record.ts';
import type { ClusterSnapshots, Pin } from './cluster-snapshots.ts';
import type { PagePosition } from './participant.ts';

export interface PageReaderOptions
  extends Pick<StoreContext, 'engine' | 'clock' | 'observer' | 'storeId' | 'recordCorrupted'> {
  readonly snapshots: ClusterSnapshots;
}

/** A page ends with the entry that reaches this size. */
const PAGE_BYTES = 1024 * 1024;
const PAGE_ENTRIES_MAX = 16_000;
/** A page takes several scans, because a scan blocks checkpoints, and decoding blocks the loop. */
const SCAN_ENTRIES = 1000;
/** Half of the thread pool, which WAL writes and the scans of clients need too. */
const READS_MAX = 2;
const WAIT_MS_MAX = 10_000;

export class PageReader {
  readonly #options: PageReaderOptions;
  /** The memory budget of the callers bounds the number of waiting reads. */
  readonly #reads: Semaphore;

  constructor(options: PageReaderOptions) {
    this.#options = options;
    this.#reads = new Semaphore({ clock: options.clock, callsMax: READS_MAX });
  }

  async read(id: string, position: PagePosition): Promise<ClusterSnapshotPage> {
    const { clock, observer } = this.#options;
    checkStart(this.#requirePin(id, position.shardId), position.start);
    await this.#reads.acquire(clock.now() + WAIT_MS_MAX);
    try {
      const page = await this.#readPage(id, position);
      observer.metrics.count('matrixkv_backup_read_bytes_total', page.entries.length);
      return page;
    } catch (error) {
      throw this.#translate(error, { id, shardId: position.shardId });
    } finally {
      this.#reads.release();
    }
  }

  async #readPage(
    id: string,
    { shardId, start: first }: PagePosition,
  ): Promise<ClusterSnapshotPage> {
    const entries: Entry[] = [];
    let start = first;
    let bytes = 0;
    for (;;) {
      // The pin may have been closed during the last await.
      const { shard, snapshot, committed, stamp } = this.#requirePin(id, shardId);
      const { entries: records, hasMore } = await this.#options.engine.scan({
        ...dataRange({ start, end: shard.end }),
        limit: SCAN_ENTRIES,
        bytesMax: PAGE_BYTES - bytes,
        snapshot,
      });
      const stored = records
        .map((record) => entryOf(record, stamp))
        .filter((one) => one !== undefined);
      const last = hasMore ? records.at(-1) : undefined;
      const end = last === undefined ? shard.end : keyAfter(userKeyOf(last.key));
      const writes = committed.filter(({ key }) => rangeContains({ start, end }, key));
      for (const entry of withWrites(stored, writes)) {
        if (bytes >= PAGE_BYTES) return { entries: encodeEntries(entries), hasMore: true };
        entries.push(entry);
        bytes += encodedSize(entry);
      }
      const isFull =
        records.length < SCAN_ENTRIES || bytes >= PAGE_BYTES || entries.length >= PAGE_ENTRIES_MAX;
      if (last === undefined || (isFull && entries.length > 0)) {
        return { entries: encodeEntries(entries), hasMore };
      }
      start = end;
    }
  }

  #requirePin(id: string, shardId: ShardId): Pin {
    const { snapshots, storeId } = this.#options;
    const pin = snapshots.pins(id).get(shardId);
    if (pin !== undefined) return pin;
    const text = `Store ${storeId()} does not have shard ${shardId} of snapshot ${id}`;
    throw new MatrixError('NOT_FOUND', text);
  }

  /** Drops a corrupt or expired pin. Returns NOT_FOUND for it, as another store may have one. */
  #translate(error: unknown, { id, shardId }: { id: string; shardId: ShardId }): unknown {
    const { snapshots, storeId, recordCorrupted } = this.#options;
    let reason: string;
    if (error instanceof CorruptRecordError) {
      recordCorrupted(shardId, error);
      reason = 'A record is corrupt';
    } else if (hasCode(error, 'UNAVAILABLE')) {
      reason = error.text;
    } else {
      return error;
    }
    snapshots.unpin(id, shardId);
    const text = `Store ${storeId()} has lost shard ${shardId} of snapshot ${id}: ${reason}`;
    return new MatrixError('NOT_FOUND', text, { cause: error });
  }
}

/** A backup has no leases, so it leaves out their keys, which would otherwise never be deleted. */
function entryOf(record: { key: Uint8Array; value: Uint8Array }, stamp: number): Entry | undefined {
  const { value, deadline, isLeased } = decodeValue(record.key, record.value);
  if (isLeased === true) return undefined;
  const key = userKeyOf(record.key);
  if (deadline === undefined) return { key, value };
  return { key, value, ttlMs: Math.min(Math.max(1, deadline - stamp), TTL_MS_MAX) };
}

/** The entries in key order after these writes. */
function withWrites(stored: readonly Entry[], writes: readonly BatchEntry[]): readonly Entry[] {
  if (writes.length === 0) return stored;
  const entries = new Map(stored.map((entry) => [toMapKey(entry.key), entry]));
  for (const write of writes) {
    if (write.type === 'check') continue;
    const name = toMapKey(write.key);
    const before = entries.get(name);
    if (write.type !== 'put' || write.lease !== undefined) entries.delete(name);
    else if (write.keepTtl !== true) entries.set(name, write);
    // With `keepTtl` and no earlier entry, the key keeps a lease and so stays out of the backup.
    else if (before !== undefined) entries.set(name, { ...before, value: write.value });
  }
  return [...entries.values()].sort((a, b) => compareBytes(a.key, b.key));
}

function checkStart({ shard }: Pin, start: Uint8Array): void {
  if (rangeContains(shard, start)) return;
  const text = `Key ${describeBytes(start)} is outside shard ${shard.shardId} of the snapshot`;
  throw invalid(text);
}
