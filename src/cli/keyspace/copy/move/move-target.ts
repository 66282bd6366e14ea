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
  /** Precedes the other calls, and follows any failure. No earlier write takes effect after it. */
  begin(sourceRevision: number): Promise<void>;
  /** In order. They may go beyond the span. The caller may delete the keys that it has got. */
  pages(span: Span): AsyncIterable<readonly KeyspaceKey[]>;
  /** Compares what the target preserves of a key. */
  isSame(stored: KeyspaceKey, wanted: KeyspaceKey): boolean;
  /** The keys must differ, and their leases exist. It deletes those with version 0. */
  write(keys: readonly KeyspaceKey[]): Promise<void>;
  /** Grants leases, or changes their TTLs. A TTL of 0 ends a lease, which must have no keys. */
  setLeases(leases: readonly KeyspaceLease[]): Promise<void>;
  /** Precedes `open`, and can be repeated. Returns the number of keys. */
  prepare(sourceRevision: number): Promise<number>;
  open(): Promise<void>;
}
