// A watch is a series of polls, linked by their tokens. Nodes keep nothing between polls, so each
// poll may go to any node. The next poll starts only when the consumer has taken the last result.

import { WATCH_TOKEN_LENGTH_MAX } from '../lib/api/kv/kv-limits.ts';
import type { WatchEvent as Change, WatchRequest, WatchResult } from '../lib/api/kv/watch-types.ts';
import { type KeyRange, keyAfter, view } from '../lib/kernel/bytes.ts';
import type { Clock } from '../lib/kernel/clock.ts';
import { invalid, MatrixError } from '../lib/kernel/errors.ts';
import type { Semaphore } from '../lib/kernel/semaphore.ts';
import { type Bytes, ownCopy, type Range, toBytes, toKeyRange } from './item.ts';
import { type ClientLimits, deadlineAfter } from './limits.ts';
import { rejectMisnamedKey } from './misnamed-fields.ts';
import { pollRequest } from './requests.ts';
import type { SharedPolls } from './shared-polls.ts';
import type { Task } from './task.ts';

/** One key, or a range as in a scan. */
export type WatchedRange =
  | (Range & { readonly key?: never })
  | { readonly key: Bytes; readonly prefix?: never; readonly start?: never; readonly end?: never };

export interface WatchOptions {
  /** Resumes after the events that this token covers. The range must be the same. */
  readonly token?: string | undefined;
  /** Begins with the keys that exist, as puts with `isInitial`. Ignored with a token. */
  readonly initial?: boolean | undefined;
  /** Ends the watch. Its iteration then fails with CANCELLED. */
  readonly signal?: AbortSignal | undefined;
  /** The timeout for establishing the watch. Defaults to the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
}

/** A change of one key. It shares no memory with other events. */
export class WatchEvent {
  readonly type: 'put' | 'delete';
  readonly key: Uint8Array;
  /** Empty for a delete. */
  readonly value: Uint8Array;
  readonly version: number;
  /** The put reports a key that existed, and not a change. */
  readonly isInitial: boolean;
  /** Set if the key was deleted because its TTL or lease expired. */
  declare readonly isExpired?: true;

  /** @internal */
  constructor(change: Change) {
    this.type = change.type;
    this.key = ownCopy(change.key);
    this.value = ownCopy(change.value);
    this.version = change.version;
    this.isInitial = change.isInitial === true;
    if (change.isExpired === true) this.isExpired = true;
  }

  /** The key decoded as UTF-8. */
  get name(): string {
    return view(this.key).toString('utf8');
  }

  /** The value decoded as UTF-8. */
  get text(): string {
    return view(this.value).toString('utf8');
  }
}

export interface WatchBatch {
  /** Empty if the batch only reports progress. */
  readonly events: readonly WatchEvent[];
  /** A token that resumes the watch after the last event of this batch. */
  readonly token: string;
  /** True while `initial` has not reported all keys yet. */
  readonly isListing: boolean;
}

/** @internal */
export interface WatchPorts {
  readonly clock: Clock;
  readonly limits: ClientLimits;
  readonly startTask: () => Task;
  /** Limits the watches that are being established, because that takes a node more work. */
  readonly starts: Semaphore;
  readonly polls: SharedPolls;
}

const DONE = { done: true, value: undefined } as const;

/**
 * Reports each change of a range once, in order for each key. Once established, it resumes on any
 * node after every failure that a retry can fix. Other failures, such as HISTORY_GONE, make the
 * iteration fail. `close()`, leaving the loop, and closing the client end it without an error.
 */
export class Watch implements AsyncIterable<WatchEvent>, AsyncDisposable {
  /** Resolves when the watch is established: it reports every write that starts later. */
  readonly ready: Promise<void>;
  readonly #ports: WatchPorts;
  readonly #range: KeyRange;
  readonly #task: Task;
  #token: string | undefined;
  /** The last result, until the consumer has received all of it. */
  #result: WatchResult | undefined;
  /** The index of the next event in `#result`. */
  #at = 0;
  #polling: Promise<void> | undefined;
  /** The error with which a poll ended the watch. */
  #failure: MatrixError | undefined;
  #isClosed = false;

