// Passes the events of a keyspace to the watches that want them. An event costs nothing for the
// other watches, and is kept only until its own have sent it.
//
// A watch is either idle or due. An idle one has sent all its events up to `revision`, and follows
// that revision without being visited. Its first event makes it due, until its stream serves it.

import { search } from '../../../../lib/collections/binary-search.ts';
import { type Interval, IntervalTree } from '../../../../lib/collections/interval-tree.ts';
import { assert, must } from '../../../../lib/kernel/assert.ts';
import { toMapKey } from '../../../../lib/kernel/bytes.ts';
import type { Event } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import type { WatchCreateRequest } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { ITEM_BYTES } from '../etcd-limits.ts';
import { wantedTypesOf, wantsType } from '../events.ts';
import { rangeOf } from '../state/positions.ts';
import { type Batch, encodeEvent } from './encoded-events.ts';

export interface Subscriber {
  readonly subscription: Subscription;
  /** The first revision that has not been sent yet. It is not updated while the watch is idle. */
  next: number;
  isIdle: boolean;
  onDue(subscriber: this): void;
}

/** What all watches with the same range, filters and `prevKv` share. */
export interface Subscription extends Interval {
  readonly prevKv: boolean;
  readonly subscribers: Set<Subscriber>;
  idleCount: number;
  /** All its events from `firstRevision` on. */
  readonly events: SharedEvent[];
  firstRevision: number;
}

interface SharedEvent {
  readonly revision: number;
  readonly encoded: Uint8Array;
  /** The subscriptions that keep it. */
  holders: number;
}

/** The heap memory of an event's objects, and of a reference to it. */
const EVENT_OVERHEAD_BYTES = 384;
const REFERENCE_BYTES = 8;
/** Bounds the time that one page takes if it matches thousands of different ranges. */
const MATCHES_MAX = 256 * 1024;
/** The bit of `variant` above those of `wantedTypesOf`. */
const PREV_KV = 4;

export class Subscriptions {
  /** The newest revision that has been published. */
  revision: number;
  /** The memory of the events. */
  bytes = 0;
  readonly #tree = new IntervalTree<Subscription>();
  /** The subscriptions that have events. */
  readonly #holding = new Set<Subscription>();

  constructor(revision: number) {
    this.revision = revision;
  }

  /** The new watch is due. */
  add<Watch extends Subscriber>(
    request: WatchCreateRequest,
    create: (subscription: Subscription) => Watch,
  ): Watch {
    const { prevKv } = request;
    const { start, end } = rangeOf(request);
    const variant = wantedTypesOf(request) | (prevKv ? PREV_KV : 0);
    let subscription = this.#tree.get({ start, end, variant });
    if (subscription === undefined) {
      subscription = {
        start,
        end,
        variant,
        prevKv,
        subscribers: new Set(),
        idleCount: 0,
        events: [],
        firstRevision: this.revision + 1,
      };
      this.#tree.add(subscription);
    }
    const watch = create(subscription);
    assert(!watch.isIdle, 'A new watch must be due');
    subscription.subscribers.add(watch);
    return watch;
  }

  remove(watch: Subscriber): void {
    const { subscription } = watch;
    assert(subscription.subscribers.has(watch), 'A watch must be removed only once');
    subscription.subscribers.delete(watch);
    if (watch.isIdle) subscription.idleCount -= 1;
    this.#dropIfSent(subscription);
    if (subscription.subscribers.size === 0) this.#tree.delete(subscription);
  }

  setIdle(watch: Subscriber): void {
    assert(!watch.isIdle && watch.next > this.revision, 'Only a watch that is current can be idle');
    watch.isIdle = true;
    watch.subscription.idleCount += 1;
    this.#dropIfSent(watch.subscription);
  }

  /** Whole revisions until they fill `bytesMax`. The subscription must reach back to the watch. */
  read({ subscription, next }: Subscriber, bytesMax: number): Batch {
    const { events: kept, firstRevision } = subscription;
    assert(next >= firstRevision, 'A watch that has fallen behind must read its backlog');
    const events: Uint8Array[] = [];
    let [bytes, lastRevision] = [0, 0];
    for (let at = countBefore(kept, next); at < kept.length; at += 1) {
      const { revision, encoded } = eventAt(kept, at);
      if (bytes >= bytesMax && revision > lastRevision) return { events, lastRevision };
      events.push(encoded);
      bytes += ITEM_BYTES + encoded.length;
      lastRevision = revision;
    }
    return { events, lastRevision: this.revision };
  }

