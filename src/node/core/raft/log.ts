// The in-memory Raft log: a window of entries that starts after the last compacted entry. It also
// tracks the stable, committed and applied indexes.

import { assert, must } from '../../../lib/kernel/assert.ts';
import type { EntryId, LogIndex, Term } from '../../../lib/kernel/ids.ts';
import type { Entry } from './messages.ts';

/**
 * Memory charged per entry in addition to its data, so that byte limits also bound many small
 * entries: its key and header, and its objects in the log and in the WAL's index.
 */
const ENTRY_OVERHEAD_BYTES = 512;
/** Caps the extra charge for a large entry, which wastes part of a slab or has its own buffer. */
const BUFFER_OVERHEAD_BYTES_MAX = 448;

export interface LogMarks {
  readonly truncated: EntryId;
  readonly entries: readonly Entry[];
  readonly commit: LogIndex;
  readonly applied: LogIndex;
}

/**
 * Invariants:
 * - `entries` holds exactly the indexes truncated.index + 1 to last.index, without gaps.
 * - Terms never decrease from one entry to the next.
 * - truncated.index <= applied <= applying <= commit <= last.index. `applied` and `commit` never
 *   decrease, and `applying` decreases only in `redeliver`.
 * - applying <= storing <= last.index: an entry is delivered for storage no later than it is
 *   delivered for applying.
 * - An entry at or below `commit` is never replaced.
 */
export class Log {
  /** While set, no committed entry is delivered for applying. */
  isApplyPaused = false;
  #truncated: EntryId;
  #entries: Entry[];
  #bytes: number;
  #unappliedBytes: number;
  /** The commit index at the last `takeCommitted`. Unapplied entries up to it are a backlog. */
  #due: LogIndex;
  #hasBacklog: boolean;
  #commit: LogIndex;
  /** The highest index that the caller has applied. */
  #applied: LogIndex;
  /** The highest index delivered for applying. */
  #applying: LogIndex;
  /** The highest index delivered for storage. */
  #storing: LogIndex;
  /** The highest index known to be durable. */
  #stable: LogIndex;

  constructor(marks: LogMarks) {
    this.#truncated = marks.truncated;
    this.#entries = [...marks.entries];
    this.#bytes = sizeOf(marks.entries);
    this.#commit = marks.commit;
    this.#applied = marks.applied;
    this.#applying = marks.applied;
    this.#storing = marks.truncated.index + marks.entries.length;
    this.#stable = this.#storing;
    this.#unappliedBytes = this.bytesBetween(marks.applied, this.#storing);
    this.#due = marks.commit;
    this.#hasBacklog = marks.applied < marks.commit;
  }

  /** The last compacted entry, which immediately precedes the window. */
  get truncated(): EntryId {
    return this.#truncated;
  }

  get last(): EntryId {
    const entry = this.#entries.at(-1);
    return entry === undefined ? this.#truncated : { term: entry.term, index: entry.index };
  }

  get commit(): LogIndex {
    return this.#commit;
  }

  get applied(): LogIndex {
    return this.#applied;
  }

  get stable(): LogIndex {
    return this.#stable;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get unappliedBytes(): number {
    return this.#unappliedBytes;
  }

  /** True if applying lags: the caller's last round left committed entries unapplied. */
  get hasBacklog(): boolean {
    return this.#hasBacklog;
  }

