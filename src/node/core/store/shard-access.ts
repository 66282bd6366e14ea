// Gives a feature the local replicas of one kind, and finds the one that a request addresses. The
// address is checked twice, before queueing and again at execution, because a split or a leader
// change may happen in between. A stale address is rejected with the routes that this store knows
// (lesson 10).

import {
  earlierEnd,
  equalBytes,
  type KeyRange,
  keyAfter,
  rangeContains,
  rangesOverlap,
} from '../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../lib/kernel/ids.ts';
import type { ShardMeta } from '../shard/model/shard-meta.ts';
import type { ShardKind, StateMachine } from '../shard/model/state-machine.ts';
import type { Replica } from '../shard/replica.ts';
import { CorruptRecordError } from '../storage/checksum.ts';
import type { StoreContext } from './store-context.ts';

export type ShardAccessOptions = Pick<
  StoreContext,
  'host' | 'enqueue' | 'read' | 'recordCorrupted'
>;

/** The shard as the caller knows it. A shard with a different generation rejects the request. */
export interface ShardAddress {
  readonly shardId: ShardId;
  readonly generation: number;
}

/** Options for a read at the local replica. Only the node that the client called sets them. */
export interface LocalRead {
  /** A follower may serve the read, after a read index (ADR 0069). */
  readonly isFollowerRead?: boolean | undefined;
  /** The replica serves what it has applied, so the read is not linearizable. */
  readonly isStaleRead?: boolean | undefined;
}

export interface Address extends ShardAddress, LocalRead {
  /** The requested keys. A rejection lists the local shards that overlap them. */
  readonly range: KeyRange;
  /** True for a reverse scan. */
  readonly isReverse?: boolean;
}

export interface ReadOptions {
  readonly deadline: number;
  /** The reader uses the engine directly, so the state must be flushed as well as applied. */
  readonly wantsEngine?: boolean;
  /** See `Reader.skipsApply`. */
  readonly skipsApply?: boolean;
  /** See `Reader.followsCommits`. */
  readonly followsCommits?: boolean;
}

export class ShardAccess<Machine extends StateMachine> {
  readonly kind: ShardKind<Machine>;
  readonly #options: ShardAccessOptions;

  constructor(kind: ShardKind<Machine>, options: ShardAccessOptions) {
    this.kind = kind;
    this.#options = options;
  }

  /** The shard's local replica, if it is initialised and of this kind. */
  get(shardId: ShardId): Replica<Machine> | undefined {
    const replica = this.#options.host.userShard(shardId);
    return replica?.is(this.kind) === true ? replica : undefined;
  }

  /** In key order. */
  all(): readonly Replica<Machine>[] {
    return this.#options.host.ordered().filter((replica) => replica.is(this.kind));
  }

  /** Resolves with the state machine's result, once the command is committed and applied. */
  propose(leader: Replica, command: Uint8Array, deadline: number): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      leader.propose(command, { deadline, resolve, reject });
      this.#options.enqueue(leader);
    });
  }

  /** Calls `read` as soon as the read index is confirmed and applied. */
  whenReadable<Result>(
    address: Address,
    { deadline, wantsEngine = false, skipsApply = false, followsCommits = false }: ReadOptions,
    read: (replica: Replica<Machine>) => Result | Promise<Result>,
  ): Promise<Result> {
    return new Promise<Result>((resolve, reject) => {
      const replica = this.readerAt(address);
      const go = (): void =>
        settleInTurn({ resolve, reject }, () => {
          this.check(address);
          return read(replica);
        });
      const reader = { deadline, wantsEngine, skipsApply, followsCommits, resolve: go, reject };
      if (address.isStaleRead === true) go();
      else this.#options.read(replica, reader);
    });
  }

  /** The leader, or else the local replica if the address allows that. */
  readerAt(address: Address): Replica<Machine> {
    const isLocal = address.isFollowerRead === true || address.isStaleRead === true;
    return isLocal ? this.check(address) : this.leaderAt(address);
  }

  leaderAt(address: Address): Replica<Machine> {
    const replica = this.check(address);
    if (replica.isLeader) return replica;
    // The caller may have found the leader unreachable. Wake up, so that a dead leader times out.
    if (replica.isHibernating) replica.wake(0);
    this.#options.enqueue(replica);
    throw replica.notLeader();
  }

  check(address: Address): Replica<Machine> {
    const { host } = this.#options;
    const replica = this.get(address.shardId);
    if (replica === undefined || replica.isInstalling) {
      throw new MatrixError('SHARD_NOT_FOUND', `Shard ${address.shardId} is not on this store`, {
        hint: { shards: host.overlapping(address.range) },
      });
    }
    // No hint, because this store's route is the one that the caller must replace.
    if (replica.isFrozen)
      throw new MatrixError('SHARD_NOT_FOUND', `Shard ${address.shardId} is being merged`);
    const { meta } = replica;
    if (meta.epoch.generation !== address.generation || !holdsBeginning(meta, address)) {
      throw this.#epochError(address, meta);
    }
    return replica;
  }

  /** Fails a read of a corrupt record with an error that makes the caller try another replica. */
  checked<Result>(shardId: ShardId, read: () => Result): Result {
    try {
      return read();
    } catch (error) {
      throw this.readFailed(shardId, error);
    }
  }

  /** Like `checked`, for a read that has thrown already. Returns the error for its caller. */
  readFailed(shardId: ShardId, error: unknown): unknown {
    if (!(error instanceof CorruptRecordError)) return error;
    this.#options.recordCorrupted(shardId, error);
    const text = `Shard ${shardId} is corrupt on this store`;
    return new MatrixError('SHARD_NOT_FOUND', text, { cause: error });
  }

  #epochError(address: Address, meta: ShardMeta): MatrixError {
    const text = `Shard ${meta.id} is at generation ${meta.epoch.generation}, not ${address.generation}`;
    const shards = this.#options.host.overlapping(address.range);
    return new MatrixError('EPOCH_NOT_MATCH', text, { hint: { shards } });
  }
}

/** Settles a promise from inside a turn. An error in one request must not abort the turn. */
export function settleInTurn<Result>(
  {
    resolve,
    reject,
  }: { resolve(response: Result | Promise<Result>): void; reject(error: unknown): void },
  read: () => Result | Promise<Result>,
): void {
  try {
    resolve(read());
  } catch (error) {
    reject(error);
  }
}

export function addressOf(meta: ShardMeta): Address {
  return { shardId: meta.id, generation: meta.epoch.generation, range: meta };
}

export function pointRange(key: Uint8Array): KeyRange {
  return { start: key, end: keyAfter(key) };
}

/** The shard must contain the first part of the range in scan order, or that part is skipped. */
function holdsBeginning(meta: KeyRange, { range, isReverse }: Address): boolean {
  if (range === meta) return true;
  if (isReverse !== true) return rangeContains(meta, range.start);
  return rangesOverlap(meta, range) && equalBytes(earlierEnd(meta.end, range.end), range.end);
}
