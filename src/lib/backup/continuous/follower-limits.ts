// Bounds the memory and the request rate of all followers of a process.

import { Slots } from '../tasks/slots.ts';

/** Many keyspaces are polled less often, which bounds the load on the cluster. */
const MARK_MS = { min: 100, perKeyspace: 10, max: 1000 };
const SEGMENT_BYTES = 2 * 2 ** 20;
/** The total size of the changes that all followers may buffer before they upload them. */
const BUFFERS_BYTES = 32 * 2 ** 20;
/** Each full backup holds several chunks in memory. */
const FULL_BACKUPS_MAX = 3;

export class FollowerLimits {
  readonly fullBackups = new Slots(FULL_BACKUPS_MAX);
  #followers = 0;
  #routineBackups = 0;

  /** The size of the changes that a follower may buffer without uploading them. */
  get bufferBytes(): number {
    return Math.min(SEGMENT_BYTES, BUFFERS_BYTES / this.#followers);
  }

  /** The time between two marks, which is the precision of a restore to a time. */
  get markMs(): number {
    return Math.min(Math.max(MARK_MS.min, MARK_MS.perKeyspace * this.#followers), MARK_MS.max);
  }

  /** Does nothing if it would take the last slot, which a keyspace with a gap needs at once. */
  async tryRoutineBackup(backUp: () => Promise<void>): Promise<void> {
    if (this.#routineBackups === FULL_BACKUPS_MAX - 1) return;
    this.#routineBackups += 1;
    try {
      await backUp();
    } finally {
      this.#routineBackups -= 1;
    }
  }

  /** Counts a follower while it runs. */
  async share(follow: () => Promise<void>): Promise<void> {
    this.#followers += 1;
    try {
      await follow();
    } finally {
      this.#followers -= 1;
    }
  }
}
