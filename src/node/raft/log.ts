// The replicated log, as far as it is held in memory: a window that starts behind the last
// compacted entry. It also keeps the marks that say how far entries are stored, committed and
// applied.

import { assert, must } from '../../kernel/assert.ts';
import type { EntryId, LogIndex, Term } from '../../kernel/ids.ts';
import type { Entry } from './messages.ts';

/**
 * What an entry costs beside its data, so that a flood of small entries is bounded as well: the
 * objects around it take 170 to 270 bytes of the heap.
 */
const ENTRY_OVERHEAD_BYTES = 256;

export interface LogMarks {
  readonly truncated: EntryId;
  readonly entries: readonly Entry[];
  readonly commit: LogIndex;
  readonly applied: LogIndex;
}

/**
 * Invariants:
 * - `entries` holds exactly the indexes truncated.index + 1 to last.index, without gaps.
 * - Terms never fall from one entry to the next.
 * - truncated.index <= applied <= applying <= commit <= last.index. `applied` and `commit` never go
 *   back, `applying` only by `redeliver`.
 * - applying <= storing <= last.index: an entry is handed out for storing before or together with
 *   being handed out for applying.
 * - An entry at or below `commit` is never replaced.
 */
export class Log {
  #truncated: EntryId;
  #entries: Entry[];
  #bytes: number;
  #commit: LogIndex;
  /** The owner has applied up to here. */
  #applied: LogIndex;
  /** Handed out for applying up to here. */
  #applying: LogIndex;
  /** Handed out for storing up to here. */
  #storing: LogIndex;
  /** Known to be durable up to here. */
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
  }

  /** The entry just before the window. */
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

  /** The term of an entry of the window or of the one just before it; undefined elsewhere. */
  term(index: LogIndex): Term | undefined {
    if (index === this.#truncated.index) return this.#truncated.term;
    return this.#at(index)?.term;
  }

  holds(id: EntryId): boolean {
    return this.term(id.index) === id.term;
  }

  /** Entries from `from` on: as many as fit, but at least one if there is one. */
  read(from: LogIndex, bytesMax: number): Entry[] {
    return this.#readWithin({ from, to: this.last.index, bytesMax });
  }

  /** What the entries in (from, to] weigh. */
  bytesBetween(from: LogIndex, to: LogIndex): number {
    return sizeOf(this.#slice(from + 1, to));
  }

  /** How many of the newest entries fit into so many bytes. */
  entriesWithin(bytesMax: number): number {
    if (this.#bytes <= bytesMax) return this.#entries.length;
    let bytes = 0;
    const last = this.#entries.findLastIndex((entry) => {
      bytes += entrySize(entry);
      return bytes > bytesMax;
    });
    return this.#entries.length - 1 - last;
  }

  /** Adds entries at the end, as a leader does with its own. */
  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      assert(
        entry.index === this.last.index + 1 && entry.term >= this.last.term,
        () =>
          `Entry ${entry.term}/${entry.index} does not follow ${this.last.term}/${this.last.index}`,
      );
      this.#entries.push(entry);
      this.#bytes += entrySize(entry);
    }
  }

  /**
   * Takes over a leader's entries, replacing what contradicts them (Raft 5.3). False, with nothing
   * changed, when they would contradict what is committed: no correct leader sends that. The caller
   * has checked that they have no gap, and that the log holds the entry before the first of them.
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
   * The newest entry at or below `limit.index` whose term is not above `limit.term`. All entries
   * above it cannot equal a log that has `limit` there, so a whole term is skipped at a time.
   */
  findConflictByTerm(limit: EntryId): EntryId {
    let index = Math.min(limit.index, this.last.index);
    for (; index > this.#truncated.index; index -= 1) {
      const term = must(this.term(index), () => `Entry ${index} is not in the window`);
      if (term <= limit.term) return { term, index };
    }
    // Below the window nothing is known: a term of 0 says so.
    return { term: this.term(index) ?? 0, index };
  }

  /** Marks entries as committed. Marks below the present one are old news. */
  commitTo(index: LogIndex): boolean {
    if (index <= this.#commit) return false;
    assert(
      index <= this.last.index,
      () => `Cannot commit ${index} as the log ends at ${this.last.index}`,
    );
    this.#commit = index;
    return true;
  }

  appliedTo(index: LogIndex): void {
    assert(
      index <= this.#applying,
      () => `Entry ${index} was applied but only ${this.#applying} handed out`,
    );
    this.#applied = Math.max(this.#applied, index);
  }

  /** True when a committed change of members waits to be applied. */
  hasUnappliedConf(): boolean {
    return this.#slice(this.#applied + 1, this.#commit).some((entry) => entry.kind === 'conf');
  }

  hasUnstable(): boolean {
    return this.#storing < this.last.index;
  }

  /** Hands out, once, the entries that have to be stored. */
  takeUnstable(): Entry[] {
    const entries = this.#slice(this.#storing + 1, this.last.index);
    this.#storing = this.last.index;
    return entries;
  }

  hasCommitted(): boolean {
    return this.#applying < this.#commit;
  }

  /** Hands out, once, committed entries that are stored or being stored. */
  takeCommitted(bytesMax: number): Entry[] {
    const to = Math.min(this.#commit, this.#storing);
    const entries = this.#readWithin({ from: this.#applying + 1, to, bytesMax });
    this.#applying += entries.length;
    return entries;
  }

  /** What was handed out behind `index` was not applied, and is handed out again. */
  redeliver(index: LogIndex): void {
    assert(
      this.#applied <= index && index <= this.#applying,
      () =>
        `Cannot redeliver behind ${index}: ${this.#applied} is applied, ${this.#applying} handed out`,
    );
    this.#applying = index;
  }

  /** The disk holds everything up to `id`, unless it was replaced in memory meanwhile. */
  stableTo(id: EntryId): void {
    if (this.holds(id)) this.#stable = Math.max(this.#stable, id.index);
  }

  /** Forgets applied entries up to `to`. */
  compact(to: LogIndex): void {
    if (to <= this.#truncated.index) return;
    assert(
      to <= this.#applied,
      () => `Cannot compact to ${to} as only ${this.#applied} is applied`,
    );
    const term = must(this.term(to), () => `Entry ${to} is not in the window`);
    const removed = this.#entries.splice(0, to - this.#truncated.index);
    this.#bytes -= sizeOf(removed);
    this.#truncated = { term, index: to };
  }

  /** A snapshot takes the place of the whole log. It becomes stable when its Ready is persisted. */
  reset(last: EntryId): void {
    assert(
      last.index > this.#commit,
      () => `Cannot restore ${last.index} as ${this.#commit} is committed`,
    );
    this.#truncated = last;
    this.#entries = [];
    this.#bytes = 0;
    this.#commit = last.index;
    this.#applied = last.index;
    this.#applying = last.index;
    this.#storing = last.index;
    this.#stable = Math.min(this.#stable, last.index);
  }

  #at(index: LogIndex): Entry | undefined {
    // A negative position would count from the end, but at() is not used: plain indexing does not.
    return this.#entries[index - this.#truncated.index - 1];
  }

  /** The entries from `from` to `to`, both included. */
  #slice(from: LogIndex, to: LogIndex): Entry[] {
    const base = this.#truncated.index + 1;
    return this.#entries.slice(Math.max(from - base, 0), Math.max(to - base + 1, 0));
  }

  /** As many entries of the range as fit, but at least one if there is one. */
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

  /** Takes off the end of the log, behind `last`. */
  #truncateAfter(last: LogIndex): void {
    const removed = this.#entries.splice(last - this.#truncated.index);
    this.#bytes -= sizeOf(removed);
    this.#storing = Math.min(this.#storing, last);
    this.#stable = Math.min(this.#stable, last);
  }
}

function entrySize(entry: { readonly data: Uint8Array }): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES;
}

export function sizeOf(entries: readonly Entry[]): number {
  return entries.reduce((bytes, entry) => bytes + entrySize(entry), 0);
}
