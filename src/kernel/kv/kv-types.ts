// Request and result types of the key-value operations.

import type { KeyRange } from '../bytes.ts';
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

/** When a key is deleted automatically. At most one field is set. Any later write replaces it. */
export interface Lifetime {
  readonly ttlMs?: number;
  /** The key is deleted when this lease ends. All puts of a batch that name one name the same. */
  readonly lease?: LeaseId;
}

/** The lifetime of a key that was read. At most one field is set. */
export interface RemainingLifetime {
  /** The approximate time until the key expires. At least 1. */
  readonly ttlMs?: number;
  readonly isLeased?: true;
}

/** A put or a delete of one key, with an optional precondition. */
export type KeyWrite =
  | ({ readonly type: 'put'; readonly value: Uint8Array } & KeyFields & Lifetime)
  | ({ readonly type: 'delete' } & KeyFields);

/** A condition on a key that the batch does not write. */
export interface KeyCheck {
  readonly type: 'check';
  readonly key: Uint8Array;
  readonly precondition: Precondition;
}

export type BatchEntry = KeyWrite | KeyCheck;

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
}

export interface ScanResult {
  readonly items: readonly ScanItem[];
  /**
   * If there are more items, the cursor for the next page: use it as `start` (inclusive) in a
   * forward scan, or as `end` (exclusive) in a reverse scan. Each key is read linearizably, but
   * several pages or shards do not form one snapshot.
   */
  readonly next?: Uint8Array;
}

/** The node that currently leads a key range. This is only a hint: any node accepts any request. */
export interface Place extends KeyRange {
  /** `host:port`, or empty if the leader is unknown. */
  readonly address: string;
}

/** Describes the current version of a key, for the message about a failed precondition. */
export function describeVersion(version: number): string {
  return version === 0 ? 'the key is absent' : `the version is ${version}`;
}
