// The administration of keyspaces, independent of HTTP. Failures are MatrixErrors.

import type { WaitLimit } from '../../kernel/budget.ts';
import type { Keyspace } from '../admin/cluster.ts';
import type { KeyspaceOwner } from '../admin/keyspace-owner.ts';
import type { RequestLimits } from './request-limits.ts';

export interface KeyspaceSettings extends Partial<RequestLimits> {
  /** The limit on the keys and values of all stored revisions. */
  readonly quotaBytes: number;
  /** Older revisions are compacted. 0 disables automatic compaction. */
  readonly retentionMs: number;
}

export interface KeyspaceChanges extends Partial<KeyspaceSettings> {
  /**
   * Rejects writes, lease grants, revocations and compactions, and stops expiry, but allows
   * renewals. Turning it off restarts all lease TTLs. Copies omit this flag.
   */
  readonly readOnly?: boolean;
  /** Like etcd's `AuthEnable` and `AuthDisable`. Enabling adds a missing, passwordless `root`. */
  readonly authEnabled?: boolean;
  /**
   * The authorities, in PEM, whose client certificates this keyspace accepts with `--auth`. They
   * imply `authEnabled`. Empty removes them. Copies omit them.
   */
  readonly clientAuthorities?: string;
  /** Null removes the owner. Copies omit it. */
  readonly owner?: KeyspaceOwner | null;
  /** Erases all passwords and client authorities, and disables authentication. Users stay. */
  readonly revokeLogins?: boolean;
}

export const DEFAULT_KEYSPACE_SETTINGS: KeyspaceSettings = {
  quotaBytes: 2 * 1024 ** 3,
  retentionMs: 3_600_000,
};
export const QUOTA_BYTES_MIN = 64 * 1024;
export const QUOTA_BYTES_MAX = 8 * 1024 ** 3;

export type KeyspaceStatus = Keyspace;

export interface UnavailableKeyspace {
  readonly name: string;
  readonly shardId: number;
  readonly reason: string;
}

/** Each keyspace is in one of the two lists. Both lists are sorted by name. */
export interface KeyspaceSurvey {
  readonly keyspaces: readonly KeyspaceStatus[];
  readonly unavailable: readonly UnavailableKeyspace[];
}

export interface ReadLimit extends WaitLimit {
  /**
   * Set for a caller with only the keyspace's permission, and tells whether it still has that. Such
   * a caller must not fill the queue of administrators.
   */
  readonly isTenantAllowed?: () => boolean;
}

export interface KeyspaceImport {
  /** Identifies the content, such as a backup, so that only the same import can resume. */
  readonly source: string;
  /** The content's revision. The keyspace starts above it, so that its clients must relist. */
  readonly revision: number;
}

/** What an import takes over from the keyspace in a backup. */
export interface KeyspaceInheritance {
  /** See `KeyspaceChanges`. A replacement ignores them, so that it revives no removed authority. */
  readonly clientAuthorities?: string;
  /** The source of a move must not return as a second writable copy. A replacement ignores it. */
  readonly readOnly?: boolean;
  /**
   * See `KeyspaceStatus.restores`. A replacement adds them to the keyspace's own. Below cluster
   * version 18 they are ignored, and a keyspace remembers only its last restore.
   */
  readonly restores?: readonly string[];
  /**
   * An import opens released, because the owner may be gone, and a replacement ignores it. A new,
   * empty keyspace may have one too. It then starts at a high revision, so that no client sees
   * revisions go back when the owner fills it from another etcd with plain puts.
   */
  readonly owner?: KeyspaceOwner;
}

export interface KeyspaceCreation extends Partial<KeyspaceSettings>, KeyspaceInheritance {
  readonly name: string;
  /** Creates the keyspace for an import. It stays closed to clients until `open`. */
  readonly from?: KeyspaceImport;
  /**
   * Replaces the content of an open keyspace, has no effect on any other, and needs `from`. The
   * keyspace keeps serving while `load` fills a replacement, until `open` switches to it or
   * `discard` drops it. `KeyspaceStatus.replacement` shows the progress.
   *
   * - An unfinished replacement is resumed if it has this source, and is otherwise discarded.
   * - A finished one is not recognized: the same source begins again, with no keys. So call `open`
   *   only after all loads, and let only one caller use a source at a time.
   * - The settings of the last such call apply from the switch on. All others stay, as do the id,
   *   the shard and `readOnly`.
   * - It fails with UNAVAILABLE if the purge of a replaced or discarded content takes more than
   *   half the timeout. Call it again.
   */
  readonly replace?: boolean;
}

export interface KeyspaceKey {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  /** 0 without a lease. */
  readonly lease: bigint;
}

export interface KeyspaceLease {
  readonly id: bigint;
  readonly ttlSeconds: number;
}

export interface KeyspaceContent {
  readonly leases: readonly KeyspaceLease[];
  readonly keys: readonly KeyspaceKey[];
}

