// A sorted list of non-overlapping key ranges, with lookup by key.

import { endsAfter, type KeyRange, rangeContains } from '../kernel/bytes.ts';

export class RangeList<Piece extends KeyRange> {
  #pieces: Piece[] = [];

  get size(): number {
    return this.#pieces.length;
  }

  all(): readonly Piece[] {
    return this.#pieces;
  }

  at(key: Uint8Array): Piece | undefined {
    const piece = this.#pieces[this.#firstEndingAfter(key)];
    return piece !== undefined && rangeContains(piece, key) ? piece : undefined;
  }

  /** The first `limit` pieces that overlap the range. */
  overlapping(range: KeyRange, limit = Number.POSITIVE_INFINITY): readonly Piece[] {
    const from = this.#firstEndingAfter(range.start);
    return this.#pieces.slice(from, Math.min(this.#firstStartingAt(range.end), from + limit));
  }

  /** Replaces all pieces that overlap the range. The new pieces must be sorted and fit the gap. */
  replace(range: KeyRange, pieces: readonly Piece[]): void {
    const from = this.#firstEndingAfter(range.start);
    this.#pieces.splice(from, this.#firstStartingAt(range.end) - from, ...pieces);
  }

  removeAt(position: number): void {
    this.#pieces.splice(position, 1);
  }

  removeAll(matches: (piece: Piece) => boolean): void {
    this.#pieces = this.#pieces.filter((piece) => !matches(piece));
  }

  /** Index of the first piece that ends after the key: it contains the key or follows it. */
  #firstEndingAfter(key: Uint8Array): number {
    return this.#search((piece) => endsAfter(piece.end, key));
  }

  /** Index of the first piece that starts at or after `end`. */
  #firstStartingAt(end: Uint8Array): number {
    return this.#search((piece) => !endsAfter(end, piece.start));
  }

  /** Binary search for the first index at which the monotonic condition holds. */
  #search(holds: (piece: Piece) => boolean): number {
    let low = 0;
    let high = this.#pieces.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const piece = this.#pieces[middle];
      if (piece === undefined || holds(piece)) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
