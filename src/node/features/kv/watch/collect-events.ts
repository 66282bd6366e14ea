// Gathers the next events of a watch: from the node's feeds where they reach back far enough, from
// the leaders otherwise, and then from the keys that are not listed yet. It changes nothing, so a
// result that does not fit in memory can be dropped and collected again.

import type { WatchEvent } from '../../../../lib/api/kv/watch-types.ts';
import type { ReadBudget } from '../../../../lib/kernel/budget.ts';
import { earlierEnd, type KeyRange } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { isFinal, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Random } from '../../../../lib/kernel/random.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import { visitAll } from '../../../core/routing/visit-all.ts';
import type { Changes } from '../state/history/history.ts';
import { sizeOfEvent } from '../state/history/history-records.ts';
import type { Feeds } from './feeds.ts';
import { LIST } from './history-operations.ts';
import { readHistory, restOf, type Send } from './history-reader.ts';
import { joinPieces, type Piece } from './watch-token.ts';

export interface Sources {
  readonly clock: Clock;
  readonly random: Random;
  readonly feeds: Feeds;
  readonly send: Send;
  /** The range of the key's shard, if it is known without an RPC. It may be stale. */
  readonly known: (key: Uint8Array) => KeyRange | undefined;
}

export interface Cursor {
  readonly range: KeyRange;
  readonly pieces: readonly Piece[];
}

export interface Collected {
  readonly events: readonly WatchEvent[];
  /** The progress after these events. */
  readonly pieces: readonly Piece[];
  /** Why the leader of a piece could not be reached. */
  readonly failure?: MatrixError | undefined;
}

/** Feeds and leaders each fill this much of a result, so that neither can crowd out the other. */
const SOURCE_BYTES = 512 * 1024;
/** The memory of an event, in addition to its stored size. */
const EVENT_BYTES = 64;
const READS_AT_ONCE = 16;
/** The timeout for reads from leaders. An unavailable shard delays other events this long. */
const READS_MS = 2000;
const LISTED_KEYS = 1000;

/** The part of the range that `initial` has yet to list. */
export function unlistedOf({ range, pieces }: Cursor): KeyRange | undefined {
  const last = pieces.at(-1);
  return last === undefined ? range : restOf(range, last.end);
}

export async function collectEvents(
  sources: Sources,
  cursor: Cursor,
  context: CallContext,
): Promise<Collected> {
  const collector = new Collector(sources, context);
  const behind = collector.readFeeds(cursor.pieces);
  if (behind.length > 0) await collector.readLeaders(behind);
  const unlisted = unlistedOf(cursor);
  if (unlisted !== undefined && collector.bytes < SOURCE_BYTES / 2) await collector.list(unlisted);
  return {
    events: collector.events,
    pieces: joinPieces(collector.pieces),
    failure: collector.failure,
  };
}

class Collector {
  readonly events: WatchEvent[] = [];
  readonly pieces: Piece[] = [];
  bytes = 0;
  failure: MatrixError | undefined;
  readonly #sources: Sources;
  readonly #context: CallContext;
  readonly #budget: CollectionBudget;

  constructor(sources: Sources, context: CallContext) {
    this.#sources = sources;
    this.#context = context;
    this.#budget = new CollectionBudget(context.budget);
  }

  /** Returns the pieces that no feed serves. */
  readFeeds(pieces: readonly Piece[]): readonly Piece[] {
    const { feeds, random, known } = this.#sources;
    const behind: Piece[] = [];
    for (const { piece, feed } of rotated(feeds.divide(pieces), random)) {
      if (feed === undefined) behind.push(...cutAtShards(piece, known));
      else if (this.bytes >= SOURCE_BYTES) this.pieces.push(piece);
      else this.#add(piece, feed.read(piece, SOURCE_BYTES - this.bytes));
    }
    return rotated(behind, random);
  }

