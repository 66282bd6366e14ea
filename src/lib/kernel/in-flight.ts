// Collections for entries that come and go with each request.
//
// A Map that deletes often replaces its hash table, and the old table keeps its entries and points
// to the new one. Once a table is in the old generation, minor GCs therefore keep all later ones,
// and promote the finished requests in them. Starting a new Map now and then breaks that chain.

const DELETIONS_MIN = 8;

export class InFlightMap<Key, Value> {
  #entries = new Map<Key, Value>();
  #deletions = 0;

  get size(): number {
    return this.#entries.size;
  }

  has(key: Key): boolean {
    return this.#entries.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key);
  }

  set(key: Key, value: Value): void {
    this.#entries.set(key, value);
  }

  delete(key: Key): boolean {
    if (!this.#entries.delete(key)) return false;
    this.#deletions += 1;
    if (this.#deletions < Math.max(DELETIONS_MIN, this.size)) return true;
    this.#renew();
    return true;
  }

  clear(): void {
    this.#entries = new Map();
  }

  /** In insertion order. Like `values`, it is a copy that later changes do not affect. */
  entries(): [Key, Value][] {
    return [...this.#entries];
  }

  values(): Value[] {
    return [...this.#entries.values()];
  }

  #renew(): void {
    const entries = new Map<Key, Value>();
    // An iterator would allocate a pair for each entry.
    this.#entries.forEach((value, key) => void entries.set(key, value));
    this.#entries = entries;
    this.#deletions = 0;
  }
}

export class InFlightSet<Item> extends InFlightMap<Item, Item> {
  add(item: Item): void {
    this.set(item, item);
  }
}
