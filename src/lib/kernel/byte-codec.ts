// The binary encoding of everything that is stored: commands in the Raft log and records on disk.
// Numbers are big-endian with a fixed width, and byte strings are length-prefixed. Every record has
// its own version byte, so that a newer release can read what an older one wrote. Network messages
// use protobuf instead.

import { AssertionError, assertSafeInteger } from './assert.ts';
import { NodeBuffer, view } from './bytes.ts';

/** Malformed input. The code that decodes at a boundary converts it to the appropriate error. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
}

/** Returns undefined for malformed input. Any other error is a bug, and is thrown. */
export function tryDecode<Value>(
  bytes: Uint8Array,
  decode: (bytes: Uint8Array) => Value,
): Value | undefined {
  try {
    return decode(bytes);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

const FIRST_CAPACITY = 64;
const TWO_32 = 0x1_0000_0000;

/** Writes a safe integer as eight bytes into an existing buffer. Returns the end offset. */
export function writeU64(bytes: Buffer, value: number, at: number): number {
  return bytes.writeUInt32BE(value % TWO_32, bytes.writeUInt32BE(Math.floor(value / TWO_32), at));
}

/** Reads what `writeU64` wrote. For other input the result may not be a safe integer. */
export function readU64(bytes: Buffer, at: number): number {
  return bytes.readUInt32BE(at) * TWO_32 + bytes.readUInt32BE(at + 4);
}

/** Builds one record in a buffer that grows as needed. Do not use the writer after `finish`. */
export class ByteWriter {
  #buffer: Buffer;
  #length = 0;

  /** Takes the initial capacity, or the buffer to start with. */
  constructor(memory: number | Buffer = FIRST_CAPACITY) {
    this.#buffer = typeof memory === 'number' ? NodeBuffer.allocUnsafe(memory) : memory;
  }

  u8(value: number): this {
    this.#reserve(1);
    this.#length = this.#buffer.writeUInt8(value, this.#length);
    return this;
  }

  u32(value: number): this {
    if (value >>> 0 !== value) throw new AssertionError(`${value} does not fit in four bytes`);
    this.#reserve(4);
    this.#put32(value);
    return this;
  }

  /** Writes a safe integer as eight bytes. */
  u64(value: number): this {
    assertSafeInteger(value);
    this.#reserve(8);
    this.#put32(Math.floor(value / 0x1_0000_0000));
    this.#put32(value % 0x1_0000_0000);
    return this;
  }

  bool(value: boolean): this {
    return this.u8(value ? 1 : 0);
  }

  /** Writes a four-byte length and a copy of the bytes. */
  bytes(value: Uint8Array): this {
    return this.u32(value.length).raw(value);
  }

  text(value: string): this {
    return this.bytes(NodeBuffer.from(value, 'utf8'));
  }

  /** Writes a copy of the bytes, without a length. */
  raw(value: Uint8Array): this {
    this.#reserve(value.length);
    this.#buffer.set(value, this.#length);
    this.#length += value.length;
    return this;
  }

  finish(): Uint8Array {
    return this.#length === this.#buffer.length
      ? this.#buffer
      : this.#buffer.subarray(0, this.#length);
  }

  #put32(value: number): void {
    const buffer = this.#buffer;
    const at = this.#length;
    buffer[at] = value >>> 24;
    buffer[at + 1] = value >>> 16;
    buffer[at + 2] = value >>> 8;
    buffer[at + 3] = value;
    this.#length = at + 4;
  }

  #reserve(count: number): void {
    const wanted = this.#length + count;
    if (wanted <= this.#buffer.length) return;
    const grown = NodeBuffer.allocUnsafe(Math.max(wanted, this.#buffer.length * 2));
    this.#buffer.copy(grown, 0, 0, this.#length);
    this.#buffer = grown;
  }
}

/** Reads the fields of a record in order. Throws DecodeError instead of reading past the end. */
export class ByteReader {
  readonly #buffer: Buffer;
  #offset: number;

  constructor(bytes: Uint8Array, offset = 0) {
    this.#buffer = view(bytes);
    this.#offset = offset;
  }

  u8(): number {
    return this.#buffer[this.#take(1)] ?? 0;
  }

  u32(): number {
    return this.#get32(this.#take(4));
  }

  u64(): number {
    const at = this.#take(8);
    const high = this.#get32(at);
    const low = this.#get32(at + 4);
    // V8 stores the result of the multiplication below as a heap number, even when it is small.
    if (high === 0) return low;
    const value = high * 0x1_0000_0000 + low;
    if (!Number.isSafeInteger(value)) throw new DecodeError(`Number ${value} is too large`);
    return value;
  }

  bool(): boolean {
    return this.u8() !== 0;
  }

  /** Returns a view of the record's memory. Copy it if it must outlive the record. */
  bytes(): Uint8Array {
    return this.raw(this.u32());
  }

  text(): string {
    return view(this.bytes()).toString('utf8');
  }

  raw(length: number): Uint8Array {
    const at = this.#take(length);
    return this.#buffer.subarray(at, at + length);
  }

  rest(): Uint8Array {
    return this.raw(this.remaining());
  }

  remaining(): number {
    return this.#buffer.length - this.#offset;
  }

  /** Rejects trailing bytes, which mean that the writer and the reader disagree on the format. */
  end(): void {
    if (this.remaining() > 0)
      throw new DecodeError(`Record has ${this.remaining()} trailing bytes`);
  }

  /** The caller has checked the bounds. */
  #get32(at: number): number {
    const buffer = this.#buffer;
    const high = ((buffer[at] ?? 0) << 24) | ((buffer[at + 1] ?? 0) << 16);
    return (high | ((buffer[at + 2] ?? 0) << 8) | (buffer[at + 3] ?? 0)) >>> 0;
  }

  #take(count: number): number {
    if (this.remaining() < count) {
      throw new DecodeError(`Record is truncated: ${count} bytes needed, ${this.remaining()} left`);
    }
    const at = this.#offset;
    this.#offset += count;
    return at;
  }
}

/** Reads a count and that many items. A wrong count fails at the end of the record. */
export function readList<Item>(
  reader: ByteReader,
  readItem: (reader: ByteReader) => Item,
  countMax = Number.POSITIVE_INFINITY,
): Item[] {
  const count = reader.u32();
  if (count > countMax)
    throw new DecodeError(`A list has ${count} items, but only ${countMax} fit`);
  const items: Item[] = [];
  while (items.length < count) items.push(readItem(reader));
  return items;
}

/** Reads a byte that holds a position in `names`. */
export function readOneOf<Name extends string>(reader: ByteReader, names: readonly Name[]): Name {
  const code = reader.u8();
  const name = names[code];
  if (name !== undefined) return name;
  throw new DecodeError(`Code ${code} stands for none of ${names.join(', ')}`);
}

/** The counterpart of `readList`. */
export function writeList<Item>(
  writer: ByteWriter,
  items: readonly Item[],
  writeItem: (writer: ByteWriter, item: Item) => void,
): ByteWriter {
  writer.u32(items.length);
  for (const item of items) writeItem(writer, item);
  return writer;
}

/** Reads one value with `read`, and throws DecodeError if any bytes remain. */
export function readWhole<Value>(reader: ByteReader, read: (reader: ByteReader) => Value): Value {
  const value = read(reader);
  reader.end();
  return value;
}
