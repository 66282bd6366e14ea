// The stored results of one session, oldest first. They are indexed by sequence number for retries
// and kept in their on-disk encoding. A busy client has hundreds of results and its record is
// rewritten every second, so writing the record is a single copy with no re-encoding.
//
// Acknowledged results are dropped from the front, up to the first unacknowledged one. Those after
// it remain until it is acknowledged or the session is full. The same calls in the same order
// therefore produce identical records, regardless of when a replica restarted.

import { must } from '../../../lib/kernel/assert.ts';
import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
  readU64,
  writeU64,
} from '../../../lib/kernel/byte-codec.ts';

/** Maximum number of unacknowledged calls per session. */
export const SESSION_WINDOW_MAX = 8192;
/**
 * Maximum total size of a session's results. Needed because the result of a batch can be a thousand
 * times larger than that of a single write.
 */
export const SESSION_BYTES_MAX = 256 * 1024;

const FIRST_CAPACITY = 512;
/** The header of each item: sequence number and result length. */
const ITEM_HEADER_BYTES = 8 + 4;
/** The header of the record: `acknowledgedBelow` and the item count. */
const RECORD_HEADER_BYTES = 8 + 4;

/** Invariant: `#buffer` holds the items of `#positions`, in order, in [#start, #end). */
export class SessionResults {
  /** The offset of each call's item, relative to the first item ever added. */
  readonly #positions = new Map<number, number>();
  #buffer = Buffer.allocUnsafeSlow(FIRST_CAPACITY);
  /** The logical offset of the first byte of `#buffer`. */
  #origin = 0;
  #start = 0;
  #end = 0;
  #acknowledgedBelow = 0;

  get acknowledgedBelow(): number {
    return this.#acknowledgedBelow;
  }

  /** The stored result of an unacknowledged call. */
  get(sequence: number): Uint8Array | undefined {
    const position = this.#positions.get(sequence);
    if (position === undefined) return undefined;
    const at = position - this.#origin;
    return Buffer.from(this.#buffer.subarray(at + ITEM_HEADER_BYTES, this.#endOfItem(at)));
  }

  /** True if this call is neither stored nor acknowledged, and the session has capacity for it. */
  isNew(sequence: number, acknowledgedBelow: number): boolean {
    const isKnown = sequence < this.#acknowledgedBelow || this.#positions.has(sequence);
    return !isKnown && !this.isFull(acknowledgedBelow);
  }

  add(sequence: number, result: Uint8Array): void {
    this.#ensureCapacity(ITEM_HEADER_BYTES + result.length);
    this.#positions.set(sequence, this.#origin + this.#end);
    const buffer = this.#buffer;
    let at = writeU64(buffer, sequence, this.#end);
    at = buffer.writeUInt32BE(result.length, at);
    buffer.set(result, at);
    this.#end = at + result.length;
  }

  /** Adds what another shard has stored for the same session. */
  absorb(other: SessionResults): void {
    this.acknowledge(other.#acknowledgedBelow);
    for (const { sequence, result } of other.#itemsFrom(this.#acknowledgedBelow)) {
      if (!this.#positions.has(sequence)) this.add(sequence, result);
    }
  }

  acknowledge(below: number): void {
    if (below <= this.#acknowledgedBelow) return;
    this.#acknowledgedBelow = below;
    while (this.#start < this.#end) {
      const sequence = this.#sequenceAt(this.#start);
      if (sequence >= below) break;
      this.#positions.delete(sequence);
      this.#start = this.#endOfItem(this.#start);
    }
    if (this.#isFull(this.#positions.size, this.#bytes)) this.#dropAcknowledged();
  }

  /**
   * Ignores the results that the incoming call acknowledges. Otherwise a full session would reject
   * the very call that frees its capacity.
   */
  isFull(acknowledgedBelow: number): boolean {
    if (!this.#isFull(this.#positions.size, this.#bytes)) return false;
    const kept = this.#itemsFrom(Math.max(acknowledgedBelow, this.#acknowledgedBelow));
    return this.#isFull(
      kept.length,
      kept.reduce((sum, { result }) => sum + result.length, 0),
    );
  }

  /** The number of bytes that `write` produces. */
  get recordBytes(): number {
    return RECORD_HEADER_BYTES + this.#end - this.#start;
  }

  write(writer: ByteWriter): void {
    writer.u64(this.#acknowledgedBelow).u32(this.#positions.size);
    writer.raw(this.#buffer.subarray(this.#start, this.#end));
  }

  /** The inverse of `write`. Copies the bytes it reads. Throws DecodeError. */
  static read(reader: ByteReader, acknowledgedBelow: number): SessionResults {
    const results = new SessionResults();
    results.#acknowledgedBelow = acknowledgedBelow;
    const count = reader.u32();
    for (let read = 0; read < count; read += 1) {
      const sequence = reader.u64();
      if (results.#positions.has(sequence)) {
        throw new DecodeError(`Session has two results for call ${sequence}`);
      }
      results.add(sequence, reader.bytes());
    }
    return results;
  }

  /** The total size of the results, without item headers. */
  get #bytes(): number {
    return this.#end - this.#start - ITEM_HEADER_BYTES * this.#positions.size;
  }

  #isFull(count: number, bytes: number): boolean {
    return count >= SESSION_WINDOW_MAX || bytes >= SESSION_BYTES_MAX;
  }

  /**
   * Drops all acknowledged results, including those after an unacknowledged one. Otherwise one call
   * with a high sequence number would pin all later results.
   */
  #dropAcknowledged(): void {
    const kept = this.#itemsFrom(this.#acknowledgedBelow);
    this.#positions.clear();
    this.#start = this.#end;
    for (const { sequence, result } of kept) this.add(sequence, result);
  }

  #itemsFrom(below: number): readonly { readonly sequence: number; readonly result: Uint8Array }[] {
    const sequences = [...this.#positions.keys()].filter((sequence) => sequence >= below);
    const resultOf = (sequence: number) => must(this.get(sequence), 'A listed result must exist');
    return sequences.map((sequence) => ({ sequence, result: resultOf(sequence) }));
  }

  #sequenceAt(at: number): number {
    return readU64(this.#buffer, at);
  }

  #endOfItem(at: number): number {
    return at + ITEM_HEADER_BYTES + this.#buffer.readUInt32BE(at + 8);
  }

  #ensureCapacity(bytes: number): void {
    if (this.#end + bytes <= this.#buffer.length) return;
    const held = this.#end - this.#start;
    const isHalfFree = held + bytes <= this.#buffer.length / 2;
    const buffer = isHalfFree ? this.#buffer : Buffer.allocUnsafeSlow(2 * (held + bytes));
    this.#buffer.copy(buffer, 0, this.#start, this.#end);
    this.#buffer = buffer;
    this.#origin += this.#start;
    this.#start = 0;
    this.#end = held;
  }
}
