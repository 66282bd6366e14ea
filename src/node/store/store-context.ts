// What the parts of a store share, and what they tell each other through it. A part names what it
// needs of this; who hears of what is said in one place, at the end of `store.ts`.

import type { KeyRange } from '../../kernel/bytes.ts';
import type { Clock } from '../../kernel/clock.ts';
import type { CorruptionError } from '../../kernel/corruption.ts';
import type { ShardId, StoreId } from '../../kernel/ids.ts';
import type { Observer } from '../../kernel/observer.ts';
import type { SentMessage } from '../raft/messages.ts';
import type { ShardMeta } from '../shard/model/shard-meta.ts';
import type { Replica } from '../shard/replica.ts';
import type { CorruptRecordError } from '../storage/checksum.ts';
import type { Engine, WriteOperation } from '../storage/engine.ts';
import type { ReplicaHost } from './replicas/replica-host.ts';

export interface StoreContext {
  readonly engine: Engine;
  readonly clock: Clock;
  readonly observer: Observer;
  readonly host: ReplicaHost;
  /** NO_ID until Prophet has given one. */
  storeId(): StoreId;
  /** Consecutive new ids from Prophet. Resolves with the first, rejects when it does not answer. */
  allocateIds(count: number): Promise<number>;

  // ---- the turn --------------------------------------------------------------------------------

  /** Something has happened to this replica: it may have work for the next turn. */
  enqueue(replica: Replica): void;
  /** Writes beside the replicas, with the next turn. Resolves once durable. */
  submit(operations: readonly WriteOperation[]): Promise<void>;
  /** Resolves when everybody who was queued before this call has had a turn that began after it. */
  nextTurn(): Promise<void>;
  /** A Raft message of the replica of this shard. */
  send(shardId: ShardId, message: SentMessage): void;

  // ---- what has happened -----------------------------------------------------------------------

  /** Leader, members or range changed, or the replica went out of service: Prophet is told soon. */
  shardChanged(shardId: ShardId): void;
  /** A split has made this shard here, and its replica is open. */
  shardCreated(shardId: ShardId): void;
  /** The replica here may be no member of its group any more: its group is asked. */
  maybeStale(shardId: ShardId): void;
  /** The replica of this shard takes part in nothing any more. */
  replicaDropped(shardId: ShardId): void;
  /** This replica has met damage, and the shard is what it was `before`: it goes out of service. */
  replicaCorrupted(replica: Replica, found: FoundCorruption): void;
  /** A record that was read beside the turn does not fit its checksum. */
  recordCorrupted(shardId: ShardId, error: CorruptRecordError): void;
  /** So many bytes of keys and values were deleted from the range. */
  deleted(range: KeyRange, bytes: number): void;
  /** The disk failed, or an invariant is broken: the process must end. */
  failed(error: unknown): void;
}

export interface FoundCorruption {
  readonly before: ShardMeta;
  readonly error: CorruptionError;
}
