// A limit that several tenants share. One tenant may take all of it, so a reserve on top keeps the
// others from being locked out: each may take about half of what is left of that.

const RESERVE_SHARE = 1 / 4;

export class SharedLimit {
  readonly #max: number;
  readonly #maxWithReserve: number;
  readonly #byTenant = new Map<string, number>();
  #total = 0;

  constructor(max: number) {
    this.#max = max;
    this.#maxWithReserve = max + Math.floor(max * RESERVE_SHARE);
  }

  /** Returns false, and takes nothing, if the amount does not fit. */
  take(tenant: string, amount: number): boolean {
    const held = this.#byTenant.get(tenant) ?? 0;
    const total = this.#total + amount;
    if (total > this.#max && total + held > this.#maxWithReserve) return false;
    this.#add(tenant, amount);
    return true;
  }

  release(tenant: string, amount: number): void {
    this.#add(tenant, -amount);
  }

  #add(tenant: string, amount: number): void {
    const held = (this.#byTenant.get(tenant) ?? 0) + amount;
    if (held === 0) this.#byTenant.delete(tenant);
    else this.#byTenant.set(tenant, held);
    this.#total += amount;
  }
}
