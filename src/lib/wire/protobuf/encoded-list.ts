// The items of a repeated message field as they are on the wire, each with its tag and length, so
// that a node can pass them on without decoding them. Items that are adjacent in memory form one
// part. The field's tag must have one byte.

import { EMPTY } from '../../kernel/bytes.ts';

export class EncodedList<Message> implements Iterable<Message> {
  length = 0;
  bytes = 0;
  readonly #codec: { decode(bytes: Uint8Array): Message };
  readonly #finished: Uint8Array[] = [];
  /** The part that the next item may extend, and the start of its last item. */
  #buffer: Uint8Array = EMPTY;
  #start = 0;
  #last = 0;
  #end = 0;

  constructor(codec: { decode(bytes: Uint8Array): Message }) {
    this.#codec = codec;
  }

  /** It is decoded from a copy, so that it does not keep the list's memory alive. */
  get last(): Message | undefined {
    if (this.length === 0) return undefined;
    return this.#decode(new Uint8Array(this.#buffer.subarray(this.#last, this.#end)), 0);
  }

  /** Adds the item that begins at `start`, whose bytes must never change. */
  add(buffer: Uint8Array, start = 0): void {
    if (buffer !== this.#buffer || start !== this.#end) {
      if (this.#end > this.#start) this.#finished.push(this.#openPart());
      this.#buffer = buffer;
      this.#start = start;
    }
    this.#last = start;
    this.#end = endOfItem(buffer, start);
    this.length += 1;
    this.bytes += this.#end - start;
  }

  /** Adds all items of a buffer that holds nothing else. */
  addEncoded(items: Uint8Array): void {
    for (let at = 0; at < items.length; at = this.#end) this.add(items, at);
  }

  addAll(other: EncodedList<Message>): void {
    for (const part of other.#parts()) this.addEncoded(part);
  }

  /** The bytes of a field with this tag. A part with another tag is copied. */
  partsWith(tag: number): Uint8Array[] {
    return this.#parts().map((part) => {
      if (part[0] === tag) return part;
      const copy = new Uint8Array(part);
      for (let at = 0; at < copy.length; at = endOfItem(copy, at)) copy[at] = tag;
      return copy;
    });
  }

  /** Decodes the items. Their byte strings are views of the list's memory. */
  *[Symbol.iterator](): Generator<Message> {
    for (const part of this.#parts())
      for (let at = 0; at < part.length; at = endOfItem(part, at)) yield this.#decode(part, at);
  }

  #parts(): Uint8Array[] {
    return this.length === 0 ? [] : [...this.#finished, this.#openPart()];
  }

  #openPart(): Uint8Array {
    const isWhole = this.#end - this.#start === this.#buffer.length;
    return isWhole ? this.#buffer : this.#buffer.subarray(this.#start, this.#end);
  }

  #decode(buffer: Uint8Array, start: number): Message {
    let content = start + 2;
    while ((buffer[content - 1] ?? 0) >= 0x80) content += 1;
    return this.#codec.decode(buffer.subarray(content, endOfItem(buffer, start)));
  }
}

function endOfItem(buffer: Uint8Array, start: number): number {
  let length = 0;
  for (let at = start + 1, shift = 0; ; at += 1, shift += 7) {
    const byte = buffer[at] ?? 0;
    length |= (byte & 0x7f) << shift;
    if (byte < 0x80) return at + 1 + length;
  }
}
