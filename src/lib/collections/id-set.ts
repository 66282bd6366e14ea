// Sets of ids that can be visited in windows, at a cost that does not depend on their size.

export interface ReadonlyIdSet extends Iterable<number> {
  readonly size: number;
  /** Up to `size` ids. While the set is unchanged, consecutive rounds visit all of its ids. */
  window(which: { readonly round: number; readonly size: number }): readonly number[];
}

/** One set for each key. An empty set takes no memory. */
export class IdSets<Key> {
  readonly #sets = new Map<Key, IdSet>();

  /** The result is valid until the next change. */
  get(key: Key): ReadonlyIdSet {
    return this.#sets.get(key) ?? new IdSet();
  }

  add(key: Key, id: number): void {
    const set = this.#sets.get(key) ?? new IdSet();
    if (set.size === 0) this.#sets.set(key, set);
    set.add(id);
  }

  delete(key: Key, id: number): void {
    const set = this.#sets.get(key);
    set?.delete(id);
    if (set?.size === 0) this.#sets.delete(key);
  }

  /** Moves the id between the sets of two keys. An undefined key means no set. */
  move(id: number, { from, to }: Readonly<Record<'from' | 'to', Key | undefined>>): void {
    if (from === to) return;
    if (from !== undefined) this.delete(from, id);
    if (to !== undefined) this.add(to, id);
  }
}

class IdSet implements ReadonlyIdSet {
  readonly #ids: number[] = [];
  readonly #positions = new Map<number, number>();

  get size(): number {
    return this.#ids.length;
  }

  add(id: number): void {
    if (!this.#positions.has(id)) this.#positions.set(id, this.#ids.push(id) - 1);
  }

  delete(id: number): void {
    const position = this.#positions.get(id);
    if (position === undefined) return;
    this.#positions.delete(id);
    const last = this.#ids.pop();
    if (last === undefined || last === id) return;
    this.#ids[position] = last;
    this.#positions.set(last, position);
  }

  window({ round, size }: { readonly round: number; readonly size: number }): readonly number[] {
    if (this.size <= size) return [...this.#ids];
    const from = (round * size) % this.size;
    const ids = this.#ids.slice(from, from + size);
    return [...ids, ...this.#ids.slice(0, size - ids.length)];
  }

  [Symbol.iterator](): Iterator<number> {
    return this.#ids.values();
  }
}
