// The keys of a keyspace in order, each with its changes. It is in memory because `apply` is
// synchronous, and because Kubernetes asks for the number of keys in every range that it lists.

import { search } from '../../../../lib/collections/binary-search.ts';
import { toMapKey } from '../../../../lib/kernel/bytes.ts';

/** The position just before the change with this step of this revision. */
export interface Position {
  readonly revision: number;
  readonly step: number;
}

/** One change of a key, without its value. */
export interface Head extends Position {
  /** One character per byte, so that strings sort like the keys. */
  readonly key: string;
  readonly createRevision: number;
  /** 0 for a delete. */
  readonly version: number;
  readonly lease: bigint;
  readonly valueBytes: number;
  previous: Head | undefined;
}

export interface IndexRange {
  readonly start: string;
  /** Exclusive. */
  readonly end: string;
}

interface Chunk {
  /** The newest change of each key. */
  readonly heads: Head[];
  /** The number of those that are not deletes. */
  live: number;
  /** No change in the chunk is newer. */
  revision: number;
}

const CHUNK_KEYS_MAX = 512;
/** Above every key, because it is not a byte. */
const NO_END = '\u0100';

export const ALL_KEYS: IndexRange = { start: '', end: NO_END };

/** In etcd's API, an empty end selects one key, and a zero byte all keys from the first on. */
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
  return { revision: revision + 1, step: 0 };
}

export function isBefore(change: Position, { revision, step }: Position): boolean {
  return change.revision < revision || (change.revision === revision && change.step < step);
}

export function liveOrNone(head: Head | undefined): Head | undefined {
  return head?.version === 0 ? undefined : head;
}

/** Invariant: no chunk is empty. */
export class KeyIndex {
  readonly #chunks: Chunk[] = [];

  /** The newest change of the key, which may be a delete. */
  latest(key: string): Head | undefined {
    const heads = this.#chunks[this.#chunkOf(key)]?.heads ?? [];
    const head = heads[placeOf(heads, key)];
    return head?.key === key ? head : undefined;
  }

  set(head: Head): void {
    if (this.#chunks.length === 0) this.#chunks.push(chunkOf([]));
    const number = this.#chunkOf(head.key);
    const chunk = this.#chunks[number] ?? chunkOf([]);
    const { heads } = chunk;
    const at = placeOf(heads, head.key);
    const old = heads[at]?.key === head.key ? heads[at] : undefined;
    if (old === undefined) heads.splice(at, 0, head);
    else heads[at] = head;
    chunk.live += countOf(head) - countOf(old);
    chunk.revision = Math.max(chunk.revision, head.revision);
    if (heads.length <= CHUNK_KEYS_MAX) return;
    const half = heads.length >> 1;
    this.#chunks.splice(number, 1, chunkOf(heads.slice(0, half)), chunkOf(heads.slice(half)));
  }

  /** Does nothing if the key has a newer change. */
  remove(head: Head): void {
    const number = this.#chunkOf(head.key);
    const chunk = this.#chunks[number];
    const at = placeOf(chunk?.heads ?? [], head.key);
    if (chunk?.heads[at] !== head) return;
    chunk.heads.splice(at, 1);
    chunk.live -= countOf(head);
    if (chunk.heads.length === 0) this.#chunks.splice(number, 1);
  }

  /** The keys that exist at the position, in order. The index must not change meanwhile. */
  *keys({ start, end }: IndexRange, position: Position): Generator<Head> {
    for (let number = this.#chunkOf(start); number < this.#chunks.length; number += 1) {
      const heads = this.#chunks[number]?.heads ?? [];
      for (let at = placeOf(heads, start); at < heads.length; at += 1) {
        const newest = heads[at];
        if (newest === undefined || newest.key >= end) return;
        const head = visibleAt(newest, position);
        if (head !== undefined) yield head;
      }
    }
  }

  /**
   * The keys that exist at the position, and the others that `keys` steps over. It visits only the
   * keys of the outer chunks, and of those that changed after the position.
   */
  count({ start, end }: IndexRange, position: Position): { live: number; absent: number } {
    let [live, all] = [0, 0];
    const first = this.#chunkOf(start);
    for (let number = first; number < this.#chunks.length; number += 1) {
      const chunk = this.#chunks[number] ?? chunkOf([]);
      const { heads } = chunk;
      const from = number === first ? placeOf(heads, start) : 0;
      const to = (heads.at(-1)?.key ?? '') < end ? heads.length : placeOf(heads, end);
      all += Math.max(0, to - from);
      if (to - from === heads.length && chunk.revision < position.revision) live += chunk.live;
      else for (let at = from; at < to; at += 1) live += countOf(visibleAt(heads[at], position));
      if (to < heads.length) break;
    }
    return { live, absent: all - live };
  }

  /** The first chunk that does not end before the key, or else the last one. */
  #chunkOf(key: string): number {
    const chunks = this.#chunks;
    return search(chunks.length - 1, (at) => (chunks[at]?.heads.at(-1)?.key ?? '') < key);
  }
}

function placeOf(heads: readonly Head[], key: string): number {
  return search(heads.length, (at) => (heads[at]?.key ?? '') < key);
}

function visibleAt(newest: Head | undefined, position: Position): Head | undefined {
  let head = newest;
  while (head !== undefined && !isBefore(head, position)) head = head.previous;
  return liveOrNone(head);
}

function countOf(head: Head | undefined): number {
  return liveOrNone(head) === undefined ? 0 : 1;
}

function chunkOf(heads: Head[]): Chunk {
  return {
    heads,
    live: heads.reduce((sum, head) => sum + countOf(head), 0),
    revision: heads.reduce((newest, { revision }) => Math.max(newest, revision), 0),
  };
}
