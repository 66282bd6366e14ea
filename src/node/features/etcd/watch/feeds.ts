// The feeds of a node, and the limits that all its watches share: on their memory, and on the
// reads of watches that have fallen behind their feed (etcd: unsynced watchers).

import { SharedLimit } from '../../../../lib/collections/shared-limit.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import type { Event } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import type { WatchCreateRequest } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { FairQueue } from '../client/fair-queue.ts';
import type { KeyspaceContext, KeyspaceRouter, Reply } from '../client/keyspace-router.ts';
import type { LeaderMonitor } from '../client/leader-monitor.ts';
import { etcdError } from '../etcd-error.ts';
import { HELD_BYTES_MAX } from '../etcd-limits.ts';
import { sizeOfEvent } from '../events.ts';
import { type ListCursor, PagedList } from '../large-response.ts';
import { after, type Position } from '../state/positions.ts';
import type { UsageMeter } from '../usage/usage-meter.ts';
import { Feed } from './feed.ts';

export interface FeedsOptions {
  readonly clock: Clock;
  readonly router: KeyspaceRouter;
  readonly leaders: LeaderMonitor;
  readonly usage: UsageMeter;
}

/** The events of one watch, for complete revisions. */
export interface BacklogPage {
  readonly events: readonly Event[];
  readonly lastRevision: number;
  /** Set instead of the others if the history no longer reaches back to the watch. */
  readonly compacted?: number;
  /** Set instead of `events` if the first revision is too large to hold. It is then the last. */
  readonly isLarge?: boolean;
}

export interface Backlog {
  readonly watch: WatchCreateRequest;
  /** See `KeyspaceRouter.newReader`. */
  readonly reader: number;
  readonly firstRevision: number;
  readonly lastRevision: number;
}

interface LargeRevision {
  readonly events: PagedList<Event>;
  /** The number of events, once they have been read. */
  count(): number;
}

const MIB = 1024 * 1024;
/** The memory for the events of all feeds together, and of a single feed. */
const FEEDS_BYTES = 16 * MIB;
const FEED_BYTES_MAX = 4 * MIB;
const WATCHES_BYTES_MAX = 64 * MIB;
/** The memory of a watch, in addition to its keys. */
const WATCH_BYTES = 512;
/** The concurrent history reads for lagging watches. One keyspace gets at most half. */
const BACKLOG_READS_CAPACITY = 16;

export class Feeds {
  readonly #options: FeedsOptions;
  readonly #feeds = new Map<string, Feed>();
  readonly #reads: FairQueue;
  readonly #watchBytes = new SharedLimit(WATCHES_BYTES_MAX);

  constructor(options: FeedsOptions) {
    this.#options = options;
    this.#reads = new FairQueue({ clock: options.clock, capacity: BACKLOG_READS_CAPACITY });
  }

  /** A new feed starts after the revision of `header`, which must be recent. */
  join(keyspace: string, { header, authTag }: Reply<unknown>, listener: () => void): Feed {
    let feed = this.#feeds.get(keyspace);
    if (feed === undefined || feed.failure !== undefined) {
      const bytesMax = (): number => this.#feedBytesMax();
      feed = new Feed({ ...this.#options, keyspace, header, authTag, bytesMax });
      this.#feeds.set(keyspace, feed);
      feed.start();
    }
    // The leader has just sent the header, while an idle keyspace's poll takes seconds to return.
    feed.isLeaderless = false;
    feed.listeners.add(listener);
    return feed;
  }

  leave(keyspace: string, feed: Feed, listener: () => void): void {
    feed.listeners.delete(listener);
    if (feed.listeners.size > 0) return;
    feed.close(etcdError('stopped'));
    if (this.#feeds.get(keyspace) === feed) this.#feeds.delete(keyspace);
  }

  close(): void {
    for (const feed of this.#feeds.values()) feed.close(etcdError('stopped'));
  }

  /** Returns false if the node has no memory for another watch of this keyspace. */
  admit(keyspace: string, watch: WatchCreateRequest): boolean {
    if (!this.#watchBytes.take(keyspace, sizeOfWatch(watch))) return false;
    this.#options.usage.addWatches(keyspace, 1);
    return true;
  }

  release(keyspace: string, watch: WatchCreateRequest): void {
    this.#watchBytes.release(keyspace, sizeOfWatch(watch));
    this.#options.usage.addWatches(keyspace, -1);
  }

  /** Reads at least one revision. With a budget, call it inside `budget.run`. */
  readBacklog(backlog: Backlog, { budget, ...context }: KeyspaceContext): Promise<BacklogPage> {
    const { watch, reader, firstRevision, lastRevision } = backlog;
    return this.#reads.run(context, async () => {
      const events: Event[] = [];
      let bytes = 0;
      for (let from: Position = { revision: firstRevision, subRevision: 0 }; ;) {
        const value = { from, lastRevision, watch, reader, pageBytes: budget?.pieceBytes ?? 0 };
        // Only the leader can keep the history for the rest of a revision.
        const where = { ...context, allowsFollower: from.subRevision === 0 };
        const { value: page } = await this.#options.router.backlog(value, where);
        if (page.compacted > 0) return { events: [], lastRevision: 0, compacted: page.compacted };
        events.push(...page.events);
        bytes = page.events.reduce((sum, event) => sum + sizeOfEvent(event), bytes);
        from = page.next ?? from;
        if (from.subRevision !== 0) {
          if (bytes <= HELD_BYTES_MAX) continue;
          return { events: [], lastRevision: firstRevision, isLarge: true };
        }
        budget?.claim(bytes);
        return { events, lastRevision: from.revision - 1 };
      }
    });
  }

  /** The events of a revision for which `readBacklog` has returned `isLarge`. */
  eventsOf(watch: WatchCreateRequest, revision: number, reader: number): LargeRevision {
    let count = 0;
    const events = new PagedList((): ListCursor<Event> => {
      let from = after(revision - 1);
      count = 0;
      return {
        get isDone() {
          return from.revision > revision;
        },
        next: async ({ budget, ...context }) => {
          const pageBytes = budget?.pieceBytes ?? 0;
          const value = { from, lastRevision: revision, watch, reader, pageBytes };
          const read = () => this.#options.router.backlog(value, context);
          const { value: page } = await this.#reads.run(context, read);
          if (page.compacted > 0) throw etcdError('compacted');
          budget?.claim(page.events.reduce((sum, event) => sum + sizeOfEvent(event), 0));
          from = page.next ?? from;
          count += page.events.length;
          return page.events;
        },
      };
    });
    return { events, count: () => count };
  }

  /** The feeds that keep no events take no share. */
  #feedBytesMax(): number {
    let sharers = 0;
    for (const { subscriptions } of this.#feeds.values()) if (subscriptions.bytes > 0) sharers += 1;
    return Math.min(FEED_BYTES_MAX, FEEDS_BYTES / sharers);
  }
}

/** A watch holds each of its keys as bytes and as a string. */
function sizeOfWatch({ key, rangeEnd }: WatchCreateRequest): number {
  return WATCH_BYTES + 2 * (key.length + rangeEnd.length);
}
