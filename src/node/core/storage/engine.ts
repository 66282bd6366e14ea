// The storage interface: an ordered key-value store with atomic, durable batches. A node stacks the
// WAL, the blob files and LevelDB behind it (`open-storage.ts`), and tests use an in-memory engine.
// All implementations pass the contract tests in `testing/engine-suite.ts`.

import type { KeyRange } from '../../../lib/kernel/bytes.ts';

/** `inLog` marks Raft state (entries and hard state), from which the rest can be applied again. */
export type WriteOperation =
  | {
      readonly type: 'put';
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      readonly inLog?: boolean;
    }
  | { readonly type: 'delete'; readonly key: Uint8Array; readonly inLog?: boolean };

/** Which operations of a write must be durable when the write resolves. */
export type Survives = 'everything' | 'log';

export interface EngineEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface ScanOptions extends KeyRange {
  /** The maximum number of entries, at least 1. */
  readonly limit: number;
  /** Stop after the entry that brings the total size of keys and values to this limit. */
  readonly bytesMax: number;
  readonly reverse?: boolean;
  /** Leave `value` empty and do not read it. */
  readonly keysOnly?: boolean;
  /** Read this snapshot instead of the newest state. */
  readonly snapshot?: EngineSnapshot;
}

/** One page of a scan, in key order (or reverse order). */
export interface ScanPage<Entry = EngineEntry> {
  readonly entries: readonly Entry[];
  /** True if the range has more entries after this page. */
  readonly hasMore: boolean;
}

/**
 * A point-in-time view. It retains everything that is overwritten in its ranges, and expires if the
 * volume has no space to spare for that.
 */
export interface EngineSnapshot {
  /** Once it is true, all scans fail with UNAVAILABLE. */
  readonly isExpired: boolean;
  close(): Promise<void>;
}

export interface Compaction extends KeyRange {
  /** The disk is full, so even a small gain justifies an expensive compaction. */
  readonly isSpaceShort?: boolean;
  /** The engine may skip the compaction if its tables hold less than this of the range. */
  readonly bytesMin?: number;
}

export interface Engine {
  /**
   * Reads the latest value synchronously, in microseconds if it is cached. Callers must not modify
   * the result.
   */
  get(key: Uint8Array): Uint8Array | undefined;

  /**
   * Writes the operations atomically and resolves when they are durable. At most one write may be
   * in flight; a second one is a bug in the caller. The engine may retain the keys and values, so
   * callers must not modify them. After a rejection the state of the disk is unknown: the engine
   * accepts no more writes, and the process must exit.
   *
   * `inLog` operations become durable first. A crash can leave only them, so they must be valid
   * without the rest. With `survives` set to `log`, the other operations may become durable later,
   * in write order. A crash before that rolls them back, and replaying the Raft log restores them.
   */
  write(operations: readonly WriteOperation[], survives?: Survives): Promise<void>;

  /**
   * Takes a snapshot synchronously. It contains all resolved writes, and possibly the one in
   * flight. Each scan of it must stay within one of `ranges`, because only they are preserved.
   * The engine retains the ranges, so callers must not modify them.
   */
  snapshot(ranges: readonly KeyRange[]): EngineSnapshot;

  /** Reads one page of a range. A failure rejects, and is never reported as an empty page. */
  scan(options: ScanOptions): Promise<ScanPage>;

  /** Frees the disk space of deleted keys in the range, unless `bytesMin` lets it skip the work. */
  compact(range: Compaction): Promise<void>;

  /**
   * Removes all that was deleted or overwritten so far from the files. It yields after each small
   * step, so that the caller sets the pace, and may stop.
   */
  scrub?(): AsyncIterable<void>;

  /** Disk statistics for metrics and heartbeats. */
  stats(): EngineStats;

  /**
   * Waits for any running write, scans and compactions, then frees all resources. Idempotent. All
   * other calls fail with UNAVAILABLE afterwards.
   */
  close(): Promise<void>;
}

export interface EngineStats {
  /** LevelDB files at level 0. LevelDB slows writes at 8 files and stalls them at 12. */
  readonly filesAtLevel0: number;
  /** Bytes in memory and files, approximately. */
  readonly bytes: number;
  /** LevelDB's tables, by level. Each optional field is absent if the engine lacks its layer. */
  readonly levels?: readonly LevelStats[];
  readonly blobs?: { readonly bytes: number; readonly liveBytes: number };
  readonly walBytes?: number;
}

export interface LevelStats {
  readonly files: number;
  /** Rounded to whole MiB. */
  readonly bytes: number;
}
