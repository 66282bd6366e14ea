// The grace period in which the holder of an overdue lease can still renew it, because nobody could
// during the election. Successive leaders share one period, or frequent elections and splits would
// keep a lease forever. Each replica measures it by the timestamps that it applies, in memory.

export const LEASE_GRACE_MS = 3000;
/** A timestamp proves that the shard accepted writes during one step of this length. */
export const GRACE_STEP_MS = 250;
const STEPS = LEASE_GRACE_MS / GRACE_STEP_MS + 1;

export class LeaseGrace {
  /** The first timestamp of each of the last steps that had one, in ascending order. */
  #timestamps: number[] = [];

  /** How much longer the shard must accept writes until the grace period of this deadline ends. */
  remainingMs(deadline: number): number {
    const used = this.#timestamps.filter((timestamp) => timestamp > deadline).length;
    return (STEPS - used) * GRACE_STEP_MS;
  }

  record(timestamp: number): void {
    const last = this.#timestamps.at(-1);
    if (last !== undefined && stepOf(last) === stepOf(timestamp)) return;
    if (this.#timestamps.push(timestamp) > STEPS) this.#timestamps.shift();
  }

  /** Assumes no outage before a loaded timestamp, so that a restart does not extend the period. */
  restart(timestamp: number | undefined): void {
    this.#timestamps = [];
    if (timestamp === undefined) return;
    for (let step = STEPS - 1; step >= 0; step -= 1) this.record(timestamp - step * GRACE_STEP_MS);
  }
}

function stepOf(timestamp: number): number {
  return Math.floor(timestamp / GRACE_STEP_MS);
}