  /** The term of an entry in the window or of the last compacted entry, otherwise undefined. */
  term(index: LogIndex): Term | undefined {
    if (index === this.#truncated.index) return this.#truncated.term;
    return this.#at(index)?.term;
  }

  holds(id: EntryId): boolean {
    return this.term(id.index) === id.term;
  }

  /** Entries starting at `from`, limited to `bytesMax` but at least one if any exists. */
  read(from: LogIndex, bytesMax: number): Entry[] {
    return this.#readWithin({ from, to: this.last.index, bytesMax });
  }

  /** The size of the entries in (from, to]. */
  bytesBetween(from: LogIndex, to: LogIndex): number {
    return sizeOf(this.#slice(from + 1, to));
  }

  /** The number of newest entries that fit in `bytesMax`. */
  entriesWithin(bytesMax: number): number {
    if (this.#bytes <= bytesMax) return this.#entries.length;
    let bytes = 0;
    const last = this.#entries.findLastIndex((entry) => {
      bytes += entrySize(entry);
      return bytes > bytesMax;
    });
    return this.#entries.length - 1 - last;
  }

  /** Appends entries that directly follow the last one. */
  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      assert(
        entry.index === this.last.index + 1 && entry.term >= this.last.term,
        () =>
          `Entry ${entry.term}/${entry.index} does not follow ${this.last.term}/${this.last.index}`,
      );
      this.#entries.push(entry);
      this.#bytes += entrySize(entry);
      this.#unappliedBytes += entrySize(entry);
    }
  }

  /**
   * Appends a leader's entries and truncates any conflicting suffix (Raft 5.3). Returns false and
   * changes nothing if they conflict with a committed entry, which a correct leader never causes.
   * The caller must check that the entries are contiguous and that the log has their predecessor.
   */
  accept(entries: readonly Entry[]): boolean {
    const firstNew = entries.findIndex((entry) => !this.holds(entry));
    const first = entries[firstNew];
    if (first === undefined) return true;
    if (first.index <= this.#commit) return false;
    this.#truncateAfter(first.index - 1);
    this.append(entries.slice(firstNew));
    return true;
  }

  /**
   * Finds the newest entry with an index <= `limit.index` and a term <= `limit.term`. No later
   * entry can match a log that contains `limit`, so probing can skip an entire term at a time.
   */
  findConflictByTerm(limit: EntryId): EntryId {
    let index = Math.min(limit.index, this.last.index);
    for (; index > this.#truncated.index; index -= 1) {
      const term = must(this.term(index), () => `Entry ${index} is not in the window`);
      if (term <= limit.term) return { term, index };
    }
    // Term 0 means unknown: the entry has been compacted.
    return { term: this.term(index) ?? 0, index };
  }

  /** Advances the commit index. Returns false if `index` is already committed. */
  commitTo(index: LogIndex): boolean {
    if (index <= this.#commit) return false;
    assert(
      index <= this.last.index,
      () => `Cannot commit index ${index}: the log ends at ${this.last.index}`,
    );
    this.#commit = index;
    return true;
  }

  appliedTo(index: LogIndex): void {
    assert(
      index <= this.#applying,
      () => `Applied index ${index} is above the last delivered index ${this.#applying}`,
    );
    this.#unappliedBytes -= this.bytesBetween(this.#applied, index);
    // A snapshot may have overtaken the entries that the caller was applying.
    this.#applied = Math.max(this.#applied, index);
    this.#hasBacklog = this.#applied < this.#due;
  }

  /** True if a configuration change is committed but not yet applied. */
  hasUnappliedConf(): boolean {
    return this.#slice(this.#applied + 1, this.#commit).some((entry) => entry.kind === 'conf');
  }

  hasUnstable(): boolean {
    return this.#storing < this.last.index;
  }

  /** Asserts the order of the indexes, before the caller acts on them. */
  assertOrder(): void {
    const last = this.#truncated.index + this.#entries.length;
    assert(this.#truncated.index <= this.#applied, 'Only applied entries may be compacted');
    assert(this.#applied <= this.#applying, 'Only delivered entries may count as applied');
    assert(this.#applying <= this.#commit, 'Only committed entries may be applied');
    assert(this.#applying <= this.#storing, 'An entry must not be applied before it is stored');
    assert(this.#commit <= last, 'The commit index must be within the log');
    assert(this.#stable <= last, 'A removed entry must not count as durable');
  }

  /** Returns the entries that must be written to disk. Each entry is returned once. */
  takeUnstable(): Entry[] {
    const entries = this.#slice(this.#storing + 1, this.last.index);
    this.#storing = this.last.index;
    return entries;
  }

  hasCommitted(): boolean {
    return this.#applying < this.#commit && !this.isApplyPaused;
  }

  /** Returns the next committed entries that are stable or being written. Each is returned once. */
  takeCommitted(bytesMax: number): Entry[] {
    this.#due = Math.min(this.#commit, this.#storing);
    if (this.isApplyPaused) return [];
    const entries = this.#readWithin({ from: this.#applying + 1, to: this.#due, bytesMax });
    this.#applying += entries.length;
    return entries;
  }

  /** Makes `takeCommitted` return the entries after `index` again, because they are unapplied. */
  redeliver(index: LogIndex): void {
    assert(
      this.#applied <= index && index <= this.#applying,
      () =>
        `Cannot redeliver after index ${index}: applied ${this.#applied}, delivered ${this.#applying}`,
    );
    this.#applying = index;
  }

  /** Marks the log as durable up to `id`, unless that entry was replaced during the write. */
  stableTo(id: EntryId): void {
    if (this.holds(id)) this.#stable = Math.max(this.#stable, id.index);
  }

  /** Discards the entries up to and including `to`, which must be applied. */
  compact(to: LogIndex): void {
    if (to <= this.#truncated.index) return;
    assert(
      to <= this.#applied,
      () => `Cannot compact to index ${to}: the applied index is ${this.#applied}`,
    );
    const term = must(this.term(to), () => `Entry ${to} is not in the window`);
    const removed = this.#entries.splice(0, to - this.#truncated.index);
    this.#bytes -= sizeOf(removed);
    this.#truncated = { term, index: to };
  }

  /** Replaces the entire log with a snapshot, which becomes stable when its Ready is persisted. */
  reset(last: EntryId): void {
    assert(
      last.index > this.#commit,
      () => `Cannot restore a snapshot at index ${last.index}: the commit index is ${this.#commit}`,
    );
    this.#truncated = last;
    this.#entries = [];
    this.#bytes = 0;
    this.#unappliedBytes = 0;
    this.#hasBacklog = false;
    this.#commit = last.index;
    this.#applied = last.index;
    this.#applying = last.index;
    this.#storing = last.index;
    this.#stable = Math.min(this.#stable, last.index);
  }

  #at(index: LogIndex): Entry | undefined {
    // Do not use Array.at(): a negative position must yield undefined, not count from the end.
    return this.#entries[index - this.#truncated.index - 1];
  }

  /** The entries in [from, to]. */
  #slice(from: LogIndex, to: LogIndex): Entry[] {
    const base = this.#truncated.index + 1;
    return this.#entries.slice(Math.max(from - base, 0), Math.max(to - base + 1, 0));
  }

  /** The entries of the range, limited to `bytesMax` but at least one if any exists. */
  #readWithin(range: { from: LogIndex; to: LogIndex; bytesMax: number }): Entry[] {
    const entries: Entry[] = [];
    let bytes = 0;
    for (let index = range.from; index <= range.to; index += 1) {
      const entry = must(this.#at(index), () => `Entry ${index} is not in the window`);
      bytes += entrySize(entry);
      if (entries.length > 0 && bytes > range.bytesMax) break;
      entries.push(entry);
    }
    return entries;
  }

  #truncateAfter(last: LogIndex): void {
    assert(last >= this.#commit, 'A committed entry must never be replaced');
    const removed = this.#entries.splice(last - this.#truncated.index);
    this.#bytes -= sizeOf(removed);
    this.#unappliedBytes -= sizeOf(removed);
    this.#storing = Math.min(this.#storing, last);
    this.#stable = Math.min(this.#stable, last);
  }
}

function entrySize({ data: { length } }: Entry): number {
  return length + ENTRY_OVERHEAD_BYTES + Math.min(length >>> 1, BUFFER_OVERHEAD_BYTES_MAX);
}

export function sizeOf(entries: readonly Entry[]): number {
  return entries.reduce((bytes, entry) => bytes + entrySize(entry), 0);
}