  async readLeaders(pieces: readonly Piece[]): Promise<void> {
    const { clock, feeds, send } = this.#sources;
    const deadline = Math.min(this.#context.deadline, clock.now() + READS_MS);
    const context = { ...this.#context, deadline };
    const budget = this.#budget;
    const bytesEnd = this.bytes + SOURCE_BYTES;
    const bytesMax = Math.ceil(SOURCE_BYTES / Math.min(pieces.length, READS_AT_ONCE));
    const read = async (piece: Piece): Promise<void> => {
      const { position } = piece;
      // Only one read may return a large record, or a poll could fetch one from every shard.
      const isStrict = piece !== pieces[0];
      const request = { range: piece, after: position, waitMs: 0, bytesMax, isStrict, budget };
      const isWanted = this.bytes < bytesEnd && clock.now() < deadline;
      const page = isWanted
        ? await readHistory(send, request, context).catch((error: unknown) => this.#note(error))
        : undefined;
      if (page === undefined || this.bytes >= bytesEnd) {
        this.pieces.push(piece);
        return;
      }
      // Start a feed only from the latest page, or it would begin as far behind as this watcher.
      if (page.isLatest) feeds.follow(piece, page);
      this.#add({ start: piece.start, end: earlierEnd(piece.end, page.shard.end) }, page);
      const rest = restOf(piece, page.shard.end);
      if (rest !== undefined) await read({ ...rest, position });
    };
    await visitAll(pieces, read, READS_AT_ONCE);
  }

  /** The page becomes a piece at its own position, so that no change is missed or repeated. */
  async list({ start, end }: KeyRange): Promise<void> {
    const scan = { start, end, limit: LISTED_KEYS, reverse: false, keysOnly: false };
    const request = { scan, budget: this.#budget };
    const { items, next, position } = await this.#sources.send(LIST, request, this.#context);
    const events = items.map(({ key, value, version }): WatchEvent => {
      return { type: 'put', key, value, version, isInitial: true };
    });
    this.#add({ start, end: next ?? end }, { records: [{ position, events }], position });
  }

  /** Records a shard's failure without failing the poll, so that other events are delivered. */
  #note(error: unknown): undefined {
    if (!(error instanceof MatrixError) || isFinal(error)) throw error;
    this.failure = error;
    return undefined;
  }

  #add({ start, end }: KeyRange, { records, position }: Changes): void {
    this.pieces.push({ start, end, position });
    for (const { events } of records) {
      for (const event of events) {
        this.events.push(event);
        this.bytes += EVENT_BYTES + sizeOfEvent(event);
      }
    }
    this.#budget.claimTotal(this.bytes);
  }
}

/** Starts at a random item, so that a busy or unreachable shard cannot always use up the limits. */
function rotated<Item>(items: readonly Item[], random: Random): readonly Item[] {
  const first = items.length > 1 ? random.below(items.length) : 0;
  return [...items.slice(first), ...items.slice(0, first)];
}

/** Cuts a piece at shard bounds, so that each shard is read even if another one fails. */
function* cutAtShards(piece: Piece, known: Sources['known']): Generator<Piece> {
  for (let rest: KeyRange | undefined = piece; rest !== undefined;) {
    const end: Uint8Array = earlierEnd(rest.end, known(rest.start)?.end ?? rest.end);
    yield { start: rest.start, end, position: piece.position };
    rest = restOf(piece, end);
  }
}

/**
 * The budget for the reads that make up one result of a poll. A local store claims a page in the
 * step that reads it, because thousands of watchers can read before any of them continues.
 */
class CollectionBudget implements ReadBudget {
  readonly #poll: ReadBudget | undefined;
  #claimed = 0;

  /** Must be used within `poll.run`, which repeats the whole collection if a part does not fit. */
  constructor(poll: ReadBudget | undefined) {
    this.#poll = poll;
  }

  run<Result>(read: () => Promise<Result>): Promise<Result> {
    return read();
  }

  check(): void {
    this.#poll?.check();
  }

  claim(bytes: number): void {
    this.#poll?.claim(bytes);
    this.#claimed += bytes;
  }

  /** Claims the part of this total that no read has claimed. */
  claimTotal(bytes: number): void {
    this.claim(Math.max(0, bytes - this.#claimed));
  }

  unreserve(): void {
    this.#poll?.unreserve();
  }
}
