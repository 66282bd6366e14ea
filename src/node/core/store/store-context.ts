// The dependencies and callbacks that the components and services of a store share. Each picks the
// members it needs. `#connect` at the end of `store.ts` wires all callbacks in one place.

import type { KeyRange } from '../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import type { CorruptionError } from '../../../lib/kernel/corruption.ts';
import type { ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { SentMessage } from '../raft/messages.ts';
import type { ShardMeta } from '../shard/model/shard-meta.ts';
import type { KindOf } from '../shard/model/state-machine.ts';
import type { Reader } from '../shard/pending-reads.ts';
import type { Replica } from '../shard/replica.ts';
import type { CorruptRecordError } from '../storage/checksum.ts';
import type { Engine, WriteOperation } from '../storage/engine.ts';
import type { RecordReader } from '../storage/write-buffer.ts';
import type { ReplicaHost } from './replicas/replica-host.ts';

export interface StoreContext {
  readonly engine: Engine;
  readonly clock: Clock;
  readonly observer: Observer;
  readonly host: ReplicaHost;
  readonly kindOf: KindOf;
  /** NO_ID until Prophet has assigned an id. */
  storeId(): StoreId;
  /** Allocates consecutive ids from Prophet and resolves with the first. Rejects if it is down. */
  allocateIds(count: number, splitReason?: string): Promise<number>;

  // ---- store loop ------------------------------------------------------------------------------

  /** Reads the flushed state, including the batch that is still being written. */
  readonly flushed: RecordReader;
  /** Schedules a replica that may have work for the next turn. */
  enqueue(replica: Replica): void;
  /** Releases the reader once all entries committed so far are applied to the replica. */
  read(replica: Replica, reader: Reader): void;
  /** Adds writes that belong to no replica's Ready to the next turn. Resolves once durable. */
  submit(operations: readonly WriteOperation[]): Promise<void>;
  /** Resolves after every replica queued before this call has completed a new turn. */
  nextTurn(): Promise<void>;
  /** Sends a Raft message from this shard's local replica. */
  send(shardId: ShardId, message: SentMessage): void;

  // ---- events ----------------------------------------------------------------------------------

  /** The leader, members or range changed, or the replica was quarantined. Notifies Prophet. */
  shardChanged(shardId: ShardId): void;
  /** A split or Prophet has created this shard, and its local replica is open. */
  shardCreated(shardId: ShardId): void;
  /** The local replica may have been removed. Triggers a check with its group. */
  maybeStale(shardId: ShardId): void;
  /** The shard's local replica was closed and unregistered. */
  replicaDropped(shardId: ShardId): void;
  /** The replica found corruption and must be quarantined with the metadata in `found.before`. */
  replicaCorrupted(replica: Replica, found: FoundCorruption): void;
  /** A read outside the store loop found a record with a checksum mismatch. */
  recordCorrupted(shardId: ShardId, error: CorruptRecordError): void;
  /** The range was emptied of this many bytes of keys and values. */
  deleted(range: KeyRange, bytes: number): void;
  /** The disk failed or an invariant was violated. The process must exit. */
  failed(error: unknown): void;
}

export interface FoundCorruption {
  readonly before: ShardMeta;
  readonly error: CorruptionError;
}