  /** @internal Applications call `Client.watch`. */
  constructor(ports: WatchPorts, options: WatchedRange & WatchOptions) {
    this.#ports = ports;
    this.#range = toWatchedRange(options);
    const { token, initial, signal, timeoutMs = ports.limits.timeoutMs } = options;
    this.#token = toToken(token);
    const deadline = deadlineAfter(ports.clock, timeoutMs);
    this.#task = ports.startTask();
    this.#task.endOnAbort(signal);
    const first = { ...this.#range, token, initial: initial === true, waitMs: 0 };
    this.ready = this.#task
      .unlessEnded(this.#establish(first, deadline))
      .then((result) => this.#accept(result));
    this.#polling = this.ready.catch((error: unknown) => this.#fail(error));
  }

  /**
   * Resumes a watch after the events that the consumer has received. It advances with the last
   * event of each batch, so it may be behind them, but never ahead. Undefined before the first.
   */
  get token(): string | undefined {
    return this.#token;
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<WatchEvent> {
    return this.#iterate((result) => {
      const change = result.events[this.#at];
      this.#at += 1;
      if (this.#at >= result.events.length) this.#advance(result);
      return change && new WatchEvent(change);
    });
  }

  /** Iterates over the same events in batches, including the empty ones that report progress. */
  batches(): AsyncIterableIterator<WatchBatch> {
    return this.#iterate((result) => {
      const events = result.events.slice(this.#at).map((change) => new WatchEvent(change));
      this.#advance(result);
      return { events, token: result.token, isListing: result.isListing };
    });
  }

  /** Ends the watch and its iteration. Idempotent. */
  close(): void {
    if (this.#task.reason !== undefined) return;
    this.#isClosed = true;
    this.#task.end(new MatrixError('CANCELLED', 'The watch is closed', { outcome: 'not-applied' }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  /** Not a generator, because its `return` would wait for a pending `next`. */
  #iterate<Value>(take: (result: WatchResult) => Value | undefined): AsyncIterableIterator<Value> {
    const iterator: AsyncIterableIterator<Value> = {
      next: async () => {
        while (this.#task.reason === undefined) {
          if (this.#result === undefined) {
            this.#polling ??= this.#poll();
            await this.#polling;
            continue;
          }
          const value = take(this.#result);
          if (value !== undefined) return { done: false, value };
        }
        const { reason } = this.#task;
        const isAborted = reason.code === 'CANCELLED' && !this.#isClosed;
        if (isAborted || reason === this.#failure) throw reason;
        return DONE;
      },
      return: async () => {
        this.close();
        return DONE;
      },
      [Symbol.asyncIterator]: () => iterator,
    };
    return iterator;
  }

  async #establish(request: WatchRequest, deadline: number): Promise<WatchResult> {
    const { starts } = this.#ports;
    await starts.acquire(deadline);
    try {
      return await this.#task.send(pollRequest(request), { deadline });
    } finally {
      starts.release();
    }
  }

  /** Resolves when there is a result or the watch has ended. */
  async #poll(): Promise<void> {
    const shared = this.#ports.polls.find(this.#range, this.#token);
    const result = shared && (await this.#task.unlessEnded(shared).catch(() => undefined));
    if (result === undefined) await this.#sendPoll();
    else this.#accept(result);
  }

  async #sendPoll(): Promise<void> {
    const { clock, limits, polls } = this.#ports;
    const { pollWaitMs: waitMs } = limits;
    const { start, end } = this.#range;
    const request = pollRequest({ start, end, token: this.#token, waitMs });
    const attemptTimeoutMs = waitMs + limits.attemptTimeoutMs;
    const timeoutMs = waitMs + Math.max(limits.timeoutMs, limits.attemptTimeoutMsMax);
    for (let round = 0; this.#task.reason === undefined; round += 1) {
      try {
        const deadline = deadlineAfter(clock, timeoutMs);
        const polling = this.#task.send(request, { deadline, attemptTimeoutMs });
        polls.offer(this.#range, this.#token, polling);
        this.#accept(await polling);
        return;
      } catch (error) {
        if (MatrixError.from(error).retry === 'no') this.#fail(error);
        else await this.#task.backOff(round);
      }
    }
  }

  #accept(result: WatchResult): void {
    this.#polling = undefined;
    this.#result = result;
    this.#at = 0;
    if (result.events.length === 0) this.#token = result.token;
  }

  #advance({ token }: WatchResult): void {
    this.#token = token;
    this.#result = undefined;
  }

  #fail(error: unknown): void {
    if (this.#task.reason !== undefined) return;
    this.#failure = MatrixError.from(error);
    this.#task.end(this.#failure);
  }
}

function toWatchedRange(range: WatchedRange): KeyRange {
  if (range?.key === undefined) {
    const bounds = toKeyRange(range);
    if (bounds.start.length > 0 || bounds.end.length > 0) return bounds;
    // An unset variable must not watch all keys.
    if ('key' in Object(range)) throw invalid('Key is undefined');
    rejectMisnamedKey(range);
    return bounds;
  }
  if ([range.prefix, range.start, range.end].some((bound) => bound !== undefined)) {
    throw invalid('A watch takes a key or a range, but not both');
  }
  const key = toBytes(range.key);
  if (key.length === 0) throw invalid('Key is empty');
  return { start: key, end: keyAfter(key) };
}

/** Rejects an empty token too: a node would treat it as none, and silently skip changes. */
function toToken(token: string | undefined): string | undefined {
  if (token === undefined) return undefined;
  const isText = typeof token === 'string' && token !== '';
  if (isText && token.length <= WATCH_TOKEN_LENGTH_MAX) return token;
  throw invalid('Watch token is malformed: use the token of a watch');
}
