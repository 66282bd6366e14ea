// Decides whether a leader accepts a write. A full disk rejects new data, and a shard that is far
// oversized delays it.

import { bytesOf, writesValue } from '../../../../lib/api/kv/batches.ts';
import type { BatchEntry } from '../../../../lib/api/kv/kv-types.ts';
import type { DiskAdmission } from '../../../core/store/space/disk-admission.ts';
import type { KvReplica } from '../kv-shards.ts';

export interface WriteAdmissionOptions {
  readonly disk: DiskAdmission;
  /** Throws OVERLOADED while new data must wait for a split. */
  readonly splitter: { checkGrowth(replica: KvReplica): void };
}

/** Approximate on-disk overhead of a write: session, lengths and checksums. */
const WRITE_OVERHEAD_BYTES = 48;

export class WriteAdmission {
  readonly #options: WriteAdmissionOptions;

  constructor(options: WriteAdmissionOptions) {
    this.#options = options;
  }

  /** Throws DISK_FULL or OVERLOADED if the write cannot be admitted now. */
  check(replica: KvReplica, writes: readonly BatchEntry[]): void {
    if (!writes.some(writesValue)) this.#options.disk.checkNotExhausted(replica);
    else this.checkNewData(replica, bytesOf(writes) + writes.length * WRITE_OVERHEAD_BYTES);
  }

  /** Like `check`, for this many bytes of new data. */
  checkNewData(replica: KvReplica, bytes: number): void {
    const { disk, splitter } = this.#options;
    disk.checkNotFull(replica);
    splitter.checkGrowth(replica);
    disk.reserve(replica, bytes);
  }
}
