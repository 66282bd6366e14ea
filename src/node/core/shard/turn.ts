// A replica's view of one turn of the store loop: a write batch that all replicas share, messages
// that may be sent before the write, and effects that the store executes after it.

import type { LogIndex, ReplicaId, ShardId } from '../../../lib/kernel/ids.ts';
import type { SentMessage, SnapshotMeta } from '../raft/messages.ts';
import type { ShardMeta } from './model/shard-meta.ts';
import type { ApplyBatch, ShardKind } from './model/state-machine.ts';

/** An action that the store executes for a replica once the turn is durable. */
export type Effect =
  | {
      readonly type: 'split';
      readonly parent: ShardId;
      readonly created: readonly ShardMeta[];
      readonly wasLeader: boolean;
    }
  /** The replica applies nothing more until the store calls `admitMerge`. */
  | { readonly type: 'merge-pending'; readonly shardId: ShardId }
  | { readonly type: 'merged'; readonly shardId: ShardId }
  /** The replica was removed from its group. Its tombstone is in the batch. */
  | { readonly type: 'removed'; readonly shardId: ShardId; readonly meta: ShardMeta }
  | { readonly type: 'snapshot-wanted'; readonly shardId: ShardId; readonly to: ReplicaId }
  /** Raft accepted the staged snapshot, which must now be installed. */
  | { readonly type: 'install'; readonly shardId: ShardId; readonly snapshot: SnapshotMeta }
  /** Log compaction deleted this many bytes. */
  | { readonly type: 'log-cut'; readonly shardId: ShardId; readonly bytes: number }
  /** The turn's batch holds the shard's state as of exactly this entry. */
  | { readonly type: 'compute-hash'; readonly meta: ShardMeta; readonly index: LogIndex }
  /** A majority of the group computed this hash at this index. */
  | {
      readonly type: 'verify-hash';
      readonly shardId: ShardId;
      readonly index: LogIndex;
      readonly hash: Uint8Array;
    }
  /** Applied commands deleted this many bytes of keys and values. */
  | { readonly type: 'data-deleted'; readonly shardId: ShardId; readonly bytes: number }
  /** An event of the state machine, for the services of its kind. */
  | {
      readonly type: 'event';
      readonly shardId: ShardId;
      readonly kind: ShardKind;
      readonly event: unknown;
    }
  /** The replica has learned of a leader, for which calls may be waiting. */
  | { readonly type: 'leader'; readonly shardId: ShardId }
  /** The leader, members or range changed, which must be reported to Prophet. */
  | { readonly type: 'changed'; readonly shardId: ShardId };

export interface Turn {
  /** Writes without `inLog` may reach the disk later, unless a replica calls `checkpoint`. */
  readonly batch: ApplyBatch;
  /** Sends a message without waiting for the write. */
  send(shardId: ShardId, message: SentMessage): void;
  effect(effect: Effect): void;
  /**
   * Makes the turn's state durable as well as its log. Required when the turn changes a replica's
   * identity, members or range.
   */
  checkpoint(): void;
  /**
   * Reserves the range of a shard whose initial state a split is writing. The reservation lasts
   * from the end of the parent's `collect` until the new replica is open, so that early messages
   * cannot create a second Raft instance. An existing uninitialised replica is dropped, but its
   * durable vote is kept.
   */
  reserve(meta: ShardMeta): void;
}
