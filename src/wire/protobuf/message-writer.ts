// Writes one protobuf message from its last byte to its first. The length of a nested message
// stands before it and is known only behind it: written backwards, it is there when it is needed,
// and nothing is measured beforehand, moved or written twice. So the generated functions name the
// fields from the highest to the lowest, and the bytes are in the usual order.
//
// Messages lie one before the other in a buffer, which is never written twice: small ones need no
// memory of their own, which costs more than writing them. One that is too large for that is
// written in parts, and put together in memory of its size when it is whole.
//
// Invariant: what is written so far of this message lies between `#start` and `#end`, and behind
// that in `#parts`, the last one first.

import { assert, assertSafeInteger } from '../../kernel/assert.ts';
import { utf8 } from '../../kernel/bytes.ts';

/** How long a value is: told by itself, by its length, or fixed. */
export const WIRE_TYPES = { varint: 0, fixed64: 1, bytes: 2, fixed32: 5 } as const;

type WriteMessage<Message> = (writer: MessageWriter, message: Message) => void;

/** Of one buffer. Whoever keeps a message keeps this much. */
const CAPACITY = 16 * 1024;
/** Bytes that are a part by themselves: they are copied once, when the message is put together. */
const PART_BYTES_MIN = 4 * 1024;
/** A part costs whoever sends it about as much as to copy this. */
const AVERAGE_BYTES_MIN = 8 * 1024;
/** Buffers of former messages that are kept for the next: enough for a frame of answers. */
const SPARE_BUFFERS_MAX = 64;
const VARINT_BYTES_MAX = 8;
const DOUBLE_BYTES = 8;
const UINT32_MAX = 2 ** 32 - 1;

/**
 * Nothing is written for `undefined`, nor for the default of a type, but by the methods that begin
 * with `present`: they are for fields that can be there with it.
 */
export class MessageWriter {
  #buffer = new Uint8Array(CAPACITY);
  #view = new DataView(this.#buffer.buffer);
  #end = CAPACITY;
  #start = CAPACITY;
  #parts: Uint8Array[] = [];
  #partBytes = 0;
  /**
   * Where this message began in the buffer, which is free again up to there once it is put
   * together.
   */
  #origin = CAPACITY;
  /** Buffers that hold nothing but parts of this message. */
  #filled: Uint8Array<ArrayBuffer>[] = [];
  #spare: Uint8Array<ArrayBuffer>[] = [];

  /** Forgets what is left of a message that could not be written. */
  begin(): void {
    if (this.#parts.length > 0) this.#forgetParts();
    this.#start = this.#end;
    this.#origin = this.#end;
  }

  /** With so many bytes before it as the caller will fill. */
  finish(headBytes = 0): Uint8Array {
    if (headBytes > 0) {
      this.#reserve(headBytes);
      this.#start -= headBytes;
    }
    if (this.#parts.length > 0) return this.#joinParts();
    const written = this.#buffer.subarray(this.#start, this.#end);
    this.#end = this.#start;
    return written;
  }

  /**
   * The same one behind the other, for who can send them so: large values are as they were given,
   * and not copied.
   */
  finishInParts(headBytes: number): readonly Uint8Array[] {
    const count = this.#parts.length;
    if (count === 0 || this.#partBytes < count * AVERAGE_BYTES_MIN) return [this.finish(headBytes)];
    this.#reserve(headBytes);
    this.#start -= headBytes;
    this.#endPart();
    const parts = this.#parts.toReversed();
    // The buffers are in there: nobody writes into them again.
    this.#filled = [];
    this.#origin = this.#end;
    this.#forgetParts();
    return parts;
  }

  uint64(field: number, value: number | undefined): void {
    if (value !== undefined && value !== 0) this.presentUint64(field, value);
  }

  presentUint64(field: number, value: number): void {
    this.#uint64(value);
    this.#tag(field, WIRE_TYPES.varint);
  }

  /** Enumerations, too. */
  uint32(field: number, value: number | undefined): void {
    if (value !== undefined && value !== 0) this.presentUint32(field, value);
  }

  presentUint32(field: number, value: number): void {
    assert(value <= UINT32_MAX, () => `${value} takes more than 32 bits`);
    this.#uint64(value);
    this.#tag(field, WIRE_TYPES.varint);
  }

  bool(field: number, value: boolean | undefined): void {
    if (value === true) this.presentBool(field, value);
  }

  presentBool(field: number, value: boolean): void {
    this.#varint(value ? 1 : 0);
    this.#tag(field, WIRE_TYPES.varint);
  }

  bytes(field: number, value: Uint8Array | undefined): void {
    if (value !== undefined && value.length > 0) this.presentBytes(field, value);
  }

  presentBytes(field: number, value: Uint8Array): void {
    if (value.length >= PART_BYTES_MIN) {
      this.#endPart();
      this.#addPart(value);
    } else {
      this.#reserve(value.length);
      this.#start -= value.length;
      this.#buffer.set(value, this.#start);
    }
    this.#varint(value.length);
    this.#tag(field, WIRE_TYPES.bytes);
  }

  string(field: number, value: string | undefined): void {
    if (value !== undefined && value !== '') this.presentString(field, value);
  }

  presentString(field: number, value: string): void {
    this.presentBytes(field, utf8(value));
  }

  /** One that is there is written even if it says nothing. */
  message<Message>(
    field: number,
    message: Message | undefined,
    write: WriteMessage<Message>,
  ): void {
    if (message === undefined) return;
    const before = this.#size();
    write(this, message);
    this.#close(field, before);
  }

  messages<Message>(
    field: number,
    list: readonly Message[] | undefined,
    write: WriteMessage<Message>,
  ): void {
    if (list === undefined) return;
    for (let at = list.length - 1; at >= 0; at -= 1) this.message(field, list[at], write);
  }

  bytesList(field: number, list: readonly Uint8Array[] | undefined): void {
    for (const value of list?.toReversed() ?? []) this.presentBytes(field, value);
  }

  uint64s(field: number, list: readonly number[] | undefined): void {
    if (list === undefined || list.length === 0) return;
    const before = this.#size();
    for (const value of list.toReversed()) this.#uint64(value);
    this.#close(field, before);
  }

  bools(field: number, list: readonly boolean[] | undefined): void {
    if (list === undefined || list.length === 0) return;
    const before = this.#size();
    for (const value of list.toReversed()) this.#varint(value ? 1 : 0);
    this.#close(field, before);
  }

  doubles(field: number, list: readonly number[] | undefined): void {
    if (list === undefined || list.length === 0) return;
    const before = this.#size();
    this.#reserve(list.length * DOUBLE_BYTES);
    this.#start -= list.length * DOUBLE_BYTES;
    let at = this.#start;
    for (const value of list) {
      this.#view.setFloat64(at, value, true);
      at += DOUBLE_BYTES;
    }
    this.#close(field, before);
  }

  /** A map is a list of messages with a key and a value. */
  strings(field: number, map: Readonly<Record<string, string>> | undefined): void {
    if (map === undefined) return;
    for (const [key, value] of Object.entries(map).toReversed()) {
      const before = this.#size();
      this.presentString(2, value);
      this.presentString(1, key);
      this.#close(field, before);
    }
  }

  /** Puts tag and length before what was written since there were so many bytes. */
  #close(field: number, before: number): void {
    this.#varint(this.#size() - before);
    this.#tag(field, WIRE_TYPES.bytes);
  }

  #size(): number {
    return this.#end - this.#start + this.#partBytes;
  }

  #tag(field: number, type: number): void {
    this.#varint(field * 8 + type);
  }

