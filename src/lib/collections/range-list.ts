// A sorted list of non-overlapping key ranges, with lookup by key. The list is stored in chunks, so
// that an insertion among 100,000 ranges moves only a few hundred.

import { endsAfter, type KeyRange, rangeContains } from '../kernel/bytes.ts';
import { search } from './binary-search.ts';

const CHUNK_PIECES_MAX = 256;

/** Invariant: no chunk is empty. */
export class RangeList<Piece extends KeyRange> {
  #chunks: Piece[][] = [];
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** A copy of the list. */
  all(): readonly Piece[] {
    return this.#chunks.flat();
  }

  nth(index: number): Piece | undefined {
    let at = index;
    for (const chunk of this.#chunks) {
      if (at < chunk.length) return chunk[at];
      at -= chunk.length;
    }
    return undefined;
  }

  at(key: Uint8Array): Piece | undefined {
    const { chunk, at } = this.#firstEndingAfter(key);
    const piece = this.#chunks[chunk]?.[at];
    return piece !== undefined && rangeContains(piece, key) ? piece : undefined;
  }

  /** The first `limit` pieces that overlap the range. */
  overlapping(range: KeyRange, limit = Number.POSITIVE_INFINITY): readonly Piece[] {
    return this.#collect(this.#firstEndingAfter(range.start), { end: range.end, limit });
  }

  /** Replaces all pieces that overlap the range. The new pieces must be sorted and fit the gap. */
  replace(range: KeyRange, pieces: readonly Piece[]): void {
    const { chunk, at } = this.#firstEndingAfter(range.start);
    const { length: count } = this.#collect({ chunk, at }, { end: range.end, limit: this.#size });
    const joined = this.#chunks[chunk] ?? [];
    let next = chunk + 1;
    for (; joined.length < at + count; next += 1) joined.push(...(this.#chunks[next] ?? []));
    joined.splice(at, count, ...pieces);
    this.#chunks.splice(chunk, next - chunk, ...inChunks(joined));
    this.#size += pieces.length - count;
  }

  removeAll(matches: (piece: Piece) => boolean): void {
    const kept = this.all().filter((piece) => !matches(piece));
    this.#chunks = inChunks(kept);
    this.#size = kept.length;
  }

  /** The position of the first piece that contains the key or follows it. */
  #firstEndingAfter(key: Uint8Array): Position {
    const chunks = this.#chunks;
    const chunk = search(chunks.length - 1, (at) => !reaches(chunks[at]?.at(-1), key));
    const pieces = chunks[chunk] ?? [];
    return { chunk, at: search(pieces.length, (at) => !reaches(pieces[at], key)) };
  }

  /** Up to `limit` pieces from the position that start before `end`. */
  #collect(from: Position, { end, limit }: { end: Uint8Array; limit: number }): Piece[] {
    const found: Piece[] = [];
    let { chunk, at } = from;
    while (found.length < limit) {
      const piece = this.#chunks[chunk]?.[at];
      if (piece === undefined || !endsAfter(end, piece.start)) break;
      found.push(piece);
      at += 1;
      if (at < (this.#chunks[chunk]?.length ?? 0)) continue;
      chunk += 1;
      at = 0;
    }
    return found;
  }
}

interface Position {
  readonly chunk: number;
  readonly at: number;
}

function inChunks<Piece>(pieces: Piece[]): Piece[][] {
  if (pieces.length <= CHUNK_PIECES_MAX) return pieces.length === 0 ? [] : [pieces];
  const middle = pieces.length >>> 1;
  return [...inChunks(pieces.slice(0, middle)), ...inChunks(pieces.slice(middle))];
}

function reaches(piece: KeyRange | undefined, key: Uint8Array): boolean {
  return piece === undefined || endsAfter(piece.end, key);
}
