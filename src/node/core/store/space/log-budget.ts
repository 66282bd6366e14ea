// Keeps all Raft logs of a store within one memory budget (lesson 18, ADR 0004). Each log has its
// own window, but a thousand full windows would exhaust memory. Over budget, idle logs are
// compacted first, because no follower needs their entries. Then all logs get the same smaller
// window.

import { every, type Timer } from '../../../../lib/kernel/clock.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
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

const INTERVAL_MS = 250;
/** After this long without a new entry, all live followers have caught up. */
const QUIET_MS = 10_000;
/** Each log may keep 1/TAILS of the budget, for followers that lag slightly. */
const TAILS = 8192;

export class LogBudget {
  readonly #options: LogBudgetOptions;
  /** Ordered by the time of the last growth, oldest first. */
  readonly #logs = new Map<ShardId, CountedLog>();
  /** The total size of all logs, excluding entries that are scheduled for removal. */
  #bytes = 0;

  constructor(options: LogBudgetOptions) {
    this.#options = options;
  }

  /** Logs that are over budget at startup are compacted in the first turn. */
  start(): Timer {
    for (const replica of this.#options.host.all()) this.count(replica);
    this.#enforce();
    return every(this.#options.clock, INTERVAL_MS, () => this.#enforce());
  }

  /** Updates the total after a replica's turn, in which its log may have grown. */
  count(replica: Replica): void {
    const { shardId, budgetedLogBytes: logBytes } = replica;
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

  /** Starts with the logs that have been idle longest. */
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
    // Enqueue directly in the loop, so that the group keeps hibernating.
    this.#options.loop.enqueue(replica);
  }
}
