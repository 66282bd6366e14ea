// Keeps the memory of all logs of a store within one budget (lesson 18, ADR 0004). Each log is
// bounded by a window of its own, but a thousand windows fill any memory. When all logs together
// are over the budget, the quiet ones give first, as nobody needs what they hold; then all get the
// same, smaller window.

import { every, type Timer } from '../../../kernel/clock.ts';
import type { ShardId } from '../../../kernel/ids.ts';
import { isFullyReplicated } from '../../shard/log-compaction.ts';
import type { Replica } from '../../shard/replica.ts';
import type { StoreContext } from '../store-context.ts';
import type { TurnLoop } from '../turn-loop.ts';
import type { StoreLimits } from './limits.ts';

export interface LogBudgetOptions extends Pick<StoreContext, 'host' | 'clock'> {
  readonly limits: Pick<StoreLimits, 'allLogsBytesMax' | 'logBytesMax'>;
  readonly loop: Pick<TurnLoop, 'enqueue'>;
}

interface CountedLog {
  readonly bytes: number;
  readonly grownAt: number;
}

/** Between two looks at the sum. */
const INTERVAL_MS = 250;
/** After so long without a new entry, followers that are there have caught up. */
const QUIET_MS = 10_000;
/**
 * Into so many tails the budget is divided: each log may keep one, for followers that are just
 * behind.
 */
const TAILS = 8192;

export class LogBudget {
  readonly #options: LogBudgetOptions;
  /** Those written to last come last. */
  readonly #logs = new Map<ShardId, CountedLog>();
  /** The sum over all of them, without what is about to go. */
  #bytes = 0;

  constructor(options: LogBudgetOptions) {
    this.#options = options;
  }

  /** Logs that are over the budget at the start are truncated in the first turn. */
  start(): Timer {
    for (const replica of this.#options.host.all()) this.count(replica);
    this.#enforce();
    return every(this.#options.clock, INTERVAL_MS, () => this.#enforce());
  }

  /** This replica took part in a turn: its log may have grown. */
  count(replica: Replica): void {
    const { shardId, logBytes } = replica;
    const before = this.#logs.get(shardId);
    const isGone = this.#options.host.get(shardId) !== replica;
    if (isGone || logBytes === (before?.bytes ?? 0)) return;
    const hasGrown = before === undefined || before.bytes < logBytes;
    this.#bytes += logBytes - (before?.bytes ?? 0);
    if (hasGrown) this.#logs.delete(shardId);
    const grownAt = hasGrown ? this.#options.clock.now() : before.grownAt;
    this.#logs.set(shardId, { bytes: logBytes, grownAt });
  }

  forget(shardId: ShardId): void {
    this.#bytes -= this.#logs.get(shardId)?.bytes ?? 0;
    this.#logs.delete(shardId);
  }

  #enforce(): void {
    const { allLogsBytesMax, logBytesMax } = this.#options.limits;
    const tailBytes = allLogsBytesMax / TAILS;
    if (this.#isOver) this.#shortenQuiet(tailBytes);
    for (let window = logBytesMax / 2; this.#isOver && window >= tailBytes; window /= 2) {
      this.#shortenAll(window);
    }
  }

  get #isOver(): boolean {
    return this.#bytes > this.#options.limits.allLogsBytesMax;
  }

  /** Those that have been quiet for longest come first. */
  #shortenQuiet(windowBytes: number): void {
    const { host, clock } = this.#options;
    const quietSince = clock.now() - QUIET_MS;
    for (const [shardId, { bytes, grownAt }] of this.#logs) {
      if (!this.#isOver || grownAt > quietSince) return;
      const replica = bytes > windowBytes ? host.get(shardId) : undefined;
      if (replica !== undefined && isFullyReplicated(replica.status()))
        this.#shorten(replica, windowBytes);
    }
  }

  #shortenAll(windowBytes: number): void {
    for (const [shardId, { bytes }] of this.#logs) {
      if (!this.#isOver) return;
      const replica = bytes > windowBytes ? this.#options.host.get(shardId) : undefined;
      if (replica !== undefined) this.#shorten(replica, windowBytes);
    }
  }

  #shorten(replica: Replica, windowBytes: number): void {
    replica.compactLog(windowBytes);
    this.count(replica);
    // Only the loop is told: nothing has happened in the group, which goes on hibernating.
    this.#options.loop.enqueue(replica);
  }
}
