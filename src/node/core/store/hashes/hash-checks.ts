// The store's part of the consistency check (lesson 23, ADR 0014): proposes hash commands, reports
// the local hash, and quarantines a replica whose hash differs from the majority's.

import { equalBytes } from '../../../../lib/kernel/bytes.ts';
import { CorruptionError } from '../../../../lib/kernel/corruption.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { LogIndex, ReplicaId, ShardId } from '../../../../lib/kernel/ids.ts';
import {
  decodeHashResult,
  encodeHashCommand,
  type HashCommand,
} from '../../shard/hash-commands.ts';
import type { Effect } from '../../shard/turn.ts';
import type { StoreContext } from '../store-context.ts';
import { type HashResult, StateHashes, type StateHashesOptions } from './state-hashes.ts';

/** The consistency check interface that the store offers to the rest of the node. */
export interface ReplicaHashes {
  /**
   * Makes every replica of a locally led shard hash its state as of one entry, and resolves with
   * that entry's index. Fails with the same errors as a write.
   */
  compute(shardId: ShardId, deadline: number): Promise<LogIndex>;
  /** The local replica's hash. Also `pending` while the replica has not applied the entry yet. */
  at(request: ReplicaAtIndex): HashResult;
  /** Proposes the majority's hash. Each replica compares it, and is quarantined on a mismatch. */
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

  /** Must run directly after the turn that wrote the state, before any other write. */
  perform(effect: Effect & { readonly type: 'compute-hash' | 'verify-hash' }): void {
    if (effect.type === 'compute-hash') {
      this.#hashes.begin(effect.meta, effect.index);
      return;
    }
    const { shardId, index, hash } = effect;
    const own = this.#hashes.at(shardId, index);
    const replica = this.#options.host.get(shardId);
    if (own.type !== 'done' || equalBytes(own.hash, hash) || replica === undefined) return;
    const text = `State at index ${index} differs from the state of a majority of the replicas`;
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
