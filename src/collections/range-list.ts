// Ranges of keys that do not overlap, in key order, each found by a key that it holds.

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

  /** At most so many of them, from the first one on. */
  overlapping(range: KeyRange, limit = Number.POSITIVE_INFINITY): readonly Piece[] {
    const from = this.#firstEndingAfter(range.start);
    return this.#pieces.slice(from, Math.min(this.#firstStartingAt(range.end), from + limit));
  }

  /** Puts others, in order, in the place of all that overlap the range. They must fit there. */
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

  /** Position of the first piece that ends behind the key: the one that holds it, or follows it. */
  #firstEndingAfter(key: Uint8Array): number {
    return this.#search((piece) => endsAfter(piece.end, key));
  }

  /** Position of the first piece that starts at or behind the end of a range. */
  #firstStartingAt(end: Uint8Array): number {
    return this.#search((piece) => !endsAfter(end, piece.start));
  }

  /** The first position from which on the condition holds. */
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