  #uint64(value: number): void {
    assertSafeInteger(value);
    this.#varint(value);
  }

  #varint(value: number): void {
    this.#reserve(VARINT_BYTES_MAX);
    if (value < 0x80) {
      this.#start -= 1;
      this.#buffer[this.#start] = value;
      return;
    }
    this.#start -= varintBytes(value);
    let at = this.#start;
    let rest = value;
    // Shifts know 32 bits only.
    for (; rest > 0x7fff_ffff; rest = Math.floor(rest / 0x80)) {
      this.#buffer[at] = (rest % 0x80) | 0x80;
      at += 1;
    }
    for (; rest >= 0x80; rest >>>= 7) {
      this.#buffer[at] = (rest & 0x7f) | 0x80;
      at += 1;
    }
    this.#buffer[at] = rest;
  }

  #reserve(count: number): void {
    if (this.#start < count) this.#moveToNext(count);
  }

  #moveToNext(count: number): void {
    const begun = this.#buffer.subarray(this.#start, this.#end);
    const isSmall = this.#parts.length === 0 && begun.length + count <= CAPACITY;
    if (!isSmall) this.#endPart();
    // A buffer in which the message did not begin holds nothing else. Larger ones than usual are
    // not kept.
    const isFree = this.#origin === this.#buffer.length && this.#buffer.length === CAPACITY;
    if (!isSmall && isFree) this.#filled.push(this.#buffer);
    const spare = count <= CAPACITY ? this.#spare.pop() : undefined;
    this.#use(spare ?? new Uint8Array(Math.max(count, CAPACITY)));
    if (!isSmall) return;
    this.#start -= begun.length;
    this.#buffer.set(begun, this.#start);
  }

  #use(buffer: Uint8Array<ArrayBuffer>): void {
    this.#buffer = buffer;
    this.#view = new DataView(buffer.buffer);
    this.#origin = buffer.length;
    this.#end = buffer.length;
    this.#start = buffer.length;
  }

  #endPart(): void {
    if (this.#start === this.#end) return;
    this.#addPart(this.#buffer.subarray(this.#start, this.#end));
    this.#end = this.#start;
  }

  #addPart(part: Uint8Array): void {
    this.#parts.push(part);
    this.#partBytes += part.length;
  }

  #joinParts(): Uint8Array {
    this.#endPart();
    // Every byte is written, so that nobody has to clear them first.
    const joined = new Uint8Array(Buffer.allocUnsafeSlow(this.#partBytes).buffer);
    let end = joined.length;
    for (const part of this.#parts) {
      end -= part.length;
      joined.set(part, end);
    }
    this.#forgetParts();
    return joined;
  }

  /** What was written of them is free again. */
  #forgetParts(): void {
    this.#parts = [];
    this.#partBytes = 0;
    this.#end = this.#origin;
    this.#start = this.#origin;
    this.#spare.push(...this.#filled.splice(0, SPARE_BUFFERS_MAX - this.#spare.length));
    this.#filled = [];
  }
}

/** How many bytes a number takes that is written in groups of seven bits. */
function varintBytes(value: number): number {
  let bytes = 1;
  for (let beyond = 0x80; value >= beyond; beyond *= 0x80) bytes += 1;
  return bytes;
}
