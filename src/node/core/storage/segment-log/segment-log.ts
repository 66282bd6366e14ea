// The write-ahead log (WAL). A record is durable when `append` resolves, which normally takes a
// single synchronous write to a preallocated file. Released segments are reused.
//
// Invariants:
// - Records are numbered without gaps. Only one append is in flight, so a crash can tear only the
//   last record.
// - A log that ends in a torn record is valid. A later record after an invalid one means that
//   synced data was lost, and the node no longer knows what it acknowledged.
// - Spare files are bounded in bytes, and none is left when a file is created. The files therefore
//   never take more space than the segments in use took at their peak.

import { assert } from '../../../../lib/kernel/assert.ts';
import type { Random } from '../../../../lib/kernel/random.ts';
import { CloseGuard } from '../close-guard.ts';
import type { LogFile, LogFiles } from './log-files.ts';
import {
  decodeHeader,
  encodeHeader,
  encodeRecord,
  findLater,
  RECORDS_AT,
  recordAt,
  recordBytes,
  type SegmentHeader,
} from './segment-codec.ts';

export interface SegmentLogOptions {
  /** The name in error messages: the storage directory. */
  readonly name: string;
  readonly files: LogFiles;
  readonly random: Random;
  /**
   * The first record that is still needed, or 1 for a new log. It must never be lower than a value
   * passed to `release`, so the caller stores it durably before releasing. The log cannot detect
   * records that are missing at its very end; that takes a separate counter.
   */
  readonly from: number;
  /** Called for each record from `from` on, in order. The content is a view: copy it to keep it. */
  readonly onRecord: (content: Uint8Array, place: RecordPlace) => void;
  /**
   * Reports missing records. The log is truncated before the gap and continues from there. Called
   * before the evidence is removed.
   */
  readonly onLoss: (reason: string) => Promise<void>;
  readonly segmentBytes?: number;
}

export interface RecordPlace {
  readonly sequence: number;
  /** The first record of the segment that holds this record. */
  readonly segment: number;
}

interface Segment extends SegmentHeader, LogFile {}

/** Small enough to create quickly and to read completely at startup. */
const SEGMENT_BYTES = 8 * 1024 * 1024;
/** Spare files up to the size of this many segments are kept, because creating a file is slow. */
const SPARE_SEGMENTS = 4;
/** An oversized file is rounded up to this part of a segment, so that similar records reuse it. */
const SIZE_STEP = 1 / 8;
const SALTS = 2 ** 32;

export class SegmentLog {
  readonly segmentBytes: number;
  readonly #options: SegmentLogOptions;
  readonly #guard: CloseGuard;
  /** Oldest first. Records are appended to the last one. */
  readonly #segments: Segment[] = [];
  /** Smallest first. */
  readonly #spare: LogFile[] = [];
  #highestNumber = 0;
  /** The files up to this number take no more records, and are never reused. */
  #retiredNumber = 0;
  /** The offset of the next record. */
  #end = 0;
  #last = 0;
  /** The last record in the newest segment, as found during recovery. */
  #newestRecord: { readonly at: number; readonly bytes: Uint8Array } | undefined;

  private constructor(options: SegmentLogOptions) {
    this.segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
    this.#options = options;
    this.#guard = new CloseGuard(options.name);
    this.#last = options.from - 1;
  }

  static async open(options: SegmentLogOptions): Promise<SegmentLog> {
    const log = new SegmentLog(options);
    await log.#recover();
    return log;
  }

  /** The sequence of the newest record, or `from - 1` if there is none. */
  get last(): number {
    return this.#last;
  }

  /** The first record of the newest segment. */
  get segment(): number {
    return this.#segments.at(-1)?.firstSequence ?? this.#last + 1;
  }

