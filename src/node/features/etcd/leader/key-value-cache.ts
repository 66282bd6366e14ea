// The encoded keys that a node's ranges have read last. A change never changes, so nothing is
// invalidated. The keys of one range are adjacent in a slab, so the next range sends whole slabs
// without a copy. A slab is never overwritten, because responses refer to it.

import { must } from '../../../../lib/kernel/assert.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import { RangeResponse } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { EncodedList } from '../../../../lib/wire/protobuf/encoded-list.ts';
import type { RecordReader } from '../../../core/storage/write-buffer.ts';
import type { Change } from '../state/keys/change.ts';
import { type Revisions, toKeyValue } from '../state/revisions.ts';

export interface KeyValueCacheOptions {
  readonly clock: Pick<Clock, 'now'>;
  readonly observer: Pick<Observer, 'metrics'>;
  readonly bytesMax: number;
}

export interface Source {
  readonly revisions: Revisions;
  readonly flushed: RecordReader;
}

export type KeyValues = EncodedList<KeyValue>;

/** The slabs of one replica. An address is `SLAB_BYTES` times a slab's number, plus an offset. */
interface Partition {
  /** Oldest first. */
  readonly slabs: { readonly bytes: Uint8Array; readonly createdAt: number }[];
  /** The number of the oldest slab. It starts at 1, because the address 0 means none. */
  first: number;
  bytes: number;
  /** The used part of the newest slab. */
  end: number;
}

const SLAB_BYTES = 64 * 1024;
const CACHE_BYTES_MAX = 64 * 1024 * 1024;
/** After this time a slab makes room first, or a deleted keyspace would keep its share forever. */
const AGE_MS_MAX = 10 * 60_000;

/** The size of the cache follows the node's memory, like the allowance for the indexes. */
export function cacheBytesOf(indexAllowanceBytes: number): number {
  return Math.min(indexAllowanceBytes / 8, CACHE_BYTES_MAX);
}

export function noKeyValues(): KeyValues {
  return new EncodedList(KeyValue);
}

/** The key as an item of `RangeResponse.kvs`, for one that is not cached. */
export function encodeItem(kv: KeyValue): Uint8Array {
  return RangeResponse.encode({ kvs: [kv] });
}

export class KeyValueCache {
  readonly #options: KeyValueCacheOptions;
  readonly #partitions = new WeakMap<Revisions, Partition>();
  /** The partitions that have slabs. */
  readonly #used = new Set<Partition>();
  #bytes = 0;
  #hits = 0;
  #misses = 0;

  constructor(options: KeyValueCacheOptions) {
    this.#options = options;
  }

  /** Returns true if it had to read the value. Throws CorruptRecordError. */
  addTo(list: KeyValues, change: Change, { revisions, flushed }: Source): boolean {
    const partition = this.#partitionOf(revisions);
    const isMiss = change.cachedAt < partition.first * SLAB_BYTES;
    if (isMiss) {
      this.#misses += 1;
      const kvs = [toKeyValue(change, revisions.valueOf(change, flushed))];
      RangeResponse.encodeInto({ kvs }, (bytes) => this.#allocate(partition, change, bytes));
    } else this.#hits += 1;
    const { cachedAt } = change;
    const number = Math.floor(cachedAt / SLAB_BYTES);
    const slab = must(partition.slabs[number - partition.first], 'A cached key must have a slab');
    list.add(slab.bytes, cachedAt - number * SLAB_BYTES);
    return isMiss;
  }

  publishGauges(): void {
    const { metrics } = this.#options.observer;
    metrics.gauge('matrixkv_keyspace_cache_bytes', this.#bytes);
    metrics.count('matrixkv_keyspace_cache_reads_total', this.#hits, { result: 'hit' });
    metrics.count('matrixkv_keyspace_cache_reads_total', this.#misses, { result: 'miss' });
    this.#hits = 0;
    this.#misses = 0;
  }

  #partitionOf(revisions: Revisions): Partition {
    let partition = this.#partitions.get(revisions);
    if (partition === undefined) {
      partition = { slabs: [], first: 1, bytes: 0, end: 0 };
      this.#partitions.set(revisions, partition);
    }
    return partition;
  }

  /** An item that exceeds a slab gets its own, and so starts at 0. */
  #allocate(partition: Partition, change: Change, length: number): Uint8Array {
    const { slabs } = partition;
    const newest = slabs.at(-1)?.bytes;
    const fits = newest !== undefined && partition.end + length <= newest.length;
    const slab = fits ? newest : this.#addSlab(partition, Math.max(SLAB_BYTES, length));
    change.cachedAt = (partition.first + slabs.length - 1) * SLAB_BYTES + partition.end;
    partition.end += length;
    return slab.subarray(partition.end - length, partition.end);
  }

  #addSlab(partition: Partition, length: number): Uint8Array {
    const { clock, bytesMax } = this.#options;
    while (this.#bytes > 0 && this.#bytes + length > bytesMax) this.#evict(this.#victim(partition));
    const bytes = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
    partition.slabs.push({ bytes, createdAt: clock.now() });
    partition.end = 0;
    partition.bytes += length;
    this.#bytes += length;
    this.#used.add(partition);
    return bytes;
  }

  /** An old slab, or else the largest partition: a large list leaves the others an equal share. */
  #victim(growing: Partition): Partition {
    const expiredAt = this.#options.clock.now() - AGE_MS_MAX;
    let largest = growing;
    for (const one of this.#used) {
      if (must(one.slabs[0], 'A used partition must have a slab').createdAt < expiredAt) return one;
      if (one.bytes > largest.bytes) largest = one;
    }
    return largest;
  }

  #evict(partition: Partition): void {
    const { length } = must(partition.slabs.shift(), 'A used partition must have a slab').bytes;
    partition.first += 1;
    partition.bytes -= length;
    this.#bytes -= length;
    if (partition.bytes === 0) this.#used.delete(partition);
  }
}
