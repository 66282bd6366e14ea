// The number and the size of a shard's keys. A split divides them by an estimate, and the leader
// then corrects them with a scan (ADR 0053).
//
//   estimated ─start-count─► counting ─finish-count─► exact
//                               ▲────────split──────────┘

import type { ByteReader, ByteWriter } from '../../../../lib/kernel/byte-codec.ts';

export interface ShardSize {
  /** The total size of the keys and values. */
  readonly sizeBytes: number;
  readonly keys: number;
}

/**
 * An `estimated` size stops at zero. A `counting` one can be negative, so that its error stays
 * the same while the leader scans.
 */
export type Accuracy = 'estimated' | 'counting' | 'exact';

export class ShardCounters implements ShardSize {
  sizeBytes = 0;
  keys = 0;
  accuracy: Accuracy = 'estimated';

  /** The accuracy of all parts of a split. */
  get accuracyAfterSplit(): Accuracy {
    return this.accuracy === 'exact' ? 'counting' : this.accuracy;
  }

  set({ sizeBytes, keys }: ShardSize, accuracy: Accuracy): void {
    this.sizeBytes = sizeBytes;
    this.keys = keys;
    this.accuracy = accuracy;
  }

  add(keys: number, sizeBytes: number): void {
    const lowest = this.accuracy === 'estimated' ? 0 : Number.NEGATIVE_INFINITY;
    this.keys = Math.max(lowest, this.keys + keys);
    this.sizeBytes = Math.max(lowest, this.sizeBytes + sizeBytes);
  }

  startCount(): void {
    if (this.accuracy === 'estimated') this.accuracy = 'counting';
  }

  finishCount(correction: ShardSize): void {
    if (this.accuracy !== 'counting') return;
    this.add(correction.keys, correction.sizeBytes);
    this.accuracy = 'exact';
  }
}

export function writeSignedSize(writer: ByteWriter, { sizeBytes, keys }: ShardSize): ByteWriter {
  for (const number of [sizeBytes, keys]) writer.bool(number < 0).u64(Math.abs(number));
  return writer;
}

export function readSignedSize(reader: ByteReader): ShardSize {
  const read = (): number => (reader.bool() ? -reader.u64() : reader.u64());
  return { sizeBytes: read(), keys: read() };
}
