// The newest changes of one range within a shard, which all watchers on a node share. It has no
// state for a watcher, except while that watcher waits.

import type { WatchEvent } from '../../../../lib/api/kv/watch-types.ts';
import { lowerBound } from '../../../../lib/collections/sorted-entries.ts';
import {
  compareBytes,
  endsAfter,
  type KeyRange,
  rangeContains,
  toMapKey,
} from '../../../../lib/kernel/bytes.ts';
import type { Changes } from '../state/history/history.ts';
import { type HistoryRecord, sizeOfEvent } from '../state/history/history-records.ts';
import type { HistoryPage } from './history-requests.ts';
import type { Piece } from './watch-token.ts';

export interface Subscription {
  /** Returns the position up to which the piece has no change. */
  close(): number;
}

interface Subscriber {
  readonly piece: Piece;
  readonly wake: () => void;
  /** The feed's position when it woke the subscriber. The piece has no change up to there. */
  quietUntil?: number;
}

/** Approximate memory overhead per event. */
const EVENT_BYTES = 300;
const RECORDS_MAX = 1024;
/**
 * Watchers get a new token when the shard has written this fraction of its history. The rest is
 * left for the time that they take to reconnect. A smaller one would cost more polls.
 */
const RENEWAL_TURNOVER = 1 / 4;
/** The `#subscribers` key for watchers of ranges. It cannot collide, because no key is empty. */
const RANGES = '';

export class Feed implements KeyRange {
  readonly start: Uint8Array;
  end: Uint8Array;
  /** The tail has every change after `#floor`, up to `position`. */
  position: number;
  #floor: number;
  /** The shard is known to have reached this position, although the feed may not have. */
  #confirmed: number;
  /** A token with an older position is outdated: the history may soon lose that position. */
  #renewed: number;
  /** The fraction of the history's size limit that the shard has written since `#renewed`. */
  #turnover = 0;
  #tail: HistoryRecord[] = [];
  /** The records up to this position may lack their values. They only tell which keys changed. */
  #skimmed = 0;
  #bytes = 0;
  /** By key, so that a change costs nothing for the watchers of other single keys. */
  readonly #subscribers = new Map<string, Set<Subscriber>>();

  constructor({ start, end, position }: Piece) {
    // The bounds are copied, because they outlive the request that they arrived in.
    this.start = new Uint8Array(start);
    this.end = new Uint8Array(end);
    this.position = position;
    this.#floor = position;
    this.#confirmed = position;
    this.#renewed = position;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get hasSubscribers(): boolean {
    return this.#subscribers.size > 0;
  }

  confirm(position: number): void {
    this.#confirmed = Math.max(this.#confirmed, position);
  }

  /** Whether the tail has the piece's next changes. Only the leader can verify a later position. */
  serves(piece: Piece): boolean {
    const { position } = piece;
    if (position < this.#floor || position > this.#confirmed) return false;
    const next = position < this.#skimmed ? this.read(piece, 1).records[0] : undefined;
    return next === undefined || next.position > this.#skimmed;
  }

  isOutdated({ position }: Piece): boolean {
    return position < this.#renewed;
  }

  /** The feed must serve the piece. The read ends with the record that reaches `bytesMax`. */
  read(piece: Piece, bytesMax: number): Changes {
    const records: HistoryRecord[] = [];
    const first = this.#tail.findLastIndex(({ position }) => position <= piece.position) + 1;
    let bytes = 0;
    for (const { position, events: all } of this.#tail.slice(first)) {
      const events = all.filter(({ key }) => rangeContains(piece, key));
      if (events.length === 0) continue;
      records.push({ position, events });
      for (const event of events) bytes += sizeOfEvent(event);
      if (bytes >= bytesMax) return { records, position };
    }
    return { records, position: Math.max(piece.position, this.position) };
  }

  /** The tail must have no change of the piece. Calls `wake` once, when a response may be due. */
  subscribe(piece: Piece, wake: () => void): Subscription {
    const name = isOneKey(piece) ? toMapKey(piece.start) : RANGES;
    const group = this.#subscribers.get(name) ?? new Set();
    const subscriber: Subscriber = { piece, wake };
    this.#subscribers.set(name, group.add(subscriber));
    return {
      close: () => {
        if (group.delete(subscriber) && group.size === 0) this.#subscribers.delete(name);
        return Math.max(piece.position, subscriber.quietUntil ?? this.position);
      },
    };
  }

  append({ records, position, turnover, omitsValues }: HistoryPage): void {
    const changes = records.flatMap(({ events }) => events);
    for (const { key } of changes)
      for (const one of this.#subscribers.get(toMapKey(key)) ?? []) this.#wake(one);
    if (this.#subscribers.has(RANGES)) changes.sort((a, b) => compareBytes(a.key, b.key));
    for (const one of this.#subscribers.get(RANGES) ?? []) {
      const first = changes[lowerBound(changes, one.piece.start)];
      if (first !== undefined && endsAfter(one.piece.end, first.key)) this.#wake(one);
    }
    for (const record of records) {
      const events = record.events.map(copyOf);
      this.#tail.push({ position: record.position, events });
      this.#bytes += bytesOf(events);
    }
    if (omitsValues === true) this.#skimmed = position;
    this.position = position;
    this.confirm(position);
    this.#drop(this.#tail.length - RECORDS_MAX);
    this.#turnover += turnover;
    if (this.#turnover >= RENEWAL_TURNOVER) this.renewTokens();
  }

  /** Makes the watchers take a token with the current position, even if they have no events. */
  renewTokens(): void {
    this.#renewed = this.position;
    this.#turnover = 0;
    this.wakeAll();
  }

  /** Drops the oldest changes beyond this size. A watcher that needs them reads from the leader. */
  trim(bytesMax: number): void {
    while (this.#bytes > bytesMax) this.#drop(1);
  }

  /** Call before the range shrinks, and when the feed ends. */
  wakeAll(): void {
    for (const group of this.#subscribers.values()) for (const one of group) this.#wake(one);
  }

  #wake(subscriber: Subscriber): void {
    if (subscriber.quietUntil !== undefined) return;
    subscriber.quietUntil = this.position;
    subscriber.wake();
  }

  #drop(count: number): void {
    for (const { position, events } of this.#tail.splice(0, Math.max(0, count))) {
      this.#floor = position;
      this.#bytes -= bytesOf(events);
    }
  }
}

function isOneKey({ start, end }: KeyRange): boolean {
  const isNext = end.length === start.length + 1 && end.at(-1) === 0;
  return isNext && start.length > 0 && compareBytes(start, end.subarray(0, -1)) === 0;
}

/** Copies the key and value, because a view would keep its whole frame or record in memory. */
function copyOf(event: WatchEvent): WatchEvent {
  return { ...event, key: new Uint8Array(event.key), value: new Uint8Array(event.value) };
}

function bytesOf(events: readonly WatchEvent[]): number {
  return events.reduce((sum, event) => sum + EVENT_BYTES + sizeOfEvent(event), 0);
}
