// The keys that waiting requests need. A transaction takes no lock on a key that an older request
// has reserved, so that the oldest request gets all its keys eventually. Reservations exist only in
// the leader's memory, and safety does not depend on them.

import { BytesMap } from '../../../../lib/kernel/bytes-map.ts';
import { type Age, isOlder } from '../state/transactions/transaction.ts';

/** Lasts from the first wait of a request until its result. */
export interface Reservation {
  readonly age: Age;
  readonly entries: readonly Keyed[];
}

export interface Keyed {
  readonly key: Uint8Array;
}

export class Reservations {
  readonly #byKey = new BytesMap<Set<Reservation>>();

  add(reservation: Reservation): void {
    for (const { key } of reservation.entries) {
      this.#byKey.set(key, (this.#byKey.get(key) ?? new Set<Reservation>()).add(reservation));
    }
  }

  delete(reservation: Reservation): void {
    for (const { key } of reservation.entries) {
      const all = this.#byKey.get(key);
      all?.delete(reservation);
      if (all?.size === 0) this.#byKey.delete(key);
    }
  }

  /** The youngest of the older reservations, so that each release wakes few transactions. */
  aheadOf(age: Age, entries: readonly Keyed[]): Reservation | undefined {
    let ahead: Reservation | undefined;
    for (const { key } of entries) {
      for (const other of this.#byKey.get(key) ?? []) {
        if (!isOlder(other.age, age)) continue;
        if (ahead === undefined || isOlder(ahead.age, other.age)) ahead = other;
      }
    }
    return ahead;
  }
}
