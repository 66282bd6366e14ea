// The keys that waiting requests need. A transaction takes no lock on a key that an older request
// has reserved, so that the oldest request gets all its keys eventually. Reservations exist only in
// the leader's memory, and safety does not depend on them.

import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import { BytesMap } from '../../../../lib/kernel/bytes-map.ts';
import { type Age, type Claim, isOlder, overlapsClaim } from '../state/transactions/transaction.ts';

/** Lasts from the first wait of a request until its result. */
export interface Reservation {
  readonly age: Age;
  /** Keys or ranges. */
  readonly entries: readonly Claim[];
}

export class Reservations {
  readonly #all = new Set<Reservation>();
  readonly #byKey = new BytesMap<Set<Reservation>>();
  readonly #ranges = new Map<Reservation, readonly KeyRange[]>();

  add(reservation: Reservation): void {
    this.#all.add(reservation);
    const ranges: KeyRange[] = [];
    for (const { key, end } of reservation.entries) {
      if (end !== undefined) ranges.push({ start: key, end });
      else this.#byKey.set(key, (this.#byKey.get(key) ?? new Set<Reservation>()).add(reservation));
    }
    if (ranges.length > 0) this.#ranges.set(reservation, ranges);
  }

  delete(reservation: Reservation): void {
    this.#all.delete(reservation);
    this.#ranges.delete(reservation);
    for (const { key } of reservation.entries) {
      const all = this.#byKey.get(key);
      all?.delete(reservation);
      if (all?.size === 0) this.#byKey.delete(key);
    }
  }

  /** The youngest of the older reservations, so that each release wakes few transactions. */
  aheadOf(age: Age, entries: readonly Claim[]): Reservation | undefined {
    let ahead: Reservation | undefined;
    for (const other of this.#overlapping(entries)) {
      if (!isOlder(other.age, age)) continue;
      if (ahead === undefined || isOlder(ahead.age, other.age)) ahead = other;
    }
    return ahead;
  }

  *#overlapping(claims: readonly Claim[]): Generator<Reservation> {
    for (const [other, ranges] of this.#ranges) {
      if (ranges.some((range) => claims.some((claim) => overlapsClaim(range, claim)))) yield other;
    }
    for (const { key, end } of claims) {
      yield* this.#byKey.get(key) ?? [];
      if (end === undefined) continue;
      for (const other of this.#all) {
        if (other.entries.some((claim) => overlapsClaim({ start: key, end }, claim))) yield other;
      }
    }
  }
}
