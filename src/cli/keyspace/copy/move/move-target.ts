// What a live move needs of the keyspace or the etcd that it fills.

import type { KeyspaceKey, KeyspaceLease } from '../../../../lib/api/keyspace/keyspace-service.ts';

/** The keys above `after`, up to and including `last`. */
export interface Span {
  readonly after: Uint8Array;
  readonly last?: Uint8Array;
}

export interface MoveTarget {
  /** Such as `Keyspace shop`. */
  readonly description: string;
  /** The TTL of each lease in seconds. No lease expires before `open`. */
  readonly leases: ReadonlyMap<bigint, number>;
  /** Call it first, and after any failure. No earlier write takes effect once it has returned. */
  begin(sourceRevision: number): Promise<void>;
  /** Yields the keys in order, possibly beyond the span. The caller may delete yielded keys. */
  pages(span: Span): AsyncIterable<readonly KeyspaceKey[]>;
  /** Compares only the fields of a key that this target can preserve. */
  isSame(stored: KeyspaceKey, wanted: KeyspaceKey): boolean;
  /** The keys must be distinct, and their leases must exist. Version 0 deletes a key. */
  write(keys: readonly KeyspaceKey[]): Promise<void>;
  /** Grants leases, or changes their TTLs. A TTL of 0 ends a lease, which must have no keys. */
  setLeases(leases: readonly KeyspaceLease[]): Promise<void>;
  /** Prepares the target for `open`, and may be repeated. Returns the target's number of keys. */
  prepare(sourceRevision: number): Promise<number>;
  open(): Promise<void>;
}
