// Finds the replica that a request addresses. The address is checked twice, before queueing and
// again at execution, because a split or a leader change may happen in between.

import {
  earlierEnd,
  equalBytes,
  type KeyRange,
  keyAfter,
  rangeContains,
  rangesOverlap,
} from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { ShardId } from '../../kernel/ids.ts';
import type { ShardMeta } from '../shard/model/shard-meta.ts';
import type { Replica } from '../shard/replica.ts';
import type { StoreContext } from './store-context.ts';
import type { RestoreRequests } from '../backup/restore/restore-requests.ts';

export interface ShardAccessOptions extends Pick<StoreContext, 'host' | 'enqueue'> {
  readonly restores: Pick<RestoreRequests, 'checkOpen'>;
}

export interface Address {
  readonly shardId: ShardId;
  readonly generation: number;
  /** The requested keys. A rejection lists the local shards that overlap them. */
  readonly range: KeyRange;
  /** True for a reverse scan. */
  readonly isReverse?: boolean;
  /** Set if the restore of this backup reads, and not a client. */
  readonly backupId?: string | undefined;
}

export class ShardAccess {
  readonly #options: ShardAccessOptions;

  constructor(options: ShardAccessOptions) {
    this.#options = options;
  }

  /** Calls `read` in the turn in which the read index is confirmed and applied. */
  whenReadable<Result>(
    address: Address,
    options: {
      readonly deadline: number;
      readonly wantsEngine?: boolean;
      readonly ignoresRestore?: boolean;
    },
    read: (replica: Replica) => Result | Promise<Result>,
  ): Promise<Result> {
    return new Promise<Result>((resolve, reject) => {
      const replica = this.leaderAt(address);
      const go = (): void =>
        settleInTurn({ resolve, reject }, () => {
          this.check(address);
          if (options.ignoresRestore !== true)
            this.#options.restores.checkOpen(replica, address.backupId);
          return read(replica);
        });
      replica.read({ ...options, resolve: go, reject });
      this.#options.enqueue(replica);
    });
  }

  leaderAt(address: Address): Replica {
    const replica = this.check(address);
    if (replica.isLeader) return replica;
    // The caller may have found the leader unreachable. Wake up, so that a dead leader times out.
    if (replica.isHibernating) replica.wake(0);
    this.#options.enqueue(replica);
    throw replica.notLeader();
  }

  check(address: Address): Replica {
    const { host } = this.#options;
    const replica = host.userShard(address.shardId);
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
  if (isReverse !== true) return rangeContains(meta, range.start);
  return rangesOverlap(meta, range) && equalBytes(earlierEnd(meta.end, range.end), range.end);
}