  /** The total file size of the segments, starting with the one whose first record is `first`. */
  bytesFrom(first: number): number {
    return sizeOf(this.#segments.filter(({ firstSequence }) => firstSequence >= first));
  }

  /** The total file size of all segments that are not released. */
  get bytes(): number {
    return sizeOf(this.#segments);
  }

  /** Resolves with the record's sequence when the record is durable. */
  async append(content: readonly Uint8Array[]): Promise<number> {
    const sequence = this.#last + 1;
    await this.#guard.write(() => this.#write(content, sequence));
    this.#last = sequence;
    return sequence;
  }

  /** Releases the segments that hold only records before `from`. */
  async release(from: number): Promise<void> {
    assert(from <= this.#last + 1, () => `Record ${from} is not written yet`);
    while ((this.#segments[1]?.firstSequence ?? Number.POSITIVE_INFINITY) <= from) {
      const [segment] = this.#segments.splice(0, 1);
      if (segment === undefined) return;
      await this.#recycle(segment);
    }
  }

  /** Makes sure that `release` deletes the current files, with all old records that they hold. */
  async retireFiles(): Promise<void> {
    this.#retiredNumber = this.#highestNumber;
    await this.removeSpareFiles();
  }

  /** Whether the segment whose first record is `first` is in a retired file. */
  isRetired(first: number): boolean {
    const segment = this.#segments.find(({ firstSequence }) => firstSequence === first);
    return segment !== undefined && segment.number <= this.#retiredNumber;
  }

  /** Deletes the spare files to free their space. */
  async removeSpareFiles(): Promise<void> {
    for (const { number } of this.#spare.splice(0)) await this.#options.files.remove(number);
  }

  close(): Promise<void> {
    return this.#guard.close(() => this.#options.files.close());
  }

  async #write(content: readonly Uint8Array[], sequence: number): Promise<void> {
    const bytes = recordBytes(content.reduce((sum, part) => sum + part.length, 0));
    let segment = this.#segments.at(-1);
    if (segment === undefined || !this.#fits(segment, bytes)) {
      segment = await this.#begin(sequence, bytes);
    }
    assert(segment.firstSequence <= sequence, 'A record must not precede its segment');
    assert(this.#end + bytes <= segment.bytes, 'A record must fit in its preallocated file');
    const { salt, number } = segment;
    await this.#options.files.write(number, this.#end, encodeRecord(content, { salt, sequence }));
    this.#end += bytes;
  }

  /** A file that is too large for reuse takes one record only, so that it is released soon. */
  #fits(segment: Segment, recordBytes: number): boolean {
    if (segment.number <= this.#retiredNumber) return false;
    return this.#end + recordBytes <= segment.bytes && segment.bytes <= this.#spareBytesMax;
  }

  get #spareBytesMax(): number {
    return SPARE_SEGMENTS * this.segmentBytes;
  }

  /** Keeps a file that is no longer needed for reuse, or removes it. */
  async #recycle({ number, bytes }: LogFile): Promise<void> {
    const isReusable = bytes >= this.segmentBytes && number > this.#retiredNumber;
    if (!isReusable || sizeOf(this.#spare) + bytes > this.#spareBytesMax) {
      await this.#options.files.remove(number);
      return;
    }
    this.#spare.push({ number, bytes });
    this.#spare.sort((a, b) => a.bytes - b.bytes);
  }

  /** Starts the next segment, large enough for a record of this size. */
  async #begin(firstSequence: number, recordBytes: number): Promise<Segment> {
    const { files, random } = this.#options;
    await this.#discardEmpty(firstSequence);
    const wanted = Math.max(this.segmentBytes, RECORDS_AT + recordBytes);
    const at = this.#spare.findIndex(({ bytes }) => bytes >= wanted);
    const [spare] = at === -1 ? [] : this.#spare.splice(at, 1);
    const file = spare ?? (await this.#create(wanted));
    const segment = {
      number: file.number,
      bytes: file.bytes,
      salt: random.below(SALTS),
      firstSequence,
    };
    await files.write(segment.number, 0, [encodeHeader(segment)]);
    this.#segments.push(segment);
    this.#end = RECORDS_AT;
    return segment;
  }

  /** Discards an empty newest segment, because no two segments may have the same first sequence. */
  async #discardEmpty(firstSequence: number): Promise<void> {
    if (this.#segments.at(-1)?.firstSequence !== firstSequence) return;
    for (const segment of this.#segments.splice(-1)) {
      await this.#options.files.write(segment.number, 0, [Buffer.alloc(RECORDS_AT)]);
      await this.#recycle(segment);
    }
  }

  /** The new file replaces the spare ones, which are too small. */
  async #create(bytes: number): Promise<LogFile> {
    await this.removeSpareFiles();
    const step = Math.ceil(this.segmentBytes * SIZE_STEP);
    const excess = Math.ceil((bytes - this.segmentBytes) / step) * step;
    this.#highestNumber += 1;
    const file = { number: this.#highestNumber, bytes: this.segmentBytes + excess };
    await this.#options.files.create(file);
    return file;
  }

  async #recover(): Promise<void> {
    const { from } = this.#options;
    const needed = await this.#findSegments();
    this.#segments.push(...needed);
    const [first] = needed;
    if (first === undefined) return;
    this.#last = Math.min(from, first.firstSequence) - 1;
    for (const [at, segment] of needed.entries()) {
      const later = await this.#replay(segment, at === needed.length - 1);
      if (later !== undefined) {
        await this.#endBefore(at, later);
        break;
      }
    }
    await this.#writeNewestAgain();
    if (this.#last >= from - 1) return;
    // The lost tail has no record that is still needed, so the log restarts at `from`.
    for (const segment of this.#segments.splice(0)) await this.#recycle(segment);
    this.#last = from - 1;
  }

  /** Returns the segments with needed records, and recycles the other files. */
  async #findSegments(): Promise<readonly Segment[]> {
    const { files, from } = this.#options;
    const found: Segment[] = [];
    const free: LogFile[] = [];
    for (const file of await files.list()) {
      this.#highestNumber = Math.max(this.#highestNumber, file.number);
      const header = decodeHeader(await files.read(file.number, RECORDS_AT));
      if (header === undefined) free.push(file);
      else found.push({ ...header, ...file });
    }
    found.sort((a, b) => a.firstSequence - b.firstSequence);
    const needed = found.filter((_, at) => (found[at + 1]?.firstSequence ?? from + 1) > from);
    free.push(...found.filter((segment) => !needed.includes(segment)));
    for (const file of free) await this.#recycle(file);
    return needed;
  }

  /**
   * Rewrites the newest header and record to make them durable. After a process crash, recovery may
   * have read them from the page cache although they never reached the disk.
   */
  async #writeNewestAgain(): Promise<void> {
    const { files } = this.#options;
    const newest = this.#segments.at(-1);
    if (newest === undefined) return;
    await files.write(newest.number, 0, [encodeHeader(newest)]);
    if (this.#newestRecord === undefined) return;
    const { at, bytes } = this.#newestRecord;
    // Drop the reference, because `bytes` is a view that retains the whole segment.
    this.#newestRecord = undefined;
    await files.write(newest.number, at, [bytes]);
  }

  /** Truncates the log at a gap, so that a later recovery cannot find the records after it. */
  async #endBefore(segment: number, later: number): Promise<void> {
    const { files, onLoss } = this.#options;
    const first = this.#last + 1;
    const records = later - first === 1 ? `record ${first}` : `records ${first} to ${later - 1}`;
    await onLoss(`${records} cannot be read`);
    const startsAfterGap = this.#segments[segment]?.firstSequence === later;
    for (const { number, bytes } of this.#segments.splice(segment + (startsAfterGap ? 0 : 1))) {
      await files.write(number, 0, [Buffer.alloc(RECORDS_AT)]);
      await this.#recycle({ number, bytes });
    }
    // Mark the remaining segment as full, so that the next record starts a new one.
    this.#end = Number.POSITIVE_INFINITY;
    this.#newestRecord = undefined;
  }

  /** Replays a segment. Returns the sequence of the first record after a gap, if there is a gap. */
  async #replay(segment: Segment, isNewest: boolean): Promise<number | undefined> {
    const { files, from, onRecord } = this.#options;
    if (segment.firstSequence > this.#last + 1) return segment.firstSequence;
    const bytes = await files.read(segment.number, segment.bytes);
    this.#end = RECORDS_AT;
    this.#newestRecord = undefined;
    for (;;) {
      const record = recordAt(bytes, this.#end, segment.salt);
      if (record?.sequence !== this.#last + 1) break;
      const { sequence, content } = record;
      if (sequence >= from) onRecord(content, { sequence, segment: segment.firstSequence });
      this.#last = sequence;
      this.#newestRecord = { at: this.#end, bytes: bytes.subarray(this.#end, record.end) };
      this.#end = record.end;
    }
    if (!isNewest) return undefined;
    const { salt } = segment;
    return findLater(bytes, { from: this.#end, sequence: this.#last + 1, salt })?.sequence;
  }
}

function sizeOf(files: readonly LogFile[]): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}
