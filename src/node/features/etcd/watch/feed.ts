// A node's copy of the newest events of one keyspace, which all its watches share. One poll fills
// it, at the node's own replica or else at the leader. The feed holds only complete revisions.

import { search } from '../../../../lib/collections/binary-search.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { ByteArena } from '../../../../lib/kernel/byte-arena.ts';
import { toMapKey } from '../../../../lib/kernel/bytes.ts';
import { type Clock, sleep } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Event, KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import type { ResponseHeader } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceHistoryPage } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { KeyspaceRouter, Reply } from '../client/keyspace-router.ts';
import type { LeaderMonitor } from '../client/leader-monitor.ts';
import { sizeOfEvent } from '../events.ts';
import { HISTORY_WAIT_MS } from '../leader/keyspace-leader.ts';
import { after, type IndexRange } from '../state/positions.ts';

export interface FeedOptions {
  readonly clock: Clock;
  readonly router: KeyspaceRouter;
  readonly leaders: LeaderMonitor;
  readonly keyspace: string;
  /** The feed starts after this header's revision. */
  readonly header: ResponseHeader;
  readonly authTag: number;
  /** The limit on the size of the events that the feed keeps. */
  readonly bytesMax: () => number;
}

export interface FeedEvent {
  readonly key: string;
  readonly revision: number;
  readonly event: Event;
}

/** A poll fails if it takes this much longer than its wait. */
const OVERDUE_MS = 3000;
const RETRY_MS = 100;
/** The heap memory of an event's objects. */
const EVENT_OVERHEAD_BYTES = 512;

/** Invariant: `#events` has all events from `firstRevision` up to the revision of `header`. */
export class Feed {
  /** The header at the feed's newest revision, which never decreases. */
  header: ResponseHeader;
  firstRevision: number;
  /** Identifies the users and roles at the revision of `header`, or later ones. */
  authTag: number;
  isLeaderless = false;
  /** Ends the watches, for example because the keyspace was deleted. */
  failure: unknown;
  readonly listeners = new Set<() => void>();
  readonly #options: FeedOptions;
  readonly #closed = new AbortController();
  readonly #arena = new ByteArena();
  #events: FeedEvent[] = [];
  #bytes = 0;
  /** The sorted keys of the last poll, which are those of all events from its revision on. */
  #newest = { revision: Number.POSITIVE_INFINITY, keys: [] as string[] };

  constructor(options: FeedOptions) {
    this.#options = options;
    this.header = options.header;
    this.authTag = options.authTag;
    this.firstRevision = options.header.revision + 1;
  }

  start(): void {
    this.#follow().catch((error: unknown) => this.close(error));
  }

  close(failure: unknown): void {
    this.failure ??= failure;
    this.#closed.abort();
    this.#notify();
  }

  /** The caller must finish iterating before the feed changes. */
  *eventsFrom(revision: number): Generator<FeedEvent> {
    const first = search(this.#events.length, (at) => this.#eventAt(at).revision < revision);
    for (let at = first; at < this.#events.length; at += 1) yield this.#eventAt(at);
  }

  /** A fast test for watches that keep up. False means no event in the range from `revision` on. */
  mayConcern({ start, end }: IndexRange, revision: number): boolean {
    const { keys } = this.#newest;
    if (revision < this.#newest.revision) return true;
    const first = keys[search(keys.length, (at) => must(keys[at], 'A key must exist') < start)];
    return first !== undefined && first < end;
  }

  async #follow(): Promise<void> {
    const { clock, router, leaders, keyspace } = this.#options;
    const { signal } = this.#closed;
    while (!signal.aborted) {
      const deadline = clock.now() + HISTORY_WAIT_MS + OVERDUE_MS;
      const value = {
        from: after(this.header.revision),
        lastRevision: 0,
        watch: undefined,
        reader: 0,
        pageBytes: 0,
      };
      const context = {
        keyspace,
        deadline,
        signal,
        whenStalled: 'wait',
        allowsFollower: true,
      } as const;
      try {
        this.#add(await router.read({ case: 'history', value }, 'history', context));
        this.isLeaderless = false;
      } catch (error) {
        if (!(error instanceof MatrixError)) throw error;
        if (signal.aborted) return;
        // A slow leader must not end the watches, or their clients add load by listing again.
        this.isLeaderless = error.code !== 'OVERLOADED' && !(await leaders.hasLeader(keyspace));
        await sleep(clock, RETRY_MS, signal);
      }
      this.#notify();
    }
  }

  #add({ header, value, authTag }: Reply<KeyspaceHistoryPage>): void {
    const { events, next, compacted } = value;
    this.authTag = authTag;
    if (compacted > 0 || next?.subRevision !== 0) {
      // The next revision is trimmed or exceeds a page. Skip it: each watch then asks the leader.
      this.header = compacted > 0 ? header : { ...header, revision: this.header.revision + 1 };
      this.#dropBefore(this.header.revision + 1);
      return;
    }
    if (events.length === 0) this.#dropBefore(this.header.revision + 1);
    const excess =
      this.#bytes + this.#events.length * EVENT_OVERHEAD_BYTES - this.#options.bytesMax();
    if (excess > 0) this.#dropBefore(this.#eventAt(this.#events.length >> 1).revision + 1);
    const keys: string[] = [];
    for (const event of events) {
      if (event.kv === undefined) throw new MatrixError('INTERNAL', 'An event has no key');
      const key = toMapKey(event.kv.key);
      const own = {
        ...event,
        kv: this.#own(event.kv),
        prevKv: event.prevKv && this.#own(event.prevKv),
      };
      this.#events.push({ key, revision: event.kv.modRevision, event: own });
      this.#bytes += sizeOfEvent(event);
      keys.push(key);
    }
    this.#newest = { revision: this.header.revision + 1, keys: keys.sort() };
    this.header = { ...header, revision: Math.max(this.header.revision, next.revision - 1) };
  }

  /** Copies the key and value, because a view would retain its whole frame or buffer pool. */
  #own(kv: KeyValue): KeyValue {
    return { ...kv, key: this.#arena.copy(kv.key), value: this.#arena.copy(kv.value) };
  }

  #eventAt(at: number): FeedEvent {
    return must(this.#events[at], 'The index of an event must be within the feed');
  }

  #dropBefore(revision: number): void {
    this.#events = [...this.eventsFrom(revision)];
    this.#bytes = this.#events.reduce((sum, { event }) => sum + sizeOfEvent(event), 0);
    this.firstRevision = revision;
  }

  #notify(): void {
    for (const listener of this.listeners) listener();
  }
}
