// Serves the polls of watches (ADR 0052). The token holds all progress, so a slow watcher costs the
// node nothing, and any node can serve its next poll.

import { WATCH_SHARDS_MAX } from '../../../../lib/api/kv/kv-limits.ts';
import type { WatchRequest, WatchResult } from '../../../../lib/api/kv/watch-types.ts';
import {
  earlierEnd,
  intersectRanges,
  isEmptyRange,
  type KeyRange,
} from '../../../../lib/kernel/bytes.ts';
import { sleep } from '../../../../lib/kernel/clock.ts';
import { hasCode, invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import { withinBudget } from '../../../core/routing/call-context.ts';
import { visitAll } from '../../../core/routing/visit-all.ts';
import {
  type Collected,
  type Cursor,
  collectEvents,
  type Sources,
  unlistedOf,
} from './collect-events.ts';
import { Feeds } from './feeds.ts';
import { readHistory, restOf } from './history-reader.ts';
import { PartialOutage, PartialOutageError } from './partial-outage.ts';
import { RecentTokens } from './recent-tokens.ts';
import { joinPieces, type Piece, tooWide } from './watch-token.ts';

export interface WatchesOptions extends Omit<Sources, 'feeds'> {
  readonly observer: Observer;
  readonly clusterId: string;
  /** The range of the key's shard, which may be stale. */
  find(key: Uint8Array, deadline: number): Promise<KeyRange>;
}

/** A wait ends this long before the deadline, so that the response arrives in time. */
const RESPONSE_MS = 500;
/** The pause between rounds that neither found an event nor could wait for one. */
const ROUND_GAP_MS = 5;
/** A poll fails after this many failed rounds in a row, which together outlast an election. */
const FAILED_ROUNDS_MAX = 3;

export class Watches {
  readonly #options: WatchesOptions;
  readonly #sources: Sources;
  readonly #tokens: RecentTokens;
  readonly #outage = new PartialOutage();
  #isClosed = false;

  constructor(options: WatchesOptions) {
    this.#options = options;
    this.#sources = { ...options, feeds: new Feeds(options) };
    this.#tokens = new RecentTokens(options.clusterId);
  }

  async poll(request: WatchRequest, context: CallContext): Promise<WatchResult> {
    const { clock, observer } = this.#options;
    const { start, end, token, initial } = request;
    const range = { start, end };
    if (isEmptyRange(range)) throw invalid('The range of a watch must end after its start');
    const waitMs = token === undefined ? 0 : request.waitMs;
    const untilMs = Math.min(clock.now() + waitMs, context.deadline - RESPONSE_MS);
    try {
      const { events, pieces } =
        token === undefined && initial !== true
          ? { events: [], pieces: await this.#latestPieces(range, context) }
          : await this.#next(
              { range, pieces: token === undefined ? [] : this.#tokens.parse(range, token) },
              { untilMs, context },
            );
      return {
        events,
        token: this.#tokens.format(range, pieces),
        isListing: unlistedOf({ range, pieces }) !== undefined,
      };
    } catch (error) {
      const isGone = hasCode(error, 'HISTORY_GONE');
      if (isGone) observer.metrics.count('matrixkv_watch_history_gone_total');
      throw error;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#sources.feeds.close();
  }

  async #next(
    { range, pieces: first }: Cursor,
    { untilMs, context }: { readonly untilMs: number; readonly context: CallContext },
  ): Promise<Collected> {
    const { clock, feeds } = this.#sources;
    const { budget, signal } = context;
    let failures = 0;
    for (let pieces = first, round = 0; ; round += 1) {
      const isListing = unlistedOf({ range, pieces }) !== undefined;
      const waiting = isListing ? undefined : this.#waitForChange(pieces, untilMs, signal);
      if (waiting !== undefined) pieces = await waiting;
      else if (round > 0 && !isListing) await sleep(clock, ROUND_GAP_MS, signal);
      if (signal?.aborted === true) return { events: [], pieces };
      if (this.#isClosed)
        throw new MatrixError('UNAVAILABLE', 'The node is stopping', { retry: 'elsewhere' });
      const collect = (): Promise<Collected> =>
        collectEvents(this.#sources, { range, pieces }, context);
      const collected = await withinBudget(context, collect);
      ({ pieces } = collected);
      const hasListed = isListing && unlistedOf({ range, pieces }) === undefined;
      const isOver = clock.now() >= untilMs;
      const hasRenewed = feeds.isOutdated(first) && !feeds.isOutdated(pieces);
      if (collected.events.length > 0 || hasListed || hasRenewed) return this.#deliver(collected);
      const { failure } = collected;
      failures = failure === undefined ? 0 : failures + 1;
      if (failure !== undefined && (isOver || failures >= FAILED_ROUNDS_MAX))
        throw unreachable(failure);
      if (isOver) return collected;
      budget?.unreserve();
    }
  }

  #deliver(collected: Collected): Collected {
    const { failure } = collected;
    if (!failure || !this.#outage.shouldFail(this.#options.clock.now())) return collected;
    const { code, text, retry } = unreachable(failure);
    throw new PartialOutageError(code, text, { cause: failure, retry });
  }

  /**
   * Resolves with the pieces moved past the changes of other keys. Returns undefined if a piece has
   * a change already or is outdated, or if no feed can tell.
   */
  #waitForChange(
    pieces: readonly Piece[],
    untilMs: number,
    signal: AbortSignal | undefined,
  ): Promise<readonly Piece[]> | undefined {
    const { clock, feeds } = this.#sources;
    const parts = feeds.divide(pieces);
    const isQuiet = parts.every(
      ({ piece, feed }) => feed?.read(piece, 1).records.length === 0 && !feed.isOutdated(piece),
    );
    const waitMs = untilMs - clock.now();
    if (!isQuiet || waitMs <= 0 || signal?.aborted === true) return undefined;
    const { promise, resolve } = Promise.withResolvers<void>();
    const wake = (): void => resolve();
    const subscriptions = parts.map(({ piece, feed }) => feed?.subscribe(piece, wake));
    const timer = clock.after(waitMs, wake);
    signal?.addEventListener('abort', wake);
    return promise.then(() => {
      timer.cancel();
      signal?.removeEventListener('abort', wake);
      return parts.map(({ piece }, at) => ({
        ...piece,
        position: subscriptions[at]?.close() ?? piece.position,
      }));
    });
  }

  /** Starts the history of every shard in the range. */
  async #latestPieces(range: KeyRange, context: CallContext): Promise<readonly Piece[]> {
    const { send, feeds } = this.#sources;
    const parts: KeyRange[] = [];
    for (let rest: KeyRange | undefined = range; rest !== undefined;) {
      if (parts.length >= WATCH_SHARDS_MAX) throw tooWide();
      const shard: KeyRange = await this.#options.find(rest.start, context.deadline);
      parts.push(intersectRanges(rest, shard));
      rest = restOf(range, shard.end);
    }
    const pieces: Piece[] = [];
    const begin = async (part: KeyRange): Promise<void> => {
      const page = await readHistory(send, { range: part, waitMs: 0, bytesMax: 0 }, context);
      const { shard, position } = page;
      feeds.follow(part, page);
      pieces.push({ start: part.start, end: earlierEnd(part.end, shard.end), position });
      const rest = restOf(part, shard.end);
      if (rest !== undefined) await begin(rest);
    };
    await visitAll(parts, begin);
    return joinPieces(pieces);
  }
}

/** This node may be cut off from a healthy shard, so silence would leave the watcher stale. */
function unreachable(cause: MatrixError): MatrixError {
  const text = `This node cannot reach a shard of the watch: ${cause.text}`;
  return new MatrixError('UNAVAILABLE', text, { cause, retry: 'elsewhere' });
}
