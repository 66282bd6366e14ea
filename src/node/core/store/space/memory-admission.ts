// Keeps the memory of a store's state machines (`memoryBytes`) within its allowance.
//
// Two thirds of the allowance are shared, and the rest is reserved in equal shares. A replica's
// limit is its own memory plus the free shared memory, or its reserved share if that is more, so
// large replicas fill up first. A follower sends its limit with every response, and the leader
// admits new data below the lowest one. Unlike a list from Prophet, this limit is only one round
// trip old, and is correct for a lagging follower. A follower never rejects an append for lack of
// memory, because the deletes that free it come later in the same log.

import { SHARED_PART } from '../../../../lib/kernel/cluster/index-memory.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ReplicaId, ShardId, StoreId } from '../../../../lib/kernel/ids.ts';
import type { Replica } from '../../shard/replica.ts';
import type { SnapshotHeader } from '../../shard/snapshot-codec.ts';
import type { Envelope } from '../../transport/transport.ts';
import type { StoreContext } from '../store-context.ts';
import { bytesOf, MemoryHolders } from './memory-holders.ts';

export interface MemoryAdmissionOptions
  extends Pick<StoreContext, 'host' | 'observer' | 'storeId'> {
  readonly allowanceBytes: number;
  /** How long the leader has had no contact with this follower. */
  readonly downMs: (leader: Replica, follower: ReplicaId) => number;
}

/** The size at which a replica is full, and the store that has set it. */
export interface MemoryLimit {
  readonly bytes: number;
  readonly storeId: StoreId;
}

/** A follower's limit applies while it is down for up to this long, and then blocks no writes. */
const DOWN_MS_MAX = 10_000;
const RETRY_AFTER_MS = 1000;
const RESERVED_RETRY_AFTER_MS = 50;

export class MemoryAdmission {
  readonly allowanceBytes: number;
  readonly #options: MemoryAdmissionOptions;
  readonly #followerLimits = new WeakMap<Replica, Map<ReplicaId, number>>();
  /** The memory that each leader's admitted commands may still add, until they are applied. */
  readonly #reserved = new Map<Replica, number>();
  /** The memory that each incoming snapshot will take. */
  readonly #incoming = new Map<ShardId, number>();
  /** The memory of the snapshot that a lagging replica needs, and that did not fit. */
  readonly #rejected = new WeakMap<Replica, number>();
  readonly #holders: MemoryHolders;

  constructor(options: MemoryAdmissionOptions) {
    this.#options = options;
    this.allowanceBytes = options.allowanceBytes;
    this.#holders = new MemoryHolders(options.host);
  }

  get usedBytes(): number {
    this.#holders.measureAwake();
    return this.#holders.bytes;
  }

  /** The memory that the replicas would use if all had caught up. Prophet places them by it. */
  get neededBytes(): number {
    let bytes = this.usedBytes;
    // A replica that lags does not hibernate.
    for (const replica of this.#options.host.awake())
      bytes += Math.max(0, (this.#rejected.get(replica) ?? 0) - bytesOf(replica));
    return bytes;
  }

  // ---- on a follower ---------------------------------------------------------------------------

  /** Adds the sender's limit to a response for its leader. */
  withLimit(envelope: Envelope): Envelope {
    const { type } = envelope.message;
    if (type !== 'append-response' && type !== 'heartbeat-response') return envelope;
    const replica = this.#options.host.get(envelope.shardId);
    if (replica?.machine.memoryBytes === undefined) return envelope;
    const memoryLimit = this.#ownLimit(replica);
    return Number.isFinite(memoryLimit) ? { ...envelope, memoryLimit } : envelope;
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

  // ---- on the leader ---------------------------------------------------------------------------

  noteLimit({ shardId, from, memoryLimit }: Envelope): void {
    if (memoryLimit === undefined) return;
    const leader = this.#options.host.get(shardId);
    if (leader === undefined) return;
    const limits = this.#followerLimits.get(leader) ?? new Map<ReplicaId, number>();
    this.#followerLimits.set(leader, limits.set(from.replicaId, memoryLimit));
    if (limits.size <= leader.meta.replicas.length) return;
    const members = leader.meta.replicas.map(({ replicaId }) => replicaId);
    for (const replicaId of limits.keys())
      if (!members.includes(replicaId)) limits.delete(replicaId);
  }

  /** The lowest limit among the shard's replicas. */
  limitOf(leader: Replica): MemoryLimit {
    const { storeId: ownId, downMs } = this.#options;
    const limits = this.#followerLimits.get(leader);
    let lowest = { bytes: this.#ownLimit(leader), storeId: ownId() };
    for (const { replicaId, storeId } of leader.meta.replicas) {
      const bytes = limits?.get(replicaId);
      if (bytes !== undefined && bytes < lowest.bytes && downMs(leader, replicaId) < DOWN_MS_MAX)
        lowest = { bytes, storeId };
    }
    return lowest;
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
    const limit = this.limitOf(leader);
    const roomBytes = limit.bytes - neededBytesOf(leader);
    if (roomBytes <= 0) throw this.#full(leader, limit);
    if (roomBytes <= (this.#reserved.get(leader) ?? 0)) throw this.#delayed(leader, limit);
    this.#addReserved(leader, bytes);
    return () => this.#addReserved(leader, -bytes);
  }

  #addReserved(leader: Replica, bytes: number): void {
    const sum = (this.#reserved.get(leader) ?? 0) + bytes;
    if (sum === 0) this.#reserved.delete(leader);
    else this.#reserved.set(leader, sum);
  }

  #ownLimit(replica: Replica): number {
    const ownBytes = this.#holders.measure(replica);
    const othersBytes = this.#holders.bytes - ownBytes + this.#incomingBytes();
    const sharedBytes = this.allowanceBytes * SHARED_PART - othersBytes;
    return Math.floor(Math.max(sharedBytes, this.#shareOf(replica)));
  }

  /**
   * The replica's share of the reserve. A vacant replica has none, so that a full store accepts no
   * new keyspace, which would shrink the other shares.
   */
  #shareOf({ machine }: Replica): number {
    if (machine.isVacant === true) return 0;
    return (this.allowanceBytes * (1 - SHARED_PART)) / Math.max(this.#holders.tenants, 1);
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

  /** Uses DISK_FULL, because routers and clients of all releases already handle that code. */
  #full({ shardId }: Replica, { storeId }: MemoryLimit): MatrixError {
    const text =
      `Shard ${shardId} rejects new data because the index memory of store ${storeId} is full: ` +
      'delete and compact keys, add stores or give the node more memory';
    const error = new MatrixError('DISK_FULL', text, { retryAfterMs: RETRY_AFTER_MS });
    return this.#counted(error, 'memory-full');
  }

  /** Not DISK_FULL, because the commands in flight may add less than they have reserved. */
  #delayed({ shardId }: Replica, { storeId }: MemoryLimit): MatrixError {
    const text =
      `Shard ${shardId} delays new data because writes in flight may fill ` +
      `the index memory of store ${storeId}`;
    const error = new MatrixError('OVERLOADED', text, { retryAfterMs: RESERVED_RETRY_AFTER_MS });
    return this.#counted(error, 'memory-reserved');
  }

  #counted(error: MatrixError, reason: 'memory-full' | 'memory-reserved'): MatrixError {
    this.#options.observer.metrics.count('matrixkv_store_writes_refused_total', 1, { reason });
    return error;
  }
}

/** A replica's memory without its spare part, which it can reuse but other shards cannot. */
function neededBytesOf(replica: Replica): number {
  return bytesOf(replica) - (replica.machine.spareBytes ?? 0);
}
