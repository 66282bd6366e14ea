// The hooks through which a feature joins a store, for example to run jobs on leaders, maintain
// caches or pause proposals. The store calls services in the order of registration (ADR 0059).

import type { Timer } from '../../../lib/kernel/clock.ts';
import type { MatrixError } from '../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../lib/kernel/ids.ts';
import type { ShardKind, StateMachine } from '../shard/model/state-machine.ts';
import type { Replica } from '../shard/replica.ts';
import type { WriteOperation } from '../storage/engine.ts';

/** `Event` is what the machine's `takeEvents` returns. */
export interface ShardService<Machine extends StateMachine = StateMachine, Event = unknown> {
  /** The service gets the ticks and events of the shards of this kind. */
  readonly kind: ShardKind<Machine>;
  /** Called once the replicas are open. The store cancels the returned timers when it stops. */
  start?(): readonly Timer[];
  /** Called for each replica that is awake, unless it installs a snapshot. */
  onTick?(replica: Replica<Machine>): void;
  /** Called once the turn that applied the event's command is durable. */
  onEvent?(shardId: ShardId, event: Event): void;
  /** The leader, members or range of a shard of any kind have changed. */
  onChanged?(shardId: ShardId): void;
  /** The local replica of a shard of any kind has learned of a leader, even as a follower. */
  onLeader?(shardId: ShardId): void;
  /** The local replica of a shard of any kind was dropped. */
  onDropped?(shardId: ShardId): void;
  /** Reports completed writes to the engine, before any reader can see them. */
  onWritten?(operations: readonly WriteOperation[]): void;
  /** Called when a full disk suspends the store loop. The service must close engine snapshots. */
  onOutOfSpace?(): void;
  /** While true, the replica does not hibernate. */
  isBusy?(shardId: ShardId): boolean;
  /** While true, the leader keeps its proposals in their queue. */
  isPaused?(shardId: ShardId): boolean;
  /** Called while the store loop still runs. */
  beforeStop?(): Promise<void>;
  /** The service must reject its waiters with this error. */
  stop?(error: MatrixError): void;
}
