// The dependencies that all backup procedures share, and the events that they report.

import type { Clock } from '../kernel/clock.ts';
import type { Random } from '../kernel/random.ts';
import type { ObjectStore } from './api/object-store.ts';
import type { BackupKey } from './format/backup-key.ts';

export interface BackupContext {
  readonly store: ObjectStore;
  readonly clock: Clock;
  /** Supplies nonces, so it must be a SystemRandom outside of tests. */
  readonly random: Random;
  readonly key?: BackupKey | undefined;
  readonly onProgress?: ((event: ProgressEvent) => void) | undefined;
  /** An aborted procedure cleans up, and then fails with CANCELLED. */
  readonly signal?: AbortSignal | undefined;
}

export type ProgressEvent =
  | {
      readonly type: 'progress';
      /** Starts at 0 again if a backup needs a new snapshot. */
      readonly doneBytes: number;
      /** An estimate during a backup, but never less than `doneBytes`. */
      readonly totalBytes: number;
      readonly keys: number;
    }
  /** A retry, a wait or a repair that the user should know about. */
  | { readonly type: 'notice'; readonly message: string };

/** Counts finished work, and reports the sums. */
export type Advance = (done: { readonly sizeBytes: number; readonly keys: number }) => void;

export function notify({ onProgress }: BackupContext, message: string): void {
  onProgress?.({ type: 'notice', message });
}

export function startProgress({ onProgress }: BackupContext, totalBytes: number): Advance {
  let doneBytes = 0;
  let keys = 0;
  const advance: Advance = (done) => {
    doneBytes += done.sizeBytes;
    keys += done.keys;
    const total = Math.max(totalBytes, doneBytes);
    onProgress?.({ type: 'progress', doneBytes, totalBytes: total, keys });
  };
  advance({ sizeBytes: 0, keys: 0 });
  return advance;
}
