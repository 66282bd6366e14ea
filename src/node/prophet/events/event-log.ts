// The recent events that this member recorded as Prophet's leader. They explain the cluster to
// administrators, and nothing depends on them, so they are neither replicated nor persisted. The
// log outlives a term: readers merge the logs of all members (`admin/cluster-reports.ts`).

import type { Clock } from '../../../lib/kernel/clock.ts';
import { NO_ID, type ShardId, type StoreId, type Term } from '../../../lib/kernel/ids.ts';

export type EventType =
  | 'prophet-elected'
  | 'store-joined'
  | 'store-up'
  | 'store-disconnected'
  | 'store-down'
  | 'store-slow'
  | 'store-recovered'
  | 'store-draining'
  | 'store-drain-cancelled'
  | 'store-removed'
  | 'shard-split'
  | 'shard-merged'
  | 'keyspace-given-up'
  | 'operation-started'
  | 'operation-finished'
  | 'operation-failed'
  | 'repair-paused'
  | 'repair-resumed';

/** Orders all events of a cluster, because each term has at most one leader. */
export interface EventPosition {
  readonly term: Term;
  readonly sequence: number;
}

export interface ClusterEvent extends EventPosition {
  readonly wallMs: number;
  /** An `EventType`, or a type that a member of a newer release recorded. */
  readonly type: string;
  readonly isWarning: boolean;
  /** What happened, as a sentence. It never contains a key. */
  readonly message: string;
  /** Why it happened, or ''. */
  readonly reason: string;
  /** NO_ID if the event does not concern a shard. */
  readonly shardId: ShardId;
  /** NO_ID if the event does not concern a store. */
  readonly storeId: StoreId;
}

export type NewEvent = { readonly type: EventType; readonly message: string } & Partial<
  Pick<ClusterEvent, 'reason' | 'shardId' | 'storeId'>
>;

export interface EventQuery {
  readonly limit: number;
  readonly after: EventPosition;
}

/** The number of events that a member keeps, and that one query can return. */
export const EVENTS_MAX = 1000;
export const BEFORE_ALL_EVENTS: EventPosition = { term: 0, sequence: 0 };

const WARNINGS: ReadonlySet<EventType> = new Set<EventType>([
  'store-disconnected',
  'store-down',
  'store-slow',
  'operation-failed',
  'keyspace-given-up',
  'repair-paused',
]);

export class EventLog {
  readonly #clock: Clock;
  readonly #events: ClusterEvent[] = [];
  #sequence = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get events(): readonly ClusterEvent[] {
    return this.#events;
  }

  record(term: Term, event: NewEvent): void {
    this.#sequence += 1;
    this.#events.push({
      term,
      sequence: this.#sequence,
      wallMs: Math.floor(this.#clock.wallNow()),
      isWarning: WARNINGS.has(event.type),
      reason: '',
      shardId: NO_ID,
      storeId: NO_ID,
      ...event,
    });
    if (this.#events.length > EVENTS_MAX) this.#events.shift();
  }
}

/**
 * Returns events oldest first. Without a position it selects the newest ones. With a position it
 * selects those right after it, so that a reader who follows the log skips none.
 */
export function selectEvents(
  events: readonly ClusterEvent[],
  { limit, after }: EventQuery,
): readonly ClusterEvent[] {
  const selected = events.filter((event) => comparePositions(event, after) > 0);
  const first = after.term === BEFORE_ALL_EVENTS.term ? Math.max(0, selected.length - limit) : 0;
  return selected.sort(comparePositions).slice(first, first + limit);
}

function comparePositions(a: EventPosition, b: EventPosition): number {
  return a.term - b.term || a.sequence - b.sequence;
}