export interface KeyspacePage {
  readonly revision: number;
  /** In key order. */
  readonly keys: readonly KeyspaceKey[];
  readonly isLast: boolean;
}

/** Where the previous page ended. */
export interface KeyspaceCursor {
  readonly revision: number;
  readonly lastKey: Uint8Array;
}

/** A key with version 0 is deleted. A lease with a TTL of 0 ends, unless it still has keys. */
export interface KeyspaceAmendment extends KeyspaceContent {
  readonly name: string;
  readonly source: string;
  /** Starts at 1. A repeated number has no effect, and a gap fails with PRECONDITION_FAILED. */
  readonly sequence: number;
  /** No key has a higher revision. The keyspace starts above this revision. */
  readonly revision: number;
}

/** The limits of one `load` or `amend`. A single key may be as large as the largest request. */
export const KEYSPACE_LOAD_BYTES_MAX = 3 * 1024 * 1024;
export const KEYSPACE_LOAD_ITEMS_MAX = 2000;

export interface KeyspaceService {
  /** Lists the keyspaces by name. Fails unless every keyspace has a quorum. */
  list(limit: WaitLimit): Promise<readonly KeyspaceStatus[]>;
  /** Like `list`, but it names the keyspaces that do not respond instead of failing. */
  survey(limit: WaitLimit): Promise<KeyspaceSurvey>;
  /** Fails with NOT_FOUND, like the other calls on a keyspace that does not exist. */
  status(name: string, limit: ReadLimit): Promise<KeyspaceStatus>;
  /**
   * Fails with PRECONDITION_FAILED if the keyspace exists, unless it has the source of `from`, or
   * is open and the request has `replace`.
   */
  create(request: KeyspaceCreation, limit: WaitLimit): Promise<KeyspaceStatus>;
  configure(
    request: KeyspaceChanges & { readonly name: string },
    limit: WaitLimit,
  ): Promise<KeyspaceStatus>;
  /**
   * Also removes every permission for the name, and succeeds if only those were left. From cluster
   * version 18 on, the name is free when it returns, even if nodes fail then.
   */
  delete(name: string, limit: WaitLimit): Promise<void>;
  /**
   * Deletes a keyspace that has lost its quorum. Fails with PRECONDITION_FAILED until it has had no
   * leader for `GIVE_UP_AFTER_MS`.
   */
  giveUp(name: string, limit: WaitLimit): Promise<void>;
  /**
   * Reads all keys at one revision, which is the newest without a cursor. The leader keeps that
   * revision for a minute after each page. Fails with HISTORY_GONE if it is lost nevertheless.
   */
  read(
    request: { readonly name: string; readonly after?: KeyspaceCursor | undefined },
    limit: ReadLimit,
  ): Promise<KeyspacePage>;
  /** Lists the leases. Call it after the first `read`, so that only ended leases are missing. */
  leases(name: string, limit: ReadLimit): Promise<readonly KeyspaceLease[]>;
  /** Returns an encoded `KeyspaceAuth` with password hashes, or no bytes without users or roles. */
  users(name: string, limit: ReadLimit): Promise<Uint8Array>;
  /** Returns the client authorities in PEM, or an empty text. */
  authorities(name: string, limit: ReadLimit): Promise<string>;
  /**
   * Idempotent. A key whose lease was not loaded before or with it is skipped, because that lease
   * has ended. An import is exempt from the quota. A replacement fails with PRECONDITION_FAILED
   * once it exceeds the quota or the index limit, or if the nodes lack the memory for it.
   */
  load(
    request: KeyspaceContent & { readonly name: string; readonly source: string },
    limit: WaitLimit,
  ): Promise<void>;
  /** Like `load`, but also overwrites and deletes keys and leases. Replacements cannot use it. */
  amend(request: KeyspaceAmendment, limit: WaitLimit): Promise<void>;
  /** Reads the current keys after `lastKey` from a keyspace that is loading from this source. */
  readLoaded(
    request: { readonly name: string; readonly source: string; readonly lastKey: Uint8Array },
    limit: WaitLimit,
  ): Promise<KeyspacePage>;
  /**
   * Begins to delete a keyspace that is loading from this source. Fails with PRECONDITION_FAILED if
   * it is open or has another source. Idempotent. If an open keyspace has a replacement from this
   * source, it deletes only that.
   */
  discard(
    request: { readonly name: string; readonly source: string },
    limit: WaitLimit,
  ): Promise<void>;
  /**
   * Starts the TTLs of the leases, and admits clients. Idempotent.
   *
   * For a replacement, it switches atomically, or fails with PRECONDITION_FAILED if that does not
   * fit. The keyspace then has the new source, and a revision above those of both contents. All
   * earlier revisions are compacted, which ends every watch and paged read.
   *
   * `users` is the output of the `users` method. These users take effect when the keyspace opens or
   * switches, unless it already has users or roles.
   */
  open(
    request: { readonly name: string; readonly source: string; readonly users?: Uint8Array },
    limit: WaitLimit,
  ): Promise<void>;
}
