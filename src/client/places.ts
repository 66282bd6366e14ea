// A cache of which node leads which keys. It is only a hint: a wrong entry costs one hop, and the
// response corrects it. The latest information therefore always wins.

import { RangeList } from '../lib/collections/range-list.ts';
import { compareBytes, endsAfter, isEmptyRange, type KeyRange } from '../lib/kernel/bytes.ts';
import type { Place } from '../lib/kernel/place.ts';

export class Places {
  readonly #placesMax: number;
  readonly #places = new RangeList<Place>();

  constructor(options: { readonly placesMax: number }) {
    this.#placesMax = options.placesMax;
  }

  addressAt(key: Uint8Array): string | undefined {
    return this.#places.at(key)?.address;
  }

  learn({ start, end, address }: Place): void {
    // The bounds are views into the received message, and the cache keeps them for a long time.
    const place = { start: start.slice(), end: end.slice(), address };
    if (isEmptyRange(place) || address === '' || this.#placesMax === 0) return;
    // No response corrects the ranges that the client no longer uses, so they accumulate.
    if (this.#places.size >= this.#placesMax) this.#places.removeAll(() => true);
    const known = this.#places.overlapping(place);
    this.#places.replace(place, [
      ...leftOf(known[0], place),
      place,
      ...rightOf(known.at(-1), place),
    ]);
  }

  /** Drops the entries of an unreachable node. The next response supplies the new leader. */
  forget(address: string): void {
    this.#places.removeAll((place) => place.address === address);
  }
}

function leftOf(place: Place | undefined, { start }: KeyRange): Place[] {
  if (place === undefined || compareBytes(place.start, start) >= 0) return [];
  return [{ ...place, end: start }];
}

function rightOf(place: Place | undefined, { end }: KeyRange): Place[] {
  if (place === undefined || end.length === 0 || !endsAfter(place.end, end)) return [];
  return [{ ...place, start: end }];
}