  /** Takes all events after the last revision and up to this one, in order. */
  publish(events: readonly Event[], revision: number): void {
    assert(revision >= this.revision, 'A feed must not go back in time');
    let matches = 0;
    for (const event of events) {
      const { key, modRevision } = must(event.kv, 'The feed must check its events');
      const found = this.#tree.containing(toMapKey(key));
      matches += found.length;
      if (matches > MATCHES_MAX) {
        this.skip(revision);
        return;
      }
      if (found.length > 0) this.#distribute(event, modRevision, found);
    }
    this.revision = revision;
  }

  /** Moves on without the events, so each watch must read them as its backlog. */
  skip(revision: number): void {
    this.wakeAll();
    this.revision = revision;
    for (const subscription of this.#tree) {
      this.#drop(subscription);
      subscription.firstRevision = revision + 1;
    }
  }

  wakeAll(): void {
    for (const subscription of this.#tree) wake(subscription, this.revision + 1);
  }

  /** Drops the oldest events beyond this size. A watch that still needs them has a backlog. */
  trim(bytesMax: number): void {
    while (this.bytes > bytesMax) {
      let oldest = this.revision;
      for (const { events } of this.#holding) oldest = Math.min(oldest, events[0]?.revision ?? 0);
      const middle = oldest + Math.floor((this.revision - oldest) / 2);
      for (const subscription of this.#holding) this.#drop(subscription, middle);
    }
  }

  #distribute(event: Event, revision: number, subscriptions: readonly Subscription[]): void {
    let plain: SharedEvent | undefined;
    let whole: SharedEvent | undefined;
    for (const subscription of subscriptions) {
      if (!wantsType(subscription.variant, event.type)) continue;
      const prevKv = subscription.prevKv && event.prevKv !== undefined;
      const shared = (prevKv ? whole : plain) ?? this.#share(event, revision, prevKv);
      if (prevKv) whole = shared;
      else plain = shared;
      shared.holders += 1;
      this.bytes += REFERENCE_BYTES;
      if (subscription.events.push(shared) === 1) this.#holding.add(subscription);
      // Not the event's revision, because `skip` may still cut this page short.
      wake(subscription, this.revision + 1);
    }
  }

  #share(event: Event, revision: number, prevKv: boolean): SharedEvent {
    const encoded = encodeEvent(event, { prevKv, isKept: true });
    this.bytes += EVENT_OVERHEAD_BYTES + encoded.length;
    return { revision, encoded, holders: 0 };
  }

  #dropIfSent(subscription: Subscription): void {
    const { events, idleCount, subscribers } = subscription;
    if (events.length > 0 && idleCount === subscribers.size) this.#drop(subscription);
  }

  #drop(subscription: Subscription, lastRevision = this.revision): void {
    const { events } = subscription;
    for (const event of events.splice(0, countBefore(events, lastRevision + 1))) {
      assert(event.holders > 0, 'A kept event must count its subscription');
      event.holders -= 1;
      this.bytes -= REFERENCE_BYTES;
      if (event.holders === 0) this.bytes -= EVENT_OVERHEAD_BYTES + event.encoded.length;
      subscription.firstRevision = event.revision + 1;
    }
    if (events.length === 0) this.#holding.delete(subscription);
  }
}

function eventAt(events: readonly SharedEvent[], at: number): SharedEvent {
  return must(events[at], 'The index of an event must be within its subscription');
}

function countBefore(events: readonly SharedEvent[], revision: number): number {
  return search(events.length, (at) => eventAt(events, at).revision < revision);
}

function wake(subscription: Subscription, revision: number): void {
  if (subscription.idleCount === 0) return;
  subscription.idleCount = 0;
  for (const watch of subscription.subscribers) {
    if (!watch.isIdle) continue;
    watch.isIdle = false;
    watch.next = Math.max(watch.next, revision);
    watch.onDue(watch);
  }
}
