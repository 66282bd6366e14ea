// Which writes a leader takes at all, before they are queued. On a full disk new data is refused,
// so that there is room left for what makes room: deletes, compactions, replicas that move away
// (lesson 16). In a shard that is far too large it has to wait (growth-throttle.ts). A refusal here
// means that nothing has happened.

import { bytesOf } from '../../../kernel/batches.ts';
import { type DiskLevel, rejectsWrites, type SpaceAccount } from '../../../kernel/disk-level.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import type { StoreId } from '../../../kernel/ids.ts';
import { type BatchCommand, type WriteCommand, writesOf } from '../../shard/kv/commands.ts';
import type { ReplicaDescriptor } from '../../shard/model/shard-meta.ts';
import type { Replica } from '../../shard/replica.ts';
import type { ReplicaHealth } from '../local-store.ts';
import type { Splitter } from '../splits/splitter.ts';
import type { StoreContext } from '../store-context.ts';

export interface WriteAdmissionOptions
  extends Pick<StoreContext, 'clock' | 'observer' | 'storeId'> {
  readonly splitter: Pick<Splitter, 'rejection'>;
  readonly space: SpaceAccount;
  /** How the other members respond to this leader. */
  readonly health: (leader: Replica) => readonly ReplicaHealth[];
}

/**
 * Prophet names the full stores with every heartbeat. When it is away its last word counts for so
 * long: a follower that is really full stands aside by itself, one that has room must not be waited
 * for.
 */
const FULL_STORES_TTL_MS = 10_000;
const RETRY_AFTER_MS = 1000;
/** Admitted data reaches the disk within a few turns. */
const RESERVED_RETRY_AFTER_MS = 50;
/** Session, lengths and checksums: about what a write takes on disk beside its key and value. */
const WRITE_OVERHEAD_BYTES = 48;

export class WriteAdmission {
  readonly #options: WriteAdmissionOptions;
  #ownDisk: DiskLevel = 'roomy';
  #isOutOfSpace = false;
  #fullStores: ReadonlySet<StoreId> = new Set();
  #fullStoresAt = Number.NEGATIVE_INFINITY;

  constructor(options: WriteAdmissionOptions) {
    this.#options = options;
  }

  ownDisk(level: DiskLevel): void {
    this.#ownDisk = level;
  }

  /** Whether the disk of this store lacks the space even for deletes. */
  outOfSpace(isOut: boolean): void {
    this.#isOutOfSpace = isOut;
  }

  /** The disk of this store takes no new data. */
  get isDiskFull(): boolean {
    return rejectsWrites(this.#ownDisk);
  }

  /** All stores of the cluster that take no new data. */
  fullStores(storeIds: readonly StoreId[]): void {
    this.#fullStores = new Set(storeIds);
    this.#fullStoresAt = this.#options.clock.now();
  }

  /** Throws DISK_FULL or OVERLOADED for what must not be taken now. */
  check(replica: Replica, command: WriteCommand | BatchCommand): void {
    const writes = writesOf(command);
    if (writes.every(({ type }) => type === 'delete')) {
      if (this.#isOutOfSpace) throw this.#exhausted(replica);
      return;
    }
    this.#checkDisks(replica);
    const tooLarge = this.#options.splitter.rejection(replica);
    if (tooLarge !== undefined) throw this.#counted(tooLarge, 'shard-too-large');
    const { space } = this.#options;
    if (space.check('write') !== 'free') throw this.#reserved(replica);
    space.charge(bytesOf(writes) + writes.length * WRITE_OVERHEAD_BYTES);
  }

  #checkDisks(replica: Replica): void {
    const full = replica.meta.replicas.filter((one) => one.role === 'voter' && this.#isFull(one));
    if (full.length === 0) return;
    const own = full.find(({ replicaId }) => replicaId === replica.replicaId);
    const voters = replica.meta.replicas.filter(({ role }) => role === 'voter');
    const unreachable = this.#options
      .health(replica)
      .filter(({ downMs }) => downMs > 0)
      .map(({ replicaId }) => replicaId);
    const able = voters.filter(
      (one) => !full.includes(one) && !unreachable.includes(one.replicaId),
    );
    // A minority that is full can stand aside; the shard goes on without it until it is moved away.
    const hasMajority = able.length * 2 > voters.length;
    if (own === undefined && hasMajority) return;
    throw this.#diskFull(replica, own === undefined ? full : [own]);
  }

  #isFull({ storeId }: ReplicaDescriptor): boolean {
    const { clock, storeId: ownId } = this.#options;
    if (storeId === ownId()) return this.isDiskFull;
    return this.#fullStores.has(storeId) && clock.now() - this.#fullStoresAt < FULL_STORES_TTL_MS;
  }

  /** The node is about to stand aside, or does already: nothing is begun any more. */
  #exhausted(replica: Replica): MatrixError {
    return this.#rejection(
      `Shard ${replica.shardId} cannot be written as the disk of store ${this.#options.storeId()} ` +
        'is exhausted: enlarge the volume, or remove from it what is not of this node',
    );
  }

  /** Not DISK_FULL, because the write may fit once the data in flight is on disk. */
  #reserved(replica: Replica): MatrixError {
    const text =
      `Shard ${replica.shardId} delays new data because writes in flight may fill ` +
      `the disk of store ${this.#options.storeId()}`;
    const error = new MatrixError('OVERLOADED', text, { retryAfterMs: RESERVED_RETRY_AFTER_MS });
    return this.#counted(error, 'disk-reserved');
  }

  #diskFull(replica: Replica, full: readonly ReplicaDescriptor[]): MatrixError {
    const stores = full.map(({ storeId }) => storeId).join(', ');
    const owners =
      full.length === 1 ? `disk of store ${stores} is` : `disks of stores ${stores} are`;
    return this.#rejection(
      `Shard ${replica.shardId} takes no new data as the ${owners} nearly full: ` +
        'delete keys, add stores or enlarge the volumes',
    );
  }

  #rejection(text: string): MatrixError {
    const error = new MatrixError('DISK_FULL', text, { retryAfterMs: RETRY_AFTER_MS });
    return this.#counted(error, 'disk-full');
  }

  #counted(
    error: MatrixError,
    reason: 'disk-full' | 'disk-reserved' | 'shard-too-large',
  ): MatrixError {
    const { metrics } = this.#options.observer;
    metrics.count('matrixkv_store_writes_refused_total', 1, { reason });
    return error;
  }
}
