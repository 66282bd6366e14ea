// Sums what the tenants of a store use of one resource. Every Raft response may need the sums, so
// only the responding replica is measured again, and the others keep their last measurement.

import type { Replica } from '../../shard/replica.ts';
import type { StoreContext } from '../store-context.ts';

interface Measurement {
  bytes: number;
  tenants: number;
}

export class TenantUsage {
  bytes = 0;
  readonly #host: StoreContext['host'];
  readonly #bytesOf: (replica: Replica) => number | undefined;
  readonly #measured = new Map<Replica, Measurement>();
  /** The list that the measured replicas were selected from. */
  #ordered: readonly Replica[] = [];
  #ownTenants = 0;
  /** The replicas that are no tenants of their own, and together count as one. */
  #pool: Measurement = { bytes: 0, tenants: 0 };

  /** `bytesOf` returns undefined for a replica that never uses the resource. */
  constructor(host: StoreContext['host'], bytesOf: (replica: Replica) => number | undefined) {
    this.#host = host;
    this.#bytesOf = bytesOf;
  }

  /** A vacant replica does not count. */
  get tenants(): number {
    return this.#ownTenants + this.#pool.tenants;
  }

  /** Measures the replica again, and returns what its tenant uses. */
  measure(replica: Replica): number {
    this.#select();
    const bytes = this.#update(replica);
    return replica.machine.isOwnTenant === true ? bytes : this.#pool.bytes;
  }

  /** A hibernating replica applies nothing, so its last measurement stays valid. */
  measureAwake(): void {
    this.#select();
    for (const replica of this.#host.awake()) this.#update(replica);
  }

  /** Makes the next call measure all replicas. */
  invalidate(): void {
    this.#ordered = [];
    this.#measured.clear();
  }

  #select(): void {
    const ordered = this.#host.ordered();
    if (ordered === this.#ordered) return;
    [this.#ordered, this.bytes, this.#ownTenants] = [ordered, 0, 0];
    this.#pool = { bytes: 0, tenants: 0 };
    this.#measured.clear();
    for (const replica of ordered.filter((one) => this.#bytesOf(one) !== undefined)) {
      this.#measured.set(replica, { bytes: 0, tenants: 0 });
      this.#update(replica);
    }
  }

  #update(replica: Replica): number {
    const last = this.#measured.get(replica);
    if (last === undefined) return 0;
    const { isOwnTenant, isVacant } = replica.machine;
    const bytes = this.#bytesOf(replica) ?? 0;
    const tenants = isOwnTenant === true && isVacant !== true ? 1 : 0;
    this.bytes += bytes - last.bytes;
    this.#ownTenants += tenants - last.tenants;
    if (isOwnTenant !== true) {
      this.#pool.bytes += bytes - last.bytes;
      this.#pool.tenants = 1;
    }
    last.bytes = bytes;
    last.tenants = tenants;
    return bytes;
  }
}
