// Raft log compaction (ADR 0004). The log is a bounded window, with the same entries in memory and
// on disk. Each replica compacts its own log when it outgrows the window, and further when the logs
// of the store exceed their shared memory budget. A leader retains the entries that its active
// followers still need, up to a hard limit. A shard keeps no window during a bulk load.

import type { LogIndex, ReplicaId, ShardId } from '../../../lib/kernel/ids.ts';
import type { RaftLimits } from '../raft/core.ts';
import type { Raft, RaftStatus } from '../raft/raft.ts';
import { CatchUpRetention, type RetainedLog } from './catch-up-retention.ts';
import { deleteEntries } from './log-store.ts';
import type { Turn } from './turn.ts';

export interface LogLimits extends RaftLimits {
  /** The log is compacted when it has more entries than this. */
  readonly logEntriesMax: number;
  readonly logBytesMax: number;
  /** Maximum number of entries removed per turn, because each removal is a write operation. */
  readonly cutEntriesMax: number;
  readonly proposalsMax: number;
  /** Maximum size of the commands that a leader appends per turn. A larger one is sent alone. */
  readonly proposeBytesMax: number;
  readonly readsMax: number;
}

/** The fraction of the window that compaction retains, so that it does not run on every turn. */
const KEEP_SHARE = 0.5;
/** The hard limit, in windows. A follower that lags further gets a snapshot. */
const HARD_SHARE = 4;
/** During a bulk load, a log up to this size is not compacted, so entries such as splits stay. */
const BULK_TAIL_BYTES = 16 * 1024;

export interface CompactionInput {
  readonly limits: LogLimits;
  /** The indexes of snapshots in flight. Their receivers need the entries that follow. */
  readonly held: readonly LogIndex[];
  /** The number of newest entries that fit in `bytes`. */
  readonly entriesWithin: (bytes: number) => number;
}

export interface LogCompactorOptions {
  readonly shardId: ShardId;
  readonly raft: Raft;
  readonly limits: LogLimits;
}

export class LogCompactor {
  readonly #options: LogCompactorOptions;
  readonly #catchUps: CatchUpRetention;
  /** Entries up to this index are scheduled for removal, even though they fit in the window. */
  #goal: LogIndex = 0;
  /** The size of the scheduled entries that are still in the log. */
  #dueBytes = 0;

  constructor(options: LogCompactorOptions) {
    this.#options = options;
    this.#catchUps = new CatchUpRetention(options.raft);
  }

  /** The log's memory usage, excluding entries that are scheduled for removal. */
  get bytes(): number {
    const { logBytes } = this.#options.raft;
    return this.isDue ? logBytes - this.#dueBytes : logBytes;
  }

  /**
   * `bytes`, capped at one window while the log is retained for a snapshot's receiver. That log has
   * its own limit, and counting all of it would shrink the windows of all other logs.
   */
  get budgetedBytes(): number {
    const { bytes } = this;
    return this.#catchUps.isEmpty ? bytes : Math.min(bytes, this.#options.limits.logBytesMax);
  }

  /** True while entries are scheduled for removal. */
  get isDue(): boolean {
    return this.#goal > this.#options.raft.truncated.index;
  }

  retainFor(receiver: ReplicaId, retained: RetainedLog): void {
    this.#catchUps.add(receiver, retained);
  }

  /** Schedules the entries outside a window of this size for removal in the next turns. */
  compactTo(windowBytes: number, held: CompactionInput['held']): void {
    const { raft } = this.#options;
    const to = shorterPoint(raft.status(), { ...this.#inputOf(held), windowBytes });
    if (to !== undefined) this.#schedule(to);
  }

  /**
   * Schedules the entries that all members have for removal. A bulk load writes to all logs at
   * once, so their windows would fill the store's budget and move from the WAL into LevelDB.
   */
  compactReplicated(held: CompactionInput['held']): void {
    const { raft } = this.#options;
    if (this.bytes <= BULK_TAIL_BYTES) return;
    const { applied, progress } = raft.status();
    // Inactive followers count too: one that is only slow would otherwise need a snapshot.
    const matches = [...(progress?.values() ?? [])].map(({ match }) => match);
    this.#schedule(Math.min(applied, ...matches, ...held));
  }

  /** Schedules the applied entries up to this index for removal, even if a member lacks them. */
  compactUpTo(index: LogIndex, held: CompactionInput['held']): void {
    this.#schedule(Math.min(index, this.#options.raft.status().applied, ...held));
  }

  /**
   * Returns true if entries were removed. The caller must then add the new truncated index and the
   * applied state to the same batch.
   */
  compact(turn: Turn, held: CompactionInput['held']): boolean {
    const { shardId, raft, limits } = this.#options;
    const { index } = raft.truncated;
    const isOver = raft.isLogOver(limits);
    const limit = this.#catchUps.update({ isLogOver: isOver });
    const mayCut = isOver && limit > index;
    const outgrown = mayCut ? compactionPoint(raft.status(), this.#inputOf(held)) : undefined;
    const scheduled = Math.min(this.#goal, index + limits.cutEntriesMax);
    const to = Math.max(Math.min(outgrown ?? 0, limit), scheduled);
    if (to <= index) return false;
    const bytes = raft.logBytesBetween(index, to);
    deleteEntries(turn.batch, shardId, { from: index + 1, to });
    raft.compact(to);
    this.#dueBytes = Math.max(0, this.#dueBytes - bytes);
    turn.effect({ type: 'log-cut', shardId, bytes });
    return true;
  }

  #schedule(wanted: LogIndex): void {
    const { raft, limits } = this.#options;
    const to = Math.min(wanted, this.#catchUps.update({ isLogOver: raft.isLogOver(limits) }));
    if (to <= Math.max(this.#goal, raft.truncated.index)) return;
    this.#goal = to;
    this.#dueBytes = raft.logBytesBetween(raft.truncated.index, to);
  }

  #inputOf(held: CompactionInput['held']): CompactionInput {
    const { raft, limits } = this.#options;
    return { held, limits, entriesWithin: (bytes) => raft.logEntriesWithin(bytes) };
  }
}

/** The last index to remove, or undefined if nothing can be removed. */
export function compactionPoint(status: RaftStatus, input: CompactionInput): LogIndex | undefined {
  const { limits } = input;
  if (status.lastIndex === status.truncated.index) return undefined;
  const windows = (share: number): number =>
    Math.min(
      Math.floor(limits.logEntriesMax * share),
      input.entriesWithin(limits.logBytesMax * share),
    );
  const wanted = status.lastIndex - windows(KEEP_SHARE);
  // Always retain the last few entries for a lagging follower, however large they are.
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
 * `compactionPoint` under memory pressure: uses a smaller window and no per-turn limit. It never
 * removes entries that the receiver of an in-flight snapshot needs.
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
 * True if the entire log is applied locally and, on a leader, replicated to every member. A
 * follower can check only itself.
 */
export function isFullyReplicated({ applied, lastIndex, progress }: RaftStatus): boolean {
  const others = [...(progress?.values() ?? [])];
  return applied === lastIndex && others.every(({ match }) => match === lastIndex);
}

/** The match indexes of the active followers. An unreachable one does not block compaction. */
function activeMatches(status: RaftStatus): LogIndex[] {
  return [...(status.progress?.values() ?? [])]
    .filter((progress) => progress.isRecentlyActive && progress.state !== 'snapshot')
    .map((progress) => progress.match);
}
