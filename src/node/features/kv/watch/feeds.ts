// A node's feeds. Each keeps one call waiting at the leader of its shard, so the leader's work does
// not grow with the number of watchers. A feed covers the range of its first watcher, or its whole
// shard once a watcher needs other keys.

import { RangeList } from '../../../../lib/collections/range-list.ts';
import {
  earlierEnd,
  equalBytes,
  intersectRanges,
  type KeyRange,
  rangeContains,
  rangeCovers,
} from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import { Feed } from './feed.ts';
import { readHistory, restOf, type Send } from './history-reader.ts';
import type { HistoryPage } from './history-requests.ts';
import type { Piece } from './watch-token.ts';

export interface FeedsOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly send: Send;
}

/** A part of a piece, with the feed that can serve it. */
export interface Part {
  readonly piece: Piece;
  readonly feed: Feed | undefined;
}

interface Running {
  readonly ending: AbortController;
  usedAt: number;
}

/** How long a call waits at the leader. It also limits how soon a feed notices a hung leader. */
const WAIT_MS = 5000;
const CALL_MS = 2 * WAIT_MS;
const UNUSED_MS = 15_000;
/** A lagging feed skips values, or it would fall out of the history and fail idle watchers too. */
const FEED_READ = { bytesMax: 512 * 1024, mayOmitValues: true } as const;
/** Limits the changes that all feeds keep in memory. They exceed it by at most one page. */
const TAIL_BYTES_MAX = 16 * 1024 * 1024;

export class Feeds {
  readonly #options: FeedsOptions;
  readonly #feeds = new RangeList<Feed>();
  readonly #running = new Map<Feed, Running>();
  #bytes = 0;
  #isClosed = false;

  constructor(options: FeedsOptions) {
    this.#options = options;
  }

  /** Cuts the pieces at the bounds of the feeds. */
  divide(pieces: readonly Piece[]): readonly Part[] {
    const now = this.#options.clock.now();
    const parts: Part[] = [];
    for (const whole of pieces) {
      const { position } = whole;
      let rest: KeyRange | undefined = whole;
      for (const feed of this.#feeds.overlapping(whole)) {
        if (rest === undefined) break;
        const running = this.#running.get(feed);
        if (running !== undefined) running.usedAt = now;
        if (!rangeContains(feed, rest.start)) {
          parts.push({ piece: { start: rest.start, end: feed.start, position }, feed: undefined });
        }
        const piece = { ...intersectRanges(rest, feed), position };
        parts.push({ piece, feed: feed.serves(piece) ? feed : undefined });
        rest = restOf(whole, feed.end);
      }
      if (rest !== undefined) parts.push({ piece: { ...rest, position }, feed: undefined });
    }
    return parts;
  }

  /** Whether a watcher with this token must get a newer one without waiting for a change. */
  isOutdated(pieces: readonly Piece[]): boolean {
    return pieces.some((piece) =>
      this.#feeds.overlapping(piece).some((feed) => feed.isOutdated(piece)),
    );
  }

  /** Follows the range from the position that a leader has just reported. */
  follow(range: KeyRange, { shard, position: latest }: HistoryPage): void {
    if (this.#isClosed) return;
    const wanted = intersectRanges(range, shard);
    const known = this.#feeds.at(wanted.start);
    if (known !== undefined && rangeCovers(known, wanted)) {
      known.confirm(latest);
      return;
    }
    const replaced = this.#feeds.overlapping(shard);
    // Start at the lowest position of the replaced feeds, so their watchers need no leader.
    const position = replaced.reduce((lowest, old) => Math.min(lowest, old.position), latest);
    for (const old of replaced) this.#end(old);
    const feed = new Feed({ ...(replaced.length === 0 ? wanted : shard), position });
    const running = { ending: new AbortController(), usedAt: this.#options.clock.now() };
    feed.confirm(latest);
    this.#feeds.replace(feed, [feed]);
    this.#running.set(feed, running);
    this.#publish();
    void this.#run(feed, running, shard);
  }

  close(): void {
    this.#isClosed = true;
    for (const feed of [...this.#running.keys()]) this.#end(feed);
  }

  async #run(feed: Feed, running: Running, { end }: KeyRange): Promise<void> {
    const { clock, send } = this.#options;
    const { signal } = running.ending;
    let shardEnd = end;
    while (!signal.aborted && (feed.hasSubscribers || clock.now() - running.usedAt < UNUSED_MS)) {
      const range = { start: feed.start, end: feed.end };
      // Idle feeds end their waits together, so that their calls share frames.
      const waitMs = Math.ceil(WAIT_MS - (clock.now() % (WAIT_MS / 2)));
      const request = { ...FEED_READ, waitMs, range, after: feed.position, shardEnd };
      try {
        const page = await readHistory(send, request, { deadline: clock.now() + CALL_MS, signal });
        if (signal.aborted) break;
        this.#append(feed, page);
        // After a split or merge, older positions depend on a history that the feed does not see.
        if (!equalBytes(page.shard.end, shardEnd)) feed.renewTokens();
        shardEnd = page.shard.end;
      } catch (error) {
        if (!(error instanceof MatrixError)) throw error;
        // The watchers then read for themselves, and get the error if it concerns them.
        break;
      }
    }
    this.#end(feed);
  }

  #append(feed: Feed, page: HistoryPage): void {
    const end = earlierEnd(feed.end, page.shard.end);
    if (!equalBytes(end, feed.end)) {
      // After a split, the page's position is valid only for the keys that remain.
      feed.wakeAll();
      feed.end = end;
    }
    // Trimming comes first, or every woken watcher would read the new changes from the leader.
    if (this.#bytes > TAIL_BYTES_MAX) this.#halveTails();
    this.#bytes -= feed.bytes;
    // The feed of an idle shard drops its tail, to leave the memory to busy ones.
    if (page.position === feed.position) feed.trim(0);
    feed.append(page);
    this.#bytes += feed.bytes;
  }

  #halveTails(): void {
    this.#bytes = 0;
    for (const feed of this.#running.keys()) {
      feed.trim(feed.bytes / 2);
      this.#bytes += feed.bytes;
    }
  }

  #end(feed: Feed): void {
    const running = this.#running.get(feed);
    if (running === undefined) return;
    this.#running.delete(feed);
    this.#feeds.replace(feed, []);
    this.#bytes -= feed.bytes;
    running.ending.abort();
    feed.wakeAll();
    this.#publish();
  }

  #publish(): void {
    this.#options.observer.metrics.gauge('matrixkv_watch_feeds', this.#running.size);
  }
}
