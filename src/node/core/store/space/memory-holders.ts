// Sums the memory of the replicas that report any (the holders). Every Raft response needs the sum,
// so only the responding replica is measured again, and the others keep their last measurement.

import type { Replica } from '../../shard/replica.ts';
import type { StoreContext } from '../store-context.ts';

export class MemoryHolders {
  bytes = 0;
  /** The number of holders that are not vacant. */
  tenants = 0;
  readonly #host: StoreContext['host'];
  readonly #measured = new Map<Replica, { bytes: number; tenants: number }>();
  /** The list that the holders were selected from. */
  #ordered: readonly Replica[] = [];

  constructor(host: StoreContext['host']) {
    this.#host = host;
  }

  /** Measures the replica again, and returns its memory. */
  measure(replica: Replica): number {
    this.#selectHolders();
    return this.#update(replica);
  }

  /** A hibernating replica applies nothing, so its last measurement stays valid. */
  measureAwake(): void {
    this.#selectHolders();
    for (const replica of this.#host.awake()) this.#update(replica);
  }

  #selectHolders(): void {
    const ordered = this.#host.ordered();
    if (ordered === this.#ordered) return;
    [this.#ordered, this.bytes, this.tenants] = [ordered, 0, 0];
    this.#measured.clear();
    for (const replica of ordered.filter(({ machine }) => machine.memoryBytes !== undefined)) {
      this.#measured.set(replica, { bytes: 0, tenants: 0 });
      this.#update(replica);
    }
  }

  #update(replica: Replica): number {
    const last = this.#measured.get(replica);
    if (last === undefined) return 0;
    const [bytes, tenants] = [bytesOf(replica), replica.machine.isVacant === true ? 0 : 1];
    this.bytes += bytes - last.bytes;
    this.tenants += tenants - last.tenants;
    [last.bytes, last.tenants] = [bytes, tenants];
    return bytes;
  }
}

export function bytesOf({ machine }: Replica): number {
  return machine.memoryBytes ?? 0;
}
