// The key-value service, independent of HTTP and gRPC. `server/` translates requests into these
// calls, and `client/kv-router.ts` implements them. Any node serves any call.

import type {
  BatchEntry,
  BatchResult,
  CountResult,
  GetResult,
  KeyPut,
  Precondition,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../../../lib/api/kv/kv-types.ts';
import type { LeaseId } from '../../../lib/api/kv/lease-id.ts';
import type { Commit, ReadRequest, ReadResult } from '../../../lib/api/kv/reads.ts';
import type { WatchRequest, WatchResult } from '../../../lib/api/kv/watch-types.ts';
import type { Credential } from '../../../lib/auth/credential.ts';
import type { KeyRange } from '../../../lib/kernel/bytes.ts';
import type { MatrixError } from '../../../lib/kernel/errors.ts';
import type { CallContext } from '../../core/routing/call-context.ts';

export interface KvContext extends CallContext {
  /** Set by the servers. With `--auth`, `authorized-kv.ts` denies a call without it. */
  readonly credential?: Credential;
  /** Counts memory that the decoded request takes beyond its bytes, or throws OVERLOADED. */
  readonly allocation?: { charge(bytes: number): void } | undefined;
  /** Limits a revocation to leases whose keys the caller may write. Absent if it may write all. */
  readonly writable?: WritableKeys;
  /** Limits the keys that `showLease` names. Absent if the caller may read all. */
  readonly mayRead?: (key: Uint8Array) => boolean;
}

export interface WritableKeys {
  /** The key prefixes that the caller may write. Never empty. */
  readonly prefixes: readonly Uint8Array[];
  /** Logs and returns the denial. */
  deny(): MatrixError;
}

export interface KvService {
  get(key: Uint8Array, context: KvContext): Promise<GetResult>;
  put(request: PutRequest, context: KvContext): Promise<WriteResult>;
  delete(request: DeleteRequest, context: KvContext): Promise<WriteResult>;
  /** Applies 1 to 16,384 entries atomically. Keys must be distinct, and a touch must be alone. */
  batch(writes: readonly BatchEntry[], context: KvContext): Promise<BatchResult>;
  /** A batch with range checks or holds. The results of the ranges follow those of the writes. */
  commit(request: Commit, context: KvContext): Promise<BatchResult>;
  scan(request: ScanRequest, context: KvContext): Promise<ScanResult>;
  /** Reads keys and ranges at one point in time. */
  read(request: ReadRequest, context: KvContext): Promise<ReadResult>;
  /** Returns the token of a snapshot, which is freed unless it is renewed in time. */
  openSnapshot(range: KeyRange, context: KvContext): Promise<string>;
  /** Extends the snapshot's lifetime. Fails with SNAPSHOT_GONE if it has been freed. */
  renewSnapshot(token: string, context: KvContext): Promise<void>;
  /** Succeeds if the snapshot is already gone. */
  closeSnapshot(token: string, context: KvContext): Promise<void>;
  /** Counts the keys in a range. One call covers about 100,000 keys or one second of work. */
  count(range: KeyRange, context: KvContext): Promise<CountResult>;
  /** One step of a `RangeDeletion`: deletes up to 10,000 keys of one shard. */
  deleteRange(range: KeyRange, context: KvContext): Promise<CountResult>;
  /** Creates a lease, which ends unless it is renewed within its TTL. */
  grant(request: GrantRequest, context: KvContext): Promise<Lease>;
  /** Starts the lease's TTL again. Fails with NOT_FOUND if the lease has ended. */
  renew(id: LeaseId, context: KvContext): Promise<Lease>;
  /** Ends the lease, and resolves when its keys are deleted. Succeeds if it has already ended. */
  revoke(id: LeaseId, context: KvContext): Promise<void>;
  /** One page of the live leases, in the order of their names. */
  listLeases(request: ListLeasesRequest, context: KvContext): Promise<LeasePage>;
  /** Fails with NOT_FOUND if the lease has ended. */
  showLease(id: LeaseId, context: KvContext): Promise<LeaseKeys>;
  /**
   * One poll of a watch. The node keeps nothing for the caller between polls. It holds no memory of
   * the budget while it waits, and stops waiting when the signal is aborted or shortly before the
   * deadline. Fails with HISTORY_GONE if changes after the token are no longer stored.
   */
  watch(request: WatchRequest, context: KvContext): Promise<WatchResult>;
}

export interface GrantRequest {
  readonly name: Uint8Array;
  readonly ttlMs: number;
  /** Makes the id unguessable. */
  readonly hasSecret?: boolean;
}

export interface Lease {
  readonly id: LeaseId;
  readonly ttlMs: number;
}

export interface LiveLease extends Lease {
  /** Approximate, and at least 1. */
  readonly remainingMs: number;
  /** Set with `--auth`, where the name in the id ends with a secret. */
  readonly hasSecret?: true;
}

export interface LeaseKeys extends LiveLease {
  /** The keys that the end of the lease would delete, in order. */
  readonly keys: readonly Uint8Array[];
}

export interface ListLeasesRequest {
  readonly prefix: Uint8Array;
  /** The `next` of the previous page, whose name starts with the prefix. */
  readonly from?: LeaseId | undefined;
  readonly limit: number;
}

export interface LeasePage {
  readonly leases: readonly LiveLease[];
  /** Set if more may follow. Like an id, it can contain the secret of a lease. */
  readonly next: LeaseId | undefined;
}

/** A put under a lease that has ended fails with NOT_FOUND, and under a full one with TOO_LARGE. */
export type PutRequest = Omit<KeyPut, 'type'>;

export interface DeleteRequest {
  readonly key: Uint8Array;
  readonly precondition?: Precondition;
}
