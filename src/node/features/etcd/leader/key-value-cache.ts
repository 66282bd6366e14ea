// The encoded keys that a node's ranges have read last. A change never changes, so an entry is
// valid for as long as its change exists.

import { must } from '../../../../lib/kernel/assert.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import { RangeResponse } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { EncodedList } from '../../../../lib/wire/protobuf/encoded-list.ts';
import type { RecordReader } from '../../../core/storage/write-buffer.ts';
import type { Change } from '../state/keys/change.ts';
import { type Revisions, toKeyValue } from '../state/revisions.ts';
import { CachePartition } from './cache-partition.ts';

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

const CACHE_BYTES_MAX = 64 * 1024 * 1024;
/** After this time a slab makes room first, or a deleted keyspace would keep its share forever. */
const AGE_MS_MAX = 10 * 60_000;
/**
 * A keyspace replaces its own slabs only from this age on. A snapshot would otherwise turn all its
 * data into slabs, which live long enough to wait for a full garbage collection.
 */
const AGE_MS_MIN = 60_000;

/** The size of the cache follows the node's memory, like the allowance for the indexes. */
export function cacheBytesOf(indexAllowanceBytes: number): number {
  return Math.min(indexAllowanceBytes / 8, CACHE_BYTES_MAX);
}

export function noKeyValues(): KeyValues {
  return new EncodedList(KeyValue);
}

/** For keys that are not cached. */
export function encodeKeyValues(kvs: readonly KeyValue[]): KeyValues {
  const list = noKeyValues();
  list.addEncoded(RangeResponse.encode({ kvs }));
  return list;
}

export class KeyValueCache {
  readonly #options: KeyValueCacheOptions;
  readonly #partitions = new WeakMap<Revisions, CachePartition>();
  /** The partitions that have slabs. */
  readonly #used = new Set<CachePartition>();
  #bytes = 0;
  #hits = 0;
  #misses = 0;

  constructor(options: KeyValueCacheOptions) {
    this.#options = options;
  }

  /** Returns true if it had to read the value. Throws CorruptRecordError. */
  addTo(list: KeyValues, change: Change, { revisions, flushed }: Source): boolean {
    const partition = this.#partitionOf(revisions);
    if (partition.addTo(list, change.id)) {
      this.#hits += 1;
      return false;
    }
    this.#misses += 1;
    const { clock, bytesMax } = this.#options;
    const kvs = [toKeyValue(change, revisions.valueOf(change, flushed))];
    if (clock.now() < partition.fullUntil) {
      list.addEncoded(RangeResponse.encode({ kvs }));
      return true;
    }
    this.#bytes -= partition.bytes;
    RangeResponse.encodeInto({ kvs }, (length) => partition.allocate(change.id, length, clock));
    this.#bytes += partition.bytes;
    this.#used.add(partition);
    partition.addTo(list, change.id);
    while (this.#bytes > bytesMax) {
      const victim = this.#victim(partition);
      if (victim === partition) partition.fullUntil = partition.oldestAt + AGE_MS_MIN;
      this.#evict(victim);
    }
    return true;
  }

  /** A copy, so that it keeps no slab alive. Throws CorruptRecordError. */
  valueOf(change: Change, source: Source): Uint8Array {
    const list = noKeyValues();
    this.addTo(list, change, source);
    const [kv] = list;
    return Buffer.from(must(kv, 'The list must have the added key').value);
  }

  publishGauges(): void {
    const { metrics } = this.#options.observer;
    metrics.gauge('matrixkv_keyspace_cache_bytes', this.#bytes);
    metrics.count('matrixkv_keyspace_cache_reads_total', this.#hits, { result: 'hit' });
    metrics.count('matrixkv_keyspace_cache_reads_total', this.#misses, { result: 'miss' });
    this.#hits = 0;
    this.#misses = 0;
  }

  #partitionOf(revisions: Revisions): CachePartition {
    const known = this.#partitions.get(revisions);
    if (known !== undefined) return known;
    const partition = new CachePartition();
    revisions.index.onAdded = (id) => partition.forget(id);
    this.#partitions.set(revisions, partition);
    return partition;
  }

  /** An old slab, or else the largest partition: a large list leaves the others an equal share. */
  #victim(growing: CachePartition): CachePartition {
    const expiredAt = this.#options.clock.now() - AGE_MS_MAX;
    let largest = growing;
    for (const one of this.#used) {
      if (one.oldestAt < expiredAt) return one;
      if (one.bytes > largest.bytes) largest = one;
    }
    return largest;
  }

  #evict(partition: CachePartition): void {
    this.#bytes -= partition.bytes;
    partition.dropOldest();
    this.#bytes += partition.bytes;
    if (partition.bytes === 0) this.#used.delete(partition);
  }
}
