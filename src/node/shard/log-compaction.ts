// The log lives in memory inside a bounded window, and on disk just as far (ADR 0004). Each replica
// compacts its own log, in both at once: when it has grown past its window, and further when all
// logs of the store together need too much memory. A leader keeps what its live followers still
// need, up to a second, hard bound.

import type { LogIndex, ShardId } from '../../kernel/ids.ts';
import type { RaftLimits } from '../raft/core.ts';
import type { Raft, RaftStatus } from '../raft/raft.ts';
import { deleteEntries } from './log-store.ts';
import type { Turn } from './turn.ts';

export interface LogLimits extends RaftLimits {
  /** Compact the log when it is longer than this. */
  readonly logEntriesMax: number;
  readonly logBytesMax: number;
  /** Entries removed in one turn: removal costs a write each. */
  readonly cutEntriesMax: number;
  readonly proposalsMax: number;
  /** Commands that a leader appends in one turn. A larger command goes alone. */
  readonly proposeBytesMax: number;
  readonly readsMax: number;
}

/** Of the window that is kept behind the cut, so that the next cut is not due at once. */
const KEEP_SHARE = 0.5;
/** Beyond so many windows nobody is waited for: the follower gets a snapshot instead. */
const HARD_SHARE = 4;

export interface CompactionInput {
  readonly limits: LogLimits;
  /** Indexes of snapshots on their way: their receivers go on from there. */
  readonly held: readonly LogIndex[];
  /** How many of the newest entries fit into so many bytes. */
  readonly entriesWithin: (bytes: number) => number;
}

export interface LogCompactorOptions {
  readonly shardId: ShardId;
  readonly raft: Raft;
  readonly limits: LogLimits;
}

export class LogCompactor {
  readonly #options: LogCompactorOptions;
  /** Entries up to here are to go although the window has room for them. */
  #goal: LogIndex = 0;
  /** What is still there of them. */
  #dueBytes = 0;

  constructor(options: LogCompactorOptions) {
    this.#options = options;
  }

  /** What the log holds in memory, without what is about to go. */
  get bytes(): number {
    const { logBytes } = this.#options.raft;
    return this.isDue ? logBytes - this.#dueBytes : logBytes;
  }

  /** True while entries wait for a turn in which they go. */
  get isDue(): boolean {
    return this.#goal > this.#options.raft.truncated.index;
  }

  /** What lies outside of a window of this size goes with the next turns. */
  compactTo(windowBytes: number, held: CompactionInput['held']): void {
    const { raft } = this.#options;
    const to = shorterPoint(raft.status(), { ...this.#inputOf(held), windowBytes });
    if (to === undefined || to <= this.#goal) return;
    this.#goal = to;
    this.#dueBytes = raft.logBytesBetween(raft.truncated.index, to);
  }

  /**
   * True when something went: the batch must say where the log begins now, and have the state that
   * has come of it.
   */
  compact(turn: Turn, held: CompactionInput['held']): boolean {
    const { shardId, raft, limits } = this.#options;
    const { index } = raft.truncated;
    const isOver = raft.isLogOver(limits);
    const outgrown = isOver ? compactionPoint(raft.status(), this.#inputOf(held)) : undefined;
    const to = Math.max(outgrown ?? 0, Math.min(this.#goal, index + limits.cutEntriesMax));
    if (to <= index) return false;
    const bytes = raft.logBytesBetween(index, to);
    deleteEntries(turn.batch, shardId, { from: index + 1, to });
    raft.compact(to);
    this.#dueBytes = Math.max(0, this.#dueBytes - bytes);
    turn.effect({ type: 'log-cut', shardId, bytes });
    return true;
  }

  #inputOf(held: CompactionInput['held']): CompactionInput {
    const { raft, limits } = this.#options;
    return { held, limits, entriesWithin: (bytes) => raft.logEntriesWithin(bytes) };
  }
}

/** The last index to forget, or undefined when nothing may go. */
export function compactionPoint(status: RaftStatus, input: CompactionInput): LogIndex | undefined {
  const { limits } = input;
  if (status.lastIndex === status.truncated.index) return undefined;
  const windows = (share: number): number =>
    Math.min(
      Math.floor(limits.logEntriesMax * share),
      input.entriesWithin(limits.logBytesMax * share),
    );
  const wanted = status.lastIndex - windows(KEEP_SHARE);
  // Whoever lacks the last few gets them, however large they are.
  const hard = status.lastIndex - Math.max(windows(HARD_SHARE), HARD_SHARE);
  const needed = Math.min(...input.held, ...activeMatches(status));
  const to = Math.min(
    wanted,
    status.applied,
    Math.max(needed, hard),
    status.truncated.index + limits.cutEntriesMax,
  );
  return to > status.truncated.index ? to : undefined;
}

/**
 * The same where memory is short: with a smaller window, and as far at once as that allows. A
 * snapshot on its way is not made worthless for it.
 */
export function shorterPoint(
  status: RaftStatus,
  input: CompactionInput & { readonly windowBytes: number },
): LogIndex | undefined {
  const { windowBytes: logBytesMax, held } = input;
  const cutEntriesMax = Number.POSITIVE_INFINITY;
  const limits = { ...input.limits, logBytesMax, cutEntriesMax };
  const to = Math.min(compactionPoint(status, { ...input, limits }) ?? 0, ...held);
  return to > status.truncated.index ? to : undefined;
}

/**
 * True when every member has the whole log, as far as this replica can tell: a follower knows of
 * itself.
 */
export function isFullyReplicated({ applied, lastIndex, progress }: RaftStatus): boolean {
  const others = [...(progress?.values() ?? [])];
  return applied === lastIndex && others.every(({ match }) => match === lastIndex);
}

/** How far the followers are that answer. A silent one does not hold the log. */
function activeMatches(status: RaftStatus): LogIndex[] {
  return [...(status.progress?.values() ?? [])]
    .filter((progress) => progress.isRecentlyActive && progress.state !== 'snapshot')
    .map((progress) => progress.match);
}
