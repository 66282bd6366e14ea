// A limit that several tenants share. One tenant may take all of it, so an additional reserve keeps
// the others from being locked out. Each tenant may take about half of the remaining reserve.

const RESERVE_SHARE = 1 / 4;

/** The most that all tenants hold together. */
export function withReserve(max: number, reserveMax = Number.POSITIVE_INFINITY): number {
  return max + Math.min(Math.floor(max * RESERVE_SHARE), reserveMax);
}

export class SharedLimit {
  readonly max: number;
  readonly #maxWithReserve: number;
  readonly #byTenant = new Map<string, number>();
  #total = 0;
  /** The sum of what each tenant holds above `max`. It does not count against the reserve. */
  #excess = 0;

  constructor(max: number, reserveMax?: number) {
    this.max = max;
    this.#maxWithReserve = withReserve(max, reserveMax);
  }

  get total(): number {
    return this.#total;
  }

  heldBy(tenant: string): number {
    return this.#byTenant.get(tenant) ?? 0;
  }

  /** How much more the tenant may take. It can be negative. */
  freeFor(tenant: string): number {
    const held = this.heldBy(tenant);
    const reserve = this.#maxWithReserve - (this.#total - this.#excess);
    return Math.max(this.max - this.#total, Math.min(this.max, reserve) - held);
  }

  /** Returns false, and takes nothing, if the amount does not fit. */
  take(tenant: string, amount: number): boolean {
    if (amount > this.freeFor(tenant)) return false;
    this.add(tenant, amount);
    return true;
  }

  /** Counts an amount even if it does not fit. */
  add(tenant: string, amount: number): void {
    const before = this.heldBy(tenant);
    const held = before + amount;
    // A sole tenant keeps its entry, so that each of its requests need not recreate it.
    if (held === 0 && this.#byTenant.size > 1) this.#byTenant.delete(tenant);
    else this.#byTenant.set(tenant, held);
    this.#total += amount;
    this.#excess += Math.max(held, this.max) - Math.max(before, this.max);
  }

  release(tenant: string, amount: number): void {
    this.add(tenant, -amount);
  }
}
