// Sends the events and the progress of one stream's watches. Each watch has a cursor that only
// grows, and one round runs at a time. So a watch never goes back in time (etcd#15271), and
// progress never overtakes an event (etcd#15220).

import { type Clock, sleep } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Series } from '../../../../lib/kernel/observer.ts';
import { ITEM_COST, RECORD_COST, type Steps } from '../../../../lib/kernel/steps.ts';
import type { Event } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import type {
  WatchCreateRequest,
  WatchResponseInit,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { type EtcdCall, type ResponseSink, readPages, runBudgeted } from '../etcd-call.ts';
import { etcdError, failureOf } from '../etcd-error.ts';
import { pageBytesOf } from '../etcd-limits.ts';
import type { Items } from '../large-response.ts';
import type { ThreadShare } from '../thread-share.ts';
import { type Batch, encodeEvent, fragmentsOf } from './encoded-events.ts';
import { backOff, type Feed } from './feed.ts';
import type { Feeds } from './feeds.ts';
import type { Subscriber } from './subscriptions.ts';

export interface EventSenderOptions {
  readonly clock: Clock;
  readonly feeds: Feeds;
  readonly thread: ThreadShare;
  readonly call: EtcdCall;
  readonly sink: ResponseSink<WatchResponseInit>;
  readonly feed: Feed;
  readonly sentEvents: Series | undefined;
  /** One id is enough, because the stream reads for one watch at a time. */
  readonly reader: number;
  readonly watches: ReadonlyMap<bigint, Watch>;
  cancel(watch: Watch, reason: CancelReason): void;
}

export interface Watch extends Subscriber {
  readonly id: bigint;
  readonly request: WatchCreateRequest;
  /** The keyspace's compacted revision and current revision when the watch was created. */
  readonly compacted: number;
  readonly createdAt: number;
  /** No event was sent since the last periodic progress notification. */
  isQuiet: boolean;
  /** The tag of the last permission check. The watch gets no events while the feed's differs. */
  authTag: number;
}

export type CancelReason = Pick<WatchResponseInit, 'compactRevision' | 'cancelReason'>;

/** The id in a response that concerns all watches of the stream, or none. */
export const NO_WATCH = -1n;
/** From this lag on, a response has the events of several revisions. */
const BEHIND_REVISIONS = 16;
/**
 * So it has if this many watches of a stream have events at once. The stream then pauses, as a full
 * one does in etcd, because a response costs both sides several times as much as an event in it.
 */
const CROWD_WATCHES = 16;
const CROWD_PAUSE_MS = 25;

export class EventSender {
  /** The watches that are not idle. */
  readonly due = new Set<Watch>();
  /**
   * The revisions that the responses to the oldest and the newest open progress request must reach.
   * Kubernetes repeats its request every 100 ms, so a lagging feed may never reach the newest.
   */
  requestedProgress: { readonly oldest: number; readonly newest: number } | undefined;
  isProgressDue = false;
  /** Set while a large revision is sent, between whose pages no other response may come. */
  sendingLarge: Promise<void> | undefined;
  readonly #options: EventSenderOptions;

  constructor(options: EventSenderOptions) {
    this.#options = options;
  }

  isUnchecked({ authTag }: Watch): boolean {
    const { feed, call } = this.#options;
    return authTag !== feed.authTag && call.identity !== undefined;
  }

  requestProgress(revision: number): void {
    const { oldest = revision } = this.requestedProgress ?? {};
    this.requestedProgress = { oldest, newest: revision };
  }

  /** Sends one batch of events to each watch that is due, and then any progress. */
  async sendRound(): Promise<void> {
    const { clock, call, sink, thread } = this.#options;
    const watches = [...this.due].reverse();
    const isCrowded = watches.filter(hasEvents).length >= CROWD_WATCHES;
    while (watches.length > 0) {
      const blocked = await thread.run(call.keyspace, this.#sendFromFeed(watches, isCrowded));
      if (blocked === undefined) break;
      await sink.ready();
      if (call.signal.aborted) return;
      // The client decides how long a wait lasts, and may have lost its permission meanwhile.
      call.authorize();
      if (!hasBacklog(blocked)) watches.push(blocked);
      else if (this.#mayServe(blocked)) {
        await this.#sendBacklog(blocked);
        call.authorize();
      }
    }
    // Progress notifications must not pile up for a client that does not read.
    await sink.ready();
    if (this.isProgressDue || this.requestedProgress !== undefined)
      await thread.run(call.keyspace, this.#sendProgress());
    if (isCrowded) await sleep(clock, CROWD_PAUSE_MS, call.signal);
  }

  #mayServe(watch: Watch): boolean {
    return this.due.has(watch) && !this.isUnchecked(watch);
  }

  /** Serves watches from the end of the list, and returns one that must wait or read a backlog. */
  *#sendFromFeed(watches: Watch[], isCrowded: boolean): Steps<Watch | undefined> {
    const { sink, feed } = this.#options;
    const { subscriptions } = feed;
    for (let watch = watches.pop(); watch !== undefined; watch = watches.pop()) {
      if (!this.#mayServe(watch)) continue;
      let cost = ITEM_COST;
      if (watch.next <= subscriptions.revision) {
        if (hasBacklog(watch) || sink.ready() !== undefined) return watch;
        // As in etcd, a watch that keeps up gets a response for each revision. Clients rely on it.
        const lag = subscriptions.revision - watch.next;
        const isBehind = isCrowded || watch.next <= watch.createdAt || lag >= BEHIND_REVISIONS;
        const bytesMax = isBehind ? pageBytesOf(sink.pieceBytes) : 1;
        cost += this.#send(watch, subscriptions.read(watch, bytesMax));
      }
      if (watch.next > subscriptions.revision) {
        this.due.delete(watch);
        subscriptions.setIdle(watch);
      }
      yield cost;
    }
    return undefined;
  }

  async #sendBacklog(watch: Watch): Promise<void> {
    const { clock, feeds, call, sink, feed, reader, cancel } = this.#options;
    const lastRevision = feed.header.revision;
    const backlog = { watch: watch.request, reader, firstRevision: watch.next, lastRevision };
    const startedAt = clock.now();
    let isLarge = false;
    try {
      await runBudgeted({ clock, call, sink }, async (context) => {
        const page = await feeds.readBacklog(backlog, context);
        if (!this.due.has(watch)) return;
        isLarge = page.isLarge === true;
        if (page.compacted !== undefined) cancel(watch, { compactRevision: page.compacted });
        else if (!isLarge) this.#send(watch, { ...page, events: encodeFor(watch, page.events) });
      });
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      await backOff(clock, startedAt, call.signal);
    }
    if (!isLarge || !this.due.has(watch)) return;
    this.sendingLarge = this.#sendLarge(watch).finally(() => {
      this.sendingLarge = undefined;
    });
    await this.sendingLarge;
  }

  /** Sends the watch's next revision page by page, as fragments or as one response. */
  async #sendLarge(watch: Watch): Promise<void> {
    const { clock, feeds, call, sink, feed, reader, cancel } = this.#options;
    const { id: watchId, request, next: revision } = watch;
    const prevKv = wantsPrevKv(watch, revision);
    const { events, count } = feeds.eventsOf({ ...request, prevKv }, revision, reader);
    const header = { ...feed.header, revision };
    const sendPage = (page: Items<Event>, isLast: boolean): void => {
      if (page.length === 0 && !isLast) return;
      const parts = fragmentsOf(encodeFor(watch, page), request);
      for (const part of parts)
        sink.send({ header, watchId, events: part, fragment: !isLast || part !== parts.at(-1) });
    };
    try {
      if (request.fragment) await readPages(events, { clock, call, sink }, sendPage);
      else await sink.sendLarge({ header, watchId, events }, call);
      this.#options.sentEvents?.record(count());
      watch.next = revision + 1;
      watch.isQuiet = false;
    } catch (error) {
      if (call.signal.aborted) return;
      const failure = failureOf(error);
      if (failure === 'responseTooLarge') {
        cancel(watch, { cancelReason: 'The events of one revision exceed 2 GiB' });
        return;
      }
      call.authorize();
      // The client may have a part of the revision. This error makes it resume on a new stream.
      throw error instanceof MatrixError || failure === 'compacted' ? etcdError('timeout') : error;
    }
  }

  /** Returns the cost. */
  #send(watch: Watch, { events, lastRevision }: Batch): number {
    const { sink, feed, sentEvents } = this.#options;
    watch.next = lastRevision + 1;
    if (events.length === 0) return 0;
    sentEvents?.record(events.length);
    watch.isQuiet = false;
    // Some clients resume after the revision of the header, so it must not be ahead of the events.
    const header = { ...feed.header, revision: lastRevision };
    const parts = fragmentsOf(events, watch.request);
    let cost = events.length * ITEM_COST;
    for (const part of parts) {
      sink.send({ header, watchId: watch.id, events: part, fragment: part !== parts.at(-1) });
      cost += RECORD_COST + part.bytes;
    }
    return cost;
  }

  *#sendProgress(): Steps<void> {
    const { sink, watches, feed } = this.#options;
    const { header } = feed;
    const { revision } = header;
    // A client would resume a watch that starts in the future too early (etcd#20221).
    const isCurrent = ({ isIdle, next, request }: Watch): boolean =>
      isIdle && next <= revision + 1 && request.startRevision <= revision;
    const { requestedProgress: requested } = this;
    const isRequested = requested !== undefined && revision >= requested.oldest;
    if (isRequested && this.due.size === 0 && watches.values().every(isCurrent)) {
      this.requestedProgress = undefined;
      if (requested.newest > revision) this.requestProgress(requested.newest);
      if (watches.size > 0) sink.send({ header, watchId: NO_WATCH });
    }
    if (!this.isProgressDue) return;
    this.isProgressDue = false;
    for (const watch of watches.values()) {
      const isWanted = watch.request.progressNotify && watch.isQuiet;
      if (isWanted && isCurrent(watch)) sink.send({ header, watchId: watch.id });
      watch.isQuiet = true;
      yield isWanted ? RECORD_COST : ITEM_COST;
    }
  }
}

function hasEvents({ subscription, next }: Watch): boolean {
  return (subscription.events.at(-1)?.revision ?? 0) >= next;
}

/** The feed's events do not suit the compacted revision, because it needs another encoding. */
function hasBacklog({ subscription, next, compacted }: Watch): boolean {
  return next < subscription.firstRevision || next === compacted;
}

/** As in etcd, events of the compacted revision have no `prevKv`. Kubernetes relies on that. */
function wantsPrevKv({ request, compacted }: Watch, revision: number | undefined): boolean {
  return request.prevKv && revision !== compacted;
}

function encodeFor(watch: Watch, events: Iterable<Event>): Uint8Array[] {
  return Array.from(events, (event) =>
    encodeEvent(event, { prevKv: wantsPrevKv(watch, event.kv?.modRevision) }),
  );
}
