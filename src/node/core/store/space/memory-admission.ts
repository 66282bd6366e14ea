// Keeps the memory of a store's state machines (`memoryBytes`) within its allowance.
//
// Two thirds of the allowance are shared, and the rest is reserved in equal shares. A replica's
// limit is its own memory plus the free shared memory, or its reserved share if that is more, so
// large replicas fill up first. A follower never rejects an append for lack of memory, because the
// deletes that free it come later in the same log.

import { SHARED_PART } from '../../../../lib/kernel/cluster/index-memory.ts';
import type { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId, StoreId } from '../../../../lib/kernel/ids.ts';
import type { Replica } from '../../shard/replica.ts';
import type { SnapshotHeader } from '../../shard/snapshot-codec.ts';
import type { StoreContext } from '../store-context.ts';
import { delayError, fullError } from './rejections.ts';
import { type ShardLimit, ShardLimits, type ShardLimitsContext } from './shard-limits.ts';
import { TenantUsage } from './tenant-usage.ts';

export interface MemoryAdmissionOptions extends ShardLimitsContext, Pick<StoreContext, 'observer'> {
  readonly allowanceBytes: number;
}

export class MemoryAdmission {
  readonly allowanceBytes: number;
  readonly limits: ShardLimits;
  readonly #options: MemoryAdmissionOptions;
  /** The memory that each leader's admitted commands may still add, until they are applied. */
  readonly #reserved = new Map<Replica, number>();
  /** The memory that each incoming snapshot will take. */
  readonly #incoming = new Map<ShardId, number>();
  /** The memory of the snapshot that a lagging replica needs, and that did not fit. */
  readonly #rejected = new WeakMap<Replica, number>();
  readonly #usage: TenantUsage;

  constructor(options: MemoryAdmissionOptions) {
    this.#options = options;
    this.allowanceBytes = options.allowanceBytes;
    this.#usage = new TenantUsage(options.host, ({ machine }) => machine.memoryBytes);
    const ownLimit = (replica: Replica): number => this.#ownLimit(replica);
    this.limits = new ShardLimits({ ...options, field: 'memoryLimit', ownLimit });
  }

  get usedBytes(): number {
    this.#usage.measureAwake();
    return this.#usage.bytes;
  }

  /** The memory that the replicas would use if all had caught up. Prophet places them by it. */
  get neededBytes(): number {
    let bytes = this.usedBytes;
    // A replica that lags does not hibernate.
    for (const replica of this.#options.host.awake())
      bytes += Math.max(0, (this.#rejected.get(replica) ?? 0) - bytesOf(replica));
    return bytes;
  }

  /** A snapshot may use the reserve too, because redundancy matters more than new data. */
  admitsSnapshot({ meta, memoryBytes = 0 }: SnapshotHeader): boolean {
    if (memoryBytes === 0) return true;
    const replica = this.#options.host.userShard(meta.id);
    this.#incoming.delete(meta.id);
    const freeBytes = this.allowanceBytes - this.usedBytes - this.#incomingBytes();
    const [ownBytes, shareBytes] = replica ? [bytesOf(replica), this.#shareOf(replica)] : [0, 0];
    const fits = memoryBytes <= Math.max(ownBytes + Math.max(freeBytes, 0), shareBytes);
    if (fits) this.#incoming.set(meta.id, memoryBytes);
    if (replica !== undefined) this.#rejected.set(replica, fits ? 0 : memoryBytes);
    return fits;
  }

  limitOf(leader: Replica): ShardLimit {
    return this.limits.lowest(leader) ?? { bytes: Infinity, storeId: this.#options.storeId() };
  }

  isFull(leader: Replica): boolean {
    return this.fillOf(leader) >= 1;
  }

  /** The fraction of the shard's memory limit that is in use. */
  fillOf(leader: Replica): number {
    const { bytes } = this.limitOf(leader);
    return bytes > 0 ? neededBytesOf(leader) / bytes : 1;
  }

  /**
   * Admits a command that adds up to `bytes`, or throws DISK_FULL or OVERLOADED. Call the returned
   * function once the command has ended. The last command may exceed the limit, so that whether a
   * shard is full does not depend on the size of the next command.
   */
  reserve(leader: Replica, bytes: number): () => void {
    const { bytes: limitBytes, storeId } = this.limitOf(leader);
    const roomBytes = limitBytes - neededBytesOf(leader);
    if (roomBytes <= 0) throw this.#full(leader, storeId);
    if (roomBytes <= (this.#reserved.get(leader) ?? 0))
      throw delayError(this.#options.observer, leader, { resource: 'memory', storeId });
    this.#addReserved(leader, bytes);
    return () => this.#addReserved(leader, -bytes);
  }

  #addReserved(leader: Replica, bytes: number): void {
    const sum = (this.#reserved.get(leader) ?? 0) + bytes;
    if (sum === 0) this.#reserved.delete(leader);
    else this.#reserved.set(leader, sum);
  }

  #ownLimit(replica: Replica): number {
    if (replica.machine.memoryBytes === undefined) return Infinity;
    const ownBytes = this.#usage.measure(replica);
    const othersBytes = this.#usage.bytes - ownBytes + this.#incomingBytes();
    const sharedBytes = this.allowanceBytes * SHARED_PART - othersBytes;
    return Math.floor(Math.max(sharedBytes, this.#shareOf(replica)));
  }

  /**
   * The replica's share of the reserve. A vacant replica has none, so that a full store accepts no
   * new keyspace, which would shrink the other shares.
   */
  #shareOf({ machine }: Replica): number {
    if (machine.isVacant === true) return 0;
    return (this.allowanceBytes * (1 - SHARED_PART)) / Math.max(this.#usage.tenants, 1);
  }

  /** The memory that incoming snapshots still need. Each counts while its receiver has a claim. */
  #incomingBytes(): number {
    const { host } = this.#options;
    let sum = 0;
    for (const [shardId, bytes] of this.#incoming) {
      const loadedBytes = host.userShard(shardId)?.machine.memoryBytes ?? 0;
      if (host.claimOf(shardId) === 'snapshot') sum += Math.max(0, bytes - loadedBytes);
      else this.#incoming.delete(shardId);
    }
    return sum;
  }

  #full({ shardId }: Replica, storeId: StoreId): MatrixError {
    const text =
      `Shard ${shardId} rejects new data because the index memory of store ${storeId} is full: ` +
      'delete and compact keys, add stores or give the node more memory';
    return fullError(this.#options.observer, 'memory-full', text);
  }
}

function bytesOf({ machine }: Replica): number {
  return machine.memoryBytes ?? 0;
}

/** A replica's memory without its spare part, which it can reuse but other shards cannot. */
function neededBytesOf(replica: Replica): number {
  return bytesOf(replica) - (replica.machine.spareBytes ?? 0);
}
