// Request and result types of the key-value operations.

import type { LeaseId } from './lease-id.ts';

/** The condition of a compare-and-set: the key must be absent, present, or at this version. */
export type Precondition =
  | { readonly type: 'absent' }
  | { readonly type: 'present' }
  | { readonly type: 'version'; readonly version: number };

interface KeyFields {
  readonly key: Uint8Array;
  readonly precondition?: Precondition;
}

/** When a key is deleted automatically. At most one field is set. A later put replaces it. */
export interface Lifetime {
  readonly ttlMs?: number;
  /** The key is deleted when this lease ends. The puts of one batch may name only one lease. */
  readonly lease?: LeaseId;
  /** The key keeps its TTL or lease. */
  readonly keepTtl?: true;
}

/** The lifetime of a key that was read. At most one field is set. */
export interface RemainingLifetime {
  /** The approximate time until the key expires. At least 1. */
  readonly ttlMs?: number;
  readonly isLeased?: true;
}

export type KeyPut = { readonly type: 'put'; readonly value: Uint8Array } & KeyFields & Lifetime;

/** A put or a delete of one key, with an optional precondition. */
export type KeyWrite = KeyPut | ({ readonly type: 'delete'; readonly sweep?: Sweep } & KeyFields);

/** Restricts a delete to the key that a lease lists, even if later writes have kept the lease. */
export interface Sweep {
  readonly boundVersion: number;
  /** False if the lease was revoked. */
  readonly isExpired: boolean;
}

/** Adds to a counter, which keeps its TTL or lease. An absent key counts as 0. */
export interface KeyIncrement {
  readonly type: 'increment';
  readonly key: Uint8Array;
  readonly by: bigint;
  /** The TTL of the key if the increment creates it. */
  readonly ttlMs?: number;
  readonly precondition?: never;
}

/** Rewrites an existing key's value with a new TTL or none. A touch is alone in its batch. */
export interface KeyTouch extends KeyFields {
  readonly type: 'touch';
  readonly ttlMs?: number;
  /** Set by the leader: see `touchPadding`. */
  readonly padding?: number;
}

/** A condition on a key that the batch does not write. */
export interface KeyCheck {
  readonly type: 'check';
  readonly key: Uint8Array;
  readonly precondition: Precondition;
}

export type BatchEntry = KeyWrite | KeyCheck | KeyIncrement | KeyTouch;

export type GetResult =
  | ({
      readonly found: true;
      readonly value: Uint8Array;
      readonly version: number;
    } & RemainingLifetime)
  | { readonly found: false };

export interface WriteResult {
  /** False if the precondition failed, in which case nothing was written. */
  readonly applied: boolean;
  /** Whether the key existed before the write. */
  readonly existed: boolean;
  /**
   * If the write was applied, the new version (a delete has a version too). Otherwise the current
   * version of the key, or 0 if the key is absent.
   */
  readonly version: number;
}

export interface IncrementResult {
  /** The counter after the increment. */
  readonly value: bigint;
  /** Whether the key existed before. */
  readonly existed: boolean;
  readonly version: number;
}

export interface BatchResult {
  /** False if any precondition failed, in which case nothing was written. */
  readonly applied: boolean;
  /** One result per write, in the order of the writes. */
  readonly results: readonly BatchedResult[];
}

export interface BatchedResult {
  /** Whether the precondition of this write was met. True if it had none. */
  readonly conditionHeld: boolean;
  /** Whether the key existed before the batch. */
  readonly existed: boolean;
  /**
   * If the batch was applied, the new version, which all its puts and deletes share. Otherwise, and
   * for a check, the current version of the key, or 0 if the key is absent.
   */
  readonly version: number;
  /** For an increment in a batch that was applied, the counter after it. */
  readonly value?: bigint;
  /** @internal Why an increment keeps the batch from being applied. Clients get an error. */
  readonly failure?: 'not-a-number' | 'overflow';
}

export interface ScanRequest {
  readonly start: Uint8Array;
  /** Exclusive. An empty value means that the range has no upper bound. */
  readonly end: Uint8Array;
  readonly limit: number;
  readonly reverse: boolean;
  readonly keysOnly: boolean;
}

export interface CountResult {
  /** The number of keys from the start of the range up to `next`, or to its end without `next`. */
  readonly count: number;
  /**
   * If keys remain to be counted, the `start` of the next request. The counts do not form one
   * snapshot.
   */
  readonly next?: Uint8Array;
}

export interface ScanItem extends RemainingLifetime {
  readonly key: Uint8Array;
  /** Empty in a keys-only scan. */
  readonly value: Uint8Array;
  readonly version: number;
  /** The version at which the key was put under its lease, if a later write kept the lease. */
  readonly boundVersion?: number;
}

export interface ScanResult {
  readonly items: readonly ScanItem[];
  /**
   * If there are more items, the cursor for the next page: use it as `start` (inclusive) in a
   * forward scan, or as `end` (exclusive) in a reverse scan. Each page shows its own point in time.
   */
  readonly next?: Uint8Array;
  /** The page has ended early, because a shard was slow or unavailable. */
  readonly interrupted?: true;
}

/** Describes the current version of a key, for the message about a failed precondition. */
export function describeVersion(version: number): string {
  return version === 0 ? 'the key is absent' : `the version is ${version}`;
}
