// Reads the base-128 varints and length-prefixed byte strings of LevelDB's files. Throws
// DecodeError instead of reading past the end.

import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';

export class VarintReader {
  readonly #buffer: Buffer;
  #at = 0;

  constructor(buffer: Buffer) {
    this.#buffer = buffer;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#buffer.length;
  }

  number(): number {
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = this.byte();
      value += (byte & 0x7f) * factor;
      if (!Number.isSafeInteger(value)) throw new DecodeError('a number is too large');
      if (byte < 0x80) return value;
    }
  }

  byte(): number {
    return this.#buffer[this.#advance(1)] ?? 0;
  }

  /** Returns a view of the same memory. */
  raw(length: number): Buffer {
    return this.#buffer.subarray(this.#advance(length), this.#at);
  }

  /** One character per byte. */
  latin1(length: number): string {
    return this.#buffer.toString('latin1', this.#advance(length), this.#at);
  }

  /** Reads a length-prefixed byte string. */
  bytes(): Buffer {
    return this.raw(this.number());
  }

  /** Returns the position before the step. */
  #advance(length: number): number {
    const start = this.#at;
    if (start + length > this.#buffer.length) throw new DecodeError('it is truncated');
    this.#at += length;
    return start;
  }
}
