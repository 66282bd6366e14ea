// The watches of one client that have the same range and token would all receive the same result,
// so they share one poll.

import type { WatchResult } from '../lib/api/kv/watch-types.ts';
import { equalBytes, type KeyRange } from '../lib/kernel/bytes.ts';

interface Poll {
  readonly range: KeyRange;
  /** Resolves with undefined if the poll fails, or if the watch that sent it is closed. */
  readonly result: Promise<WatchResult | undefined>;
}

export class SharedPolls {
  /** The polls in flight, by their token. */
  readonly #polls = new Map<string | undefined, Poll>();

  find(range: KeyRange, token: string | undefined): Poll['result'] | undefined {
    const poll = this.#polls.get(token);
    if (poll === undefined) return undefined;
    const isSameRange =
      equalBytes(poll.range.start, range.start) && equalBytes(poll.range.end, range.end);
    return isSameRange ? poll.result : undefined;
  }

  offer(range: KeyRange, token: string | undefined, polling: Promise<WatchResult>): void {
    if (this.#polls.has(token)) return;
    const settle = (result?: WatchResult): WatchResult | undefined => {
      this.#polls.delete(token);
      return result;
    };
    this.#polls.set(token, { range, result: polling.then(settle, () => settle()) });
  }
}
