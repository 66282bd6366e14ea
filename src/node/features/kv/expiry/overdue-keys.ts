// Reserves the keys that could not expire because they were locked. Otherwise one transaction after
// another could lock them again before the next attempt.

import { BytesMap } from '../../../../lib/kernel/bytes-map.ts';
import type { TimerChange } from '../state/expiry/timers.ts';
import type { LockWaits } from '../transactions/lock-waits.ts';
import type { Reservation } from '../transactions/reservations.ts';

export interface OverdueKeysOptions {
  readonly lockWaits: LockWaits;
  /** The most keys to reserve at once. Further keys are reserved at a later attempt. */
  readonly capacity: () => number;
}

export class OverdueKeys {
  readonly #options: OverdueKeysOptions;
  /** By the engine key of the timer. */
  readonly #reserved = new BytesMap<Reservation>();

  constructor(options: OverdueKeysOptions) {
    this.#options = options;
  }

  update(changes: readonly TimerChange[]): void {
    const { lockWaits, capacity } = this.#options;
    for (const { key, isLocked } of changes) {
      const reservation = this.#reserved.get(key);
      if (reservation !== undefined && !isLocked) {
        this.#reserved.delete(key);
        lockWaits.release(reservation);
      } else if (reservation === undefined && isLocked && this.#reserved.size < capacity()) {
        this.#reserved.set(key, lockWaits.reserve([{ key: key.subarray(1) }]));
      }
    }
  }

  clear(): void {
    for (const reservation of this.#reserved.values()) this.#options.lockWaits.release(reservation);
    this.#reserved.clear();
  }
}
