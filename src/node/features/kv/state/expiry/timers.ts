// The records that have a deadline: a timer for each key with a TTL, and the leases. A leader finds
// them with a scan, and then follows the changes that the state machine reports.

import { ByteWriter } from '../../../../../lib/kernel/byte-codec.ts';
import { checksummedRecord, readRecord } from '../../../../core/storage/checksum.ts';
import type { WriteBuffer } from '../../../../core/storage/write-buffer.ts';

export interface TimerChange {
  /** The engine key of the timer or lease. */
  readonly key: Uint8Array;
  /** Infinity if the record was deleted. */
  readonly deadline: number;
  /** The key is overdue, and only a lock has kept it from expiring. */
  readonly isLocked?: true;
}

const RECORD_VERSION = 1;

export class Timers {
  readonly #records: WriteBuffer;
  #changes: TimerChange[] = [];

  constructor(records: WriteBuffer) {
    this.#records = records;
  }

  /** `rest` follows the deadline in the record. */
  set(key: Uint8Array, deadline: number, rest?: (writer: ByteWriter) => void): void {
    const writer = new ByteWriter().u64(deadline);
    rest?.(writer);
    this.#records.put(key, checksummedRecord(RECORD_VERSION, key, writer.finish()));
    this.report(key, deadline);
  }

  delete(key: Uint8Array): void {
    this.#records.delete(key);
    this.report(key, Number.POSITIVE_INFINITY);
  }

  /** Tells the leader the record's next deadline, without changing the replicated state. */
  report(key: Uint8Array, deadline: number): void {
    this.#changes.push({ key, deadline });
  }

  reportLocked(key: Uint8Array, deadline: number): void {
    this.#changes.push({ key, deadline, isLocked: true });
  }

  /** Undefined if nothing has changed since the last call. */
  takeChanges(): readonly TimerChange[] | undefined {
    const changes = this.#changes;
    if (changes.length === 0) return undefined;
    this.#changes = [];
    return changes;
  }
}

/** Reads a timer or a lease. Throws CorruptRecordError. */
export function deadlineOf(key: Uint8Array, record: Uint8Array): number {
  return readRecord(key, record, (reader) => reader.u64());
}
