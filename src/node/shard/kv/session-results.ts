// The answers that a session remembers, oldest first: by the number of their call for whoever asks
// again, and as the bytes that the record of the session has of them. A busy client has hundreds,
// and the record is written every second: so it takes one copy, and is not put together anew.
//
// Forgetting goes from the front and ends at the first answer that is still wanted: what is behind
// it stays for as long, or until the session is full. So equal calls in equal order leave equal
// records, whenever a replica was started.

import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
  readU64,
  writeU64,
} from '../../../kernel/byte-codec.ts';
import { EMPTY } from '../../../kernel/bytes.ts';

/** Calls of one session that may be unacknowledged at a time. */
export const SESSION_WINDOW_MAX = 8192;
/**
 * The same in bytes of their answers: some answers to batches are a thousand times larger than
 * others.
 */
export const SESSION_BYTES_MAX = 256 * 1024;

const FIRST_CAPACITY = 512;
/** Before each answer: the number of its call, and its length. */
const ITEM_HEADER_BYTES = 8 + 4;
/** Before all of them: what is acknowledged, and how many there are. */
const RECORD_HEADER_BYTES = 8 + 4;

/** Invariant: `#lines` holds from `#start` to `#end` what `#positions` names, in the same order. */
export class SessionResults {
  /** Where the line of each call begins, counted from the first line that there ever was. */
  readonly #positions = new Map<number, number>();
  #buffer = Buffer.allocUnsafeSlow(FIRST_CAPACITY);
  /** The position of the first byte of `#lines`. */
  #origin = 0;
  #start = 0;
  #end = 0;
  #acknowledgedBelow = 0;

  get acknowledgedBelow(): number {
    return this.#acknowledgedBelow;
  }

  /** For a call that is not acknowledged yet. */
  get(sequence: number): Uint8Array | undefined {
    const position = this.#positions.get(sequence);
    if (position === undefined) return undefined;
    const at = position - this.#origin;
    return Buffer.from(this.#buffer.subarray(at + ITEM_HEADER_BYTES, this.#endOfItem(at)));
  }

  /** Nobody has the answer to this call, and there is room for it. */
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
   * What the next call acknowledges itself counts no more: else a full session could never go on.
   */
  isFull(acknowledgedBelow: number): boolean {
    if (!this.#isFull(this.#positions.size, this.#bytes)) return false;
    const kept = this.#itemsFrom(Math.max(acknowledgedBelow, this.#acknowledgedBelow));
    return this.#isFull(
      kept.length,
      kept.reduce((sum, { result }) => sum + result.length, 0),
    );
  }

  /** How much `write` writes. */
  get recordBytes(): number {
    return RECORD_HEADER_BYTES + this.#end - this.#start;
  }

  write(writer: ByteWriter): void {
    writer.u64(this.#acknowledgedBelow).u32(this.#positions.size);
    writer.raw(this.#buffer.subarray(this.#start, this.#end));
  }

  /** What `write` wrote. Keeps none of the bytes that are read. Throws DecodeError. */
  static read(reader: ByteReader, acknowledgedBelow: number): SessionResults {
    const results = new SessionResults();
    results.#acknowledgedBelow = acknowledgedBelow;
    const count = reader.u32();
    for (let read = 0; read < count; read += 1) {
      const sequence = reader.u64();
      if (results.#positions.has(sequence)) {
        throw new DecodeError(`Session has two answers to call ${sequence}`);
      }
      results.add(sequence, reader.bytes());
    }
    return results;
  }

  /** Of all answers. */
  get #bytes(): number {
    return this.#end - this.#start - ITEM_HEADER_BYTES * this.#positions.size;
  }

  #isFull(count: number, bytes: number): boolean {
    return count >= SESSION_WINDOW_MAX || bytes >= SESSION_BYTES_MAX;
  }

  /**
   * Also what lies behind an answer that is still wanted: else one call with a high number would
   * keep all later ones.
   */
  #dropAcknowledged(): void {
    const kept = this.#itemsFrom(this.#acknowledgedBelow);
    this.#positions.clear();
    this.#start = this.#end;
    for (const { sequence, result } of kept) this.add(sequence, result);
  }

  #itemsFrom(below: number): readonly { readonly sequence: number; readonly result: Uint8Array }[] {
    const sequences = [...this.#positions.keys()].filter((sequence) => sequence >= below);
    return sequences.map((sequence) => ({ sequence, result: this.get(sequence) ?? EMPTY }));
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
