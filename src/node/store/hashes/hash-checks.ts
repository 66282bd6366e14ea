// The store's part in comparing replicas (lesson 23, ADR 0014): asks a shard to hash itself, tells
// what the replica here came to, and ends a replica that a majority contradicts.

import { equalBytes } from '../../../kernel/bytes.ts';
import { CorruptionError } from '../../../kernel/corruption.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import type { LogIndex, ReplicaId, ShardId } from '../../../kernel/ids.ts';
import {
  decodeHashResult,
  encodeHashCommand,
  type HashCommand,
} from '../../shard/kv/hash-commands.ts';
import type { Effect } from '../../shard/turn.ts';
import type { StoreContext } from '../store-context.ts';
import { type HashResult, StateHashes, type StateHashesOptions } from './state-hashes.ts';

/** What the rest of the node may ask about the hashes of the replicas here. */
export interface ReplicaHashes {
  /**
   * Lets every replica of a shard that this store leads hash its state as of one entry. Resolves
   * with the index of that entry. Errors as of a write.
   */
  compute(shardId: ShardId, deadline: number): Promise<LogIndex>;
  /** `pending` also while the replica here has not applied the entry yet. */
  at(request: ReplicaAtIndex): HashResult;
  /** A majority came to this hash: every replica compares, and whoever differs is taken out. */
  verify(claim: HashClaim, deadline: number): Promise<void>;
}

export interface ReplicaAtIndex {
  readonly shardId: ShardId;
  readonly replicaId: ReplicaId;
  readonly index: LogIndex;
}

export interface HashClaim {
  readonly shardId: ShardId;
  readonly index: LogIndex;
  readonly hash: Uint8Array;
}

export interface HashChecksOptions
  extends StateHashesOptions,
    Pick<StoreContext, 'host' | 'enqueue' | 'replicaCorrupted'> {}

export class HashChecks implements ReplicaHashes {
  readonly #options: HashChecksOptions;
  readonly #hashes: StateHashes;

  constructor(options: HashChecksOptions) {
    this.#options = options;
    this.#hashes = new StateHashes(options);
  }

  async compute(shardId: ShardId, deadline: number): Promise<LogIndex> {
    return decodeHashResult(await this.#propose(shardId, { type: 'compute-hash' }, deadline));
  }

  at({ shardId, replicaId, index }: ReplicaAtIndex): HashResult {
    const replica = this.#options.host.get(shardId);
    if (replica?.replicaId !== replicaId) return { type: 'unknown' };
    if (replica.flushed.index < index) return { type: 'pending' };
    return this.#hashes.at(shardId, index);
  }

  async verify({ shardId, index, hash }: HashClaim, deadline: number): Promise<void> {
    await this.#propose(shardId, { type: 'verify-hash', index, hash }, deadline);
  }

  /** Right behind the turn that holds the state, before any other write. */
  perform(effect: Effect & { readonly type: 'compute-hash' | 'verify-hash' }): void {
    if (effect.type === 'compute-hash') {
      this.#hashes.begin(effect.meta, effect.index);
      return;
    }
    const { shardId, index, hash } = effect;
    const own = this.#hashes.at(shardId, index);
    const replica = this.#options.host.get(shardId);
    if (own.type !== 'done' || equalBytes(own.hash, hash) || replica === undefined) return;
    const text = `State at index ${index} differs from that of a majority of the replicas`;
    this.#options.replicaCorrupted(replica, {
      before: replica.meta,
      error: new CorruptionError(text),
    });
  }

  forget(shardId: ShardId): void {
    this.#hashes.forget(shardId);
  }

  stop(): Promise<void> {
    return this.#hashes.stop();
  }

  #propose(shardId: ShardId, command: HashCommand, deadline: number): Promise<Uint8Array> {
    const replica = this.#options.host.userShard(shardId);
    if (replica === undefined) {
      const text = `Shard ${shardId} has no replica on this store`;
      return Promise.reject(new MatrixError('SHARD_NOT_FOUND', text));
    }
    return new Promise((resolve, reject) => {
      replica.propose(encodeHashCommand(command), { deadline, resolve, reject });
      this.#options.enqueue(replica);
    });
  }
}
