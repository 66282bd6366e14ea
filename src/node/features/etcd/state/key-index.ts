// The sorted keys of a keyspace, each with a list of its changes (etcd: treeIndex). It is in memory
// because `apply` is synchronous, and because Kubernetes asks for the count of every range.
//
// As in etcd, a change is identified by revision.sub-revision, and a delete leaves a tombstone (t):
//
//   revision 2: put a           revision 4: delete a           a ─► 4.0(t) ─► 3.0 ─► 2.0
//   revision 3: put a, put b    revision 5: put b              b ─► 5.0 ─► 3.1
//
// A read takes the first change in each list that is before its position. A read at revision 3 has
// position 4.0, and finds a at 3.0 and b at 3.1. One at revision 4 finds that a is deleted.

import { search } from '../../../../lib/collections/binary-search.ts';
import { assert, must } from '../../../../lib/kernel/assert.ts';
import { toMapKey } from '../../../../lib/kernel/bytes.ts';

/** The point in the history just before this change (etcd: Revision, with Main and Sub). */
export interface Position {
  readonly revision: number;
  readonly subRevision: number;
}

/** One put or delete of a key. Its value stays on disk. */
export interface Change extends Position {
  /** One character per byte, so that strings sort like the keys. */
  readonly key: string;
  readonly createRevision: number;
  /** 0 for a tombstone. */
  readonly version: number;
  readonly lease: bigint;
  readonly valueBytes: number;
  previous: Change | undefined;
}

export interface IndexRange {
  readonly start: string;
  /** Exclusive. */
  readonly end: string;
}

/** Consecutive keys, with a summary that lets `count` skip them. */
interface Chunk {
  /** The newest change of each key. */
  readonly changes: Change[];
  /** The number of those that are not tombstones. */
  live: number;
  /** No change in the chunk is newer. */
  revision: number;
}

const CHUNK_KEYS_MAX = 512;
/** Sorts after every key, because its code is above that of any byte. */
const NO_END = '\u0100';

export const ALL_KEYS: IndexRange = { start: '', end: NO_END };

/** In etcd's API, an empty `rangeEnd` selects one key, and a zero byte all keys from `key` on. */
export function rangeOf(request: { key: Uint8Array; rangeEnd?: Uint8Array }): IndexRange {
  const start = toMapKey(request.key);
  const end = request.rangeEnd?.length ? toMapKey(request.rangeEnd) : `${start}\0`;
  return { start, end: end === '\0' ? NO_END : end };
}

export function contains({ start, end }: IndexRange, key: string): boolean {
  return key >= start && key < end;
}

/** The position at which exactly the changes up to this revision are visible. */
export function after(revision: number): Position {
  return { revision: revision + 1, subRevision: 0 };
}

export function isBefore(a: Position, b: Position): boolean {
  return a.revision < b.revision || (a.revision === b.revision && a.subRevision < b.subRevision);
}

export function liveOrNone(change: Change | undefined): Change | undefined {
  return change?.version === 0 ? undefined : change;
}

export function changeAt(changes: readonly Change[], at: number): Change {
  return must(changes[at], 'The index of a change must be within its list');
}

/** Invariants: the keys ascend across all chunks, and no chunk is empty. */
export class KeyIndex {
  readonly #chunks: Chunk[] = [];

  /** The newest change of the key, which may be a tombstone. */
  latest(key: string): Change | undefined {
    if (this.#chunks.length === 0) return undefined;
    const { changes } = this.#chunkAt(this.#findChunk(key));
    const change = changes[findKey(changes, key)];
    return change?.key === key ? change : undefined;
  }

  /** Makes the change the newest of its key. */
  set(change: Change): void {
    if (this.#chunks.length === 0) this.#chunks.push(chunkOf([]));
    const number = this.#findChunk(change.key);
    const chunk = this.#chunkAt(number);
    const { changes } = chunk;
    const at = findKey(changes, change.key);
    const old = changes[at]?.key === change.key ? changes[at] : undefined;
    assert(change.previous === old, 'A new change must link to the newest change of its key');
    if (old === undefined) changes.splice(at, 0, change);
    else changes[at] = change;
    chunk.live += countOf(change) - countOf(old);
    chunk.revision = Math.max(chunk.revision, change.revision);
    if (changes.length <= CHUNK_KEYS_MAX) return;
    const half = changes.length >> 1;
    this.#chunks.splice(number, 1, chunkOf(changes.slice(0, half)), chunkOf(changes.slice(half)));
  }

  /** Removes the key from the index, unless it has a newer change. */
  remove(change: Change): void {
    const number = this.#findChunk(change.key);
    const chunk = this.#chunkAt(number);
    const at = findKey(chunk.changes, change.key);
    assert(chunk.changes[at]?.key === change.key, 'The key of a stored change must be indexed');
    if (chunk.changes[at] !== change) return;
    chunk.changes.splice(at, 1);
    chunk.live -= countOf(change);
    if (chunk.changes.length === 0) this.#chunks.splice(number, 1);
  }

  /** The keys that exist at the position, in order. The index must not change meanwhile. */
  *keys({ start, end }: IndexRange, position: Position): Generator<Change> {
    for (let number = this.#findChunk(start); number < this.#chunks.length; number += 1) {
      const { changes } = this.#chunkAt(number);
      for (let at = findKey(changes, start); at < changes.length; at += 1) {
        const newest = changeAt(changes, at);
        if (newest.key >= end) return;
        const change = visibleAt(newest, position);
        if (change !== undefined) yield change;
      }
    }
  }

  /**
   * Counts the indexed keys in the range that exist at the position, and those that do not. It
   * visits single keys only in the first and last chunk, and in chunks that have changed since.
   */
  count({ start, end }: IndexRange, position: Position): { live: number; absent: number } {
    let [live, all] = [0, 0];
    const first = this.#findChunk(start);
    for (let number = first; number < this.#chunks.length; number += 1) {
      const chunk = this.#chunkAt(number);
      const { changes } = chunk;
      const from = number === first ? findKey(changes, start) : 0;
      const to = lastKeyOf(chunk) < end ? changes.length : findKey(changes, end);
      all += Math.max(0, to - from);
      if (to - from === changes.length && chunk.revision < position.revision) live += chunk.live;
      else for (let at = from; at < to; at += 1) live += countOf(visibleAt(changes[at], position));
      if (to < changes.length) break;
    }
    return { live, absent: all - live };
  }

  /** The number of the first chunk that does not end before the key, or else of the last one. */
  #findChunk(key: string): number {
    const chunks = this.#chunks;
    return search(chunks.length - 1, (at) => lastKeyOf(chunks[at]) < key);
  }

  #chunkAt(number: number): Chunk {
    return must(this.#chunks[number], 'The number of a chunk must be within the index');
  }
}

function findKey(changes: readonly Change[], key: string): number {
  return search(changes.length, (at) => changeAt(changes, at).key < key);
}

function lastKeyOf(chunk: Chunk | undefined): string {
  return must(chunk?.changes[chunk.changes.length - 1], 'A chunk must exist and have a key').key;
}

function visibleAt(newest: Change | undefined, position: Position): Change | undefined {
  let change = newest;
  while (change !== undefined && !isBefore(change, position)) change = change.previous;
  return liveOrNone(change);
}

function countOf(change: Change | undefined): number {
  return liveOrNone(change) === undefined ? 0 : 1;
}

function chunkOf(changes: Change[]): Chunk {
  return {
    changes,
    live: changes.reduce((sum, change) => sum + countOf(change), 0),
    revision: changes.reduce((newest, { revision }) => Math.max(newest, revision), 0),
  };
}
