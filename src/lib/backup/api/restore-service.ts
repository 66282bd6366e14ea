// The interface through which a restore fills a new cluster. Any node serves any call, and every
// call may be repeated. The shards keep the state of the restore. Failures are MatrixErrors.

import type { CountResult } from '../../api/kv/kv-types.ts';
import type { Policy } from '../../auth/policy.ts';
import type { KeyRange } from '../../kernel/bytes.ts';
import type { CallOptions } from './call-options.ts';

export interface RestoreService {
  status(options: CallOptions): Promise<RestoreStatus>;
  /**
   * Closes all shards to clients and raises their versions. Fails with PRECONDITION_FAILED if the
   * cluster has ever applied a write, or has begun another restore.
   */
  begin(request: BeginRestore, options: CallOptions): Promise<void>;
  /** Makes a shard start at each of at most `SPLIT_KEYS_MAX` ascending keys. */
  split(backupId: string, keys: readonly Uint8Array[], options: CallOptions): Promise<void>;
  /**
   * Stores entries in ascending key order, as `encodeEntries` writes them. They may span shards,
   * and take at most `LOAD_BYTES_MAX`, unless there is only one.
   */
  load(backupId: string, entries: Uint8Array, options: CallOptions): Promise<void>;
  /** Counts the loaded keys exactly, in steps like an ordinary count. */
  count(backupId: string, range: KeyRange, options: CallOptions): Promise<CountResult>;
  /** Adds the roles, users and unexpired tokens to those that the cluster has. */
  loadPolicy(backupId: string, policy: Policy, options: CallOptions): Promise<void>;
  /** Opens all shards to clients. From then on, no shard accepts `load`. */
  finish(backupId: string, options: CallOptions): Promise<void>;
}

export const SPLIT_KEYS_MAX = 64;
export const LOAD_BYTES_MAX = 1024 * 1024;

export interface BeginRestore {
  /** Identifies the backup's content, so that only the same backup can resume the restore. */
  readonly backupId: string;
  /** All restored versions exceed this floor. A shard keeps the first floor that it receives. */
  readonly versionFloor: number;
}

export type RestoreStatus = {
  /** Set if the serving node runs with `--await-restore`. */
  readonly awaited?: true;
} /** `empty`: no write was ever applied. `in-use`: one was, and no restore came before it. */ & (
  | { readonly state: 'empty' | 'in-use' }
  /** `finishing`: all data is loaded, but only some shards are open. */
  | { readonly state: 'restoring' | 'finishing' | 'restored'; readonly backupId: string }
);
