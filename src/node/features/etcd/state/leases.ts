// The leases of a keyspace (etcd: lessor). A lease's keys are not stored: `follow` derives them.

import { KeyspaceLease } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { StateReader } from '../../../core/shard/model/state-machine.ts';
import { openRecord } from '../../../core/storage/checksum.ts';
import type { Change } from './keys/change.ts';
import { LEASE, type Records } from './records.ts';

export interface Lease extends Readonly<KeyspaceLease> {
  /** The ids of its keys in the index. */
  readonly keys: Set<number>;
}

/** The memory of a lease, and of each key in it. */
const LEASE_BYTES = 320;
const LEASED_KEY_BYTES = 32;

export class Leases {
  readonly #records: Records;
  /** The iteration order differs between replicas, so no command may depend on it. */
  readonly #leases = new Map<bigint, Lease>();
  /** A lower bound of all deadlines, which lets `overdue` skip most scans. */
  #earliest = 0;
  #keys = 0;

  constructor(records: Records) {
    this.#records = records;
  }

  get size(): number {
    return this.#leases.size;
  }

  get memoryBytes(): number {
    return this.size * LEASE_BYTES + this.#keys * LEASED_KEY_BYTES;
  }

  get(id: bigint): Lease | undefined {
    return this.#leases.get(id);
  }

  all(): MapIterator<Lease> {
    return this.#leases.values();
  }

  /** Throws CorruptRecordError. */
  async load(reader: StateReader): Promise<void> {
    for await (const page of reader.pages(this.#records.range(LEASE))) {
      for (const { key, value } of page) {
        const lease = KeyspaceLease.decode(openRecord(key, value).payload);
        this.#leases.set(lease.id, { ...lease, keys: new Set() });
      }
    }
  }

  /** Grants or renews the lease at this time of the shard's clock. */
  start({ id, ttlSeconds }: Omit<KeyspaceLease, 'deadline'>, now: number): void {
    const lease = { id, ttlSeconds, deadline: now + ttlSeconds * 1000 };
    this.#records.put(this.#records.leaseKey(id), KeyspaceLease.encode(lease));
    this.#leases.set(id, { ...lease, keys: this.get(id)?.keys ?? new Set() });
    this.#earliest = Math.min(this.#earliest, lease.deadline);
  }

  delete(id: bigint): void {
    this.#keys -= this.get(id)?.keys.size ?? 0;
    if (this.#leases.delete(id)) this.#records.delete(this.#records.leaseKey(id));
  }

  /** Moves the key to the change's lease. At a restart, old changes may name revoked leases. */
  follow(change: Change): void {
    if (this.size === 0) return;
    const { keyId, lease, previous } = change;
    if (previous && this.get(previous.lease)?.keys.delete(keyId)) this.#keys -= 1;
    if (lease !== 0n && this.get(lease)?.keys.add(keyId)) this.#keys += 1;
  }

  /** Detaches a key that is erased without a tombstone from its lease. */
  release({ lease, keyId }: Change): void {
    if (this.get(lease)?.keys.delete(keyId)) this.#keys -= 1;
  }

  overdue(now: number, openedAt: number): readonly Lease[] {
    if (now <= this.#earliest) return [];
    const overdue: Lease[] = [];
    this.#earliest = Number.POSITIVE_INFINITY;
    for (const lease of this.all()) {
      const deadline = deadlineOf(lease, openedAt);
      this.#earliest = Math.min(this.#earliest, deadline);
      if (deadline < now) overdue.push(lease);
    }
    return overdue;
  }
}

/** A restored lease gets its full TTL from the opening, because nobody could renew it before. */
export function deadlineOf({ deadline, ttlSeconds }: Lease, openedAt: number): number {
  return Math.max(deadline, openedAt + ttlSeconds * 1000);
}
