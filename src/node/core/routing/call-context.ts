// What accompanies a request on its way to the leader. Every call has one absolute deadline.

import type { ReadBudget } from '../../../lib/kernel/budget.ts';
import type { Place } from '../../../lib/kernel/place.ts';
import type { SessionStamp } from '../../../lib/kernel/write-session.ts';
import type { ShardMeta } from '../shard/model/shard-meta.ts';

export interface CallContext {
  /** An absolute time on the node's clock, in milliseconds. */
  readonly deadline: number;
  readonly signal?: AbortSignal;
  /** If set, an abort stops only further attempts, and the call waits for those in flight. */
  readonly awaitsAttempts?: boolean;
  /** If set, the call fails instead of retrying, even if its attempt is slow or finds no target. */
  readonly isSingleAttempt?: boolean;
  /**
   * The caller's session, which lets it retry a write on another node. Defaults to this node's
   * session.
   */
  readonly session?: SessionStamp;
  readonly guard?: RetryGuard | undefined;
  /** The memory budget for the result of a read. Without it, the result is not counted. */
  readonly budget?: ReadBudget | undefined;
  /** The size of the request's keys and values, if it is large. */
  readonly bytes?: number;
  /**
   * Whether the call waits or fails if its shard has no leader or its key has a stuck lock. Set it
   * for a call that holds no request slot. By default, a call waits within `StalledCalls` limits.
   */
  readonly whenStalled?: 'wait' | 'fail';
  /** This node's follower may serve the read, if the leader would not be faster (ADR 0069). */
  readonly allowsFollower?: boolean;
  /** While this node's replica knows no leader, it may serve the read from what it has applied. */
  readonly allowsStale?: boolean;
  /** Called if the request was forwarded. A client that goes to that node next time saves a hop. */
  readonly onForwarded?: (place: Place) => void;
}

/** Limits where a write is retried, for shards that do not inherit each other's sessions. */
export interface RetryGuard {
  /** An attempt at this shard is overdue, or has an unknown outcome. */
  mayHaveApplied(shard: ShardMeta): void;
  /** Called before each attempt. It may throw the error that ends the call. */
  check(shard: ShardMeta): void;
}

export function withinBudget<Result>(
  context: CallContext,
  read: () => Promise<Result>,
): Promise<Result> {
  return context.budget?.run(read, context) ?? read();
}
