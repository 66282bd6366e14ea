// Reads protobuf messages as the generated functions ask for them. Everything in here came from
// others: what cannot be right throws a DecodeError, and no length is believed before the bytes are
// there. Fields that only a newer release knows are skipped.

import { DecodeError } from '../../kernel/byte-codec.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { WIRE_TYPES } from './message-writer.ts';

const VARINT_BYTES_MAX = 10;
const UINT32_MAX = 2 ** 32 - 1;
const DOUBLE_BYTES = 8;

/**
 * Fields in one request of a user, nested and unknown ones included. The largest valid batch has
 * about 6,000. Protobuf allows any field to repeat, and each repetition costs CPU time.
 */
const REQUEST_FIELDS_MAX = 32_768;

export class MessageReader {
  readonly #bytes: Uint8Array;
  #at = 0;
  /** Made for the first number that needs it. */
  #view: DataView | undefined;
  /** Of the last tag. */
  #field = 0;
  #type = 0;
  #fieldsRead = 0;
  #fieldsReadMax = Number.POSITIVE_INFINITY;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get position(): number {
    return this.#at;
  }

  get fieldsRead(): number {
    return this.#fieldsRead;
  }

  /** Until `endRequest`, `field` throws TOO_LARGE at the first field past the limit. */
  beginRequest(): void {
    this.#fieldsReadMax = this.#fieldsRead + REQUEST_FIELDS_MAX;
  }

  endRequest(): void {
    this.#fieldsReadMax = Number.POSITIVE_INFINITY;
  }

  /**
   * Whether a message that ends there has more fields. Refuses one whose last field reaches beyond.
   */
  isBefore(end: number): boolean {
    if (this.#at < end) return true;
    if (this.#at === end) return false;
    throw new DecodeError(`Field ${this.#field} is longer than the message that holds it`);
  }

  /** The number of the next field, whose value has to be read or skipped now. */
  field(): number {
    this.#fieldsRead += 1;
    if (this.#fieldsRead > this.#fieldsReadMax) throw tooManyFields();
    const tag = this.#varint();
    this.#field = Math.floor(tag / 8);
    this.#type = tag % 8;
    if (this.#field === 0 || tag > UINT32_MAX) throw new DecodeError(`Tag ${tag} names no field`);
    return this.#field;
  }

  /** Where the nested message ends that begins here. */
  end(): number {
    this.#expect(WIRE_TYPES.bytes);
    return this.#length() + this.#at;
  }

  uint64(): number {
    this.#expect(WIRE_TYPES.varint);
    return this.#varint();
  }

  uint32(): number {
    this.#expect(WIRE_TYPES.varint);
    const value = this.#varint();
    if (value <= UINT32_MAX) return value;
    throw new DecodeError(`Field ${this.#field} is ${value}, beyond 32 bits`);
  }

  bool(): boolean {
    this.#expect(WIRE_TYPES.varint);
    return this.#varint() !== 0;
  }

  /** A view of the received bytes: whoever keeps it for long should copy it. */
  bytes(): Uint8Array {
    this.#expect(WIRE_TYPES.bytes);
    const length = this.#length();
    // Never a Buffer, which compares unequal to the same bytes made elsewhere.
    const { buffer, byteOffset } = this.#bytes;
    const value = new Uint8Array(buffer, byteOffset + this.#at, length);
    this.#at += length;
    return value;
  }

  string(): string {
    const bytes = this.bytes();
    try {
      return TEXTS.decode(bytes);
    } catch (cause) {
      throw new DecodeError(`Field ${this.#field} is no text in UTF-8`, { cause });
    }
  }

  bytesList(into: Uint8Array[]): void {
    into.push(this.bytes());
  }

  /** Takes what a list of numbers has here: one item, or many that are packed. */
  uint64s(into: number[]): void {
    if (this.#type === WIRE_TYPES.varint) into.push(this.#varint());
    else for (const end = this.end(); this.isBefore(end); ) into.push(this.#varint());
  }

  bools(into: boolean[]): void {
    if (this.#type === WIRE_TYPES.varint) into.push(this.#varint() !== 0);
    else for (const end = this.end(); this.isBefore(end); ) into.push(this.#varint() !== 0);
  }

  doubles(into: number[]): void {
    const view = this.#floats();
    const next = (): number => view.getFloat64(this.#take(DOUBLE_BYTES), true);
    if (this.#type === WIRE_TYPES.fixed64) into.push(next());
    else for (const end = this.end(); this.isBefore(end); ) into.push(next());
  }

  #floats(): DataView {
    const { buffer, byteOffset } = this.#bytes;
    this.#view ??= new DataView(buffer, byteOffset);
    return this.#view;
  }

  /** One entry of a map, which is a message with a key and a value. */
  strings(into: Record<string, string>): void {
    const end = this.end();
    let key = '';
    let value = '';
    while (this.isBefore(end)) {
      const field = this.field();
      if (field === 1) key = this.string();
      else if (field === 2) value = this.string();
      else this.skip();
    }
    // An assignment would take the key `__proto__` for something else.
    Object.defineProperty(into, key, {
      value,
      configurable: true,
      enumerable: true,
      writable: true,
    });
  }

  skip(): void {
    if (this.#type === WIRE_TYPES.varint) this.#skipVarint();
    else if (this.#type === WIRE_TYPES.bytes) this.#take(this.#length());
    else if (this.#type === WIRE_TYPES.fixed64) this.#take(8);
    else if (this.#type === WIRE_TYPES.fixed32) this.#take(4);
    // Groups, 3 and 4, are of an older protobuf: nobody who speaks to a node has them.
    else throw new DecodeError(`Field ${this.#field} has the unknown wire type ${this.#type}`);
  }

  /** Leaves the rest of the message that ends there unread. */
  skipTo(end: number): void {
    if (this.isBefore(end)) this.#at = end;
  }

  #expect(type: number): void {
    if (this.#type === type) return;
    const text = `Field ${this.#field} has the wire type ${this.#type}, expected ${type}`;
    throw new DecodeError(text);
  }

  #length(): number {
    const length = this.#varint();
    if (length <= this.#bytes.length - this.#at) return length;
    throw new DecodeError(`Field ${this.#field} ends early: ${length} bytes are wanted`);
  }

  #take(count: number): number {
    const at = this.#at;
    if (count > this.#bytes.length - at) throw new DecodeError(`Field ${this.#field} ends early`);
    this.#at += count;
    return at;
  }

  /** A number in groups of seven bits, the lowest first. */
  #varint(): number {
    const first = this.#bytes[this.#at] ?? 0x80;
    if (first >= 0x80) return this.#longVarint();
    this.#at += 1;
    return first;
  }

  #longVarint(): number {
    let value = 0;
    let factor = 1;
    for (let count = 0; count < VARINT_BYTES_MAX; count += 1) {
      const byte = this.#bytes[this.#take(1)] ?? 0;
      value += (byte & 0x7f) * factor;
      factor *= 0x80;
      if (byte >= 0x80) continue;
      if (value <= Number.MAX_SAFE_INTEGER) return value;
      throw new DecodeError(`Field ${this.#field} is beyond 2^53-1`);
    }
    throw new DecodeError(`Field ${this.#field} holds a number of more than ten bytes`);
  }

  /** Whatever its value is: a newer release may know larger ones. */
  #skipVarint(): void {
    for (let count = 0; count < VARINT_BYTES_MAX; count += 1) {
      if ((this.#bytes[this.#take(1)] ?? 0) < 0x80) return;
    }
    throw new DecodeError(`Field ${this.#field} holds a number of more than ten bytes`);
  }
}

function tooManyFields(): MatrixError {
  return new MatrixError('TOO_LARGE', `Request has more than ${REQUEST_FIELDS_MAX} fields`);
}

/** A byte-order mark is text here. */
const TEXTS = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
