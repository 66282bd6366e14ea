// Header compression (RFC 7541). The decoder is complete. The encoder writes only literals, because
// responses have few headers, so it has no state.

import { must } from '../../kernel/assert.ts';
import { decodeHuffman } from './huffman.ts';
import { ConnectionError, ERROR } from './protocol.ts';

/** Each character of a string stands for one byte. */
export type Field = readonly [name: string, value: string];

export interface HeaderList {
  readonly fields: readonly Field[];
  /** The size as HPACK counts it. */
  readonly bytes: number;
}

/** Limits the decoded headers, which can be thousands of times as large as their block. */
export const HEADER_LIST_BYTES_MAX = 64 * 1024;
/** The default of the protocol, which we never change. */
const TABLE_BYTES_MAX = 4096;
const FIELD_OVERHEAD_BYTES = 32;

/** Appendix A from index 1 on, with each field written as in the query of a URL. */
const STATIC_TABLE: readonly Field[] = `
  :authority :method=GET :method=POST :path=/ :path=/index.html :scheme=http :scheme=https
  :status=200 :status=204 :status=206 :status=304 :status=400 :status=404 :status=500
  accept-charset accept-encoding=gzip,+deflate accept-language accept-ranges accept
  access-control-allow-origin age allow authorization cache-control content-disposition
  content-encoding content-language content-length content-location content-range content-type
  cookie date etag expect expires from host if-match if-modified-since if-none-match if-range
  if-unmodified-since last-modified link location max-forwards proxy-authenticate
  proxy-authorization range referer refresh retry-after server set-cookie
  strict-transport-security transfer-encoding user-agent vary via www-authenticate`
  .trim()
  .split(/\s+/)
  .flatMap((entry) => [...new URLSearchParams(entry)]);

/** Each connection needs its own decoder, which must get the header blocks in order. */
export class HpackDecoder {
  /** The newest first. */
  readonly #table: Field[] = [];
  #tableBytes = 0;
  #tableBytesMax = TABLE_BYTES_MAX;

  /** Throws a ConnectionError, after which the decoder is unusable. */
  decode(block: Buffer): HeaderList {
    const reader = new BlockReader(block);
    const fields: Field[] = [];
    let bytes = 0;
    while (reader.firstByte >> 5 === 0b001) this.#resize(reader.integer(5));
    while (!reader.isDone) {
      const field = this.#field(reader);
      fields.push(field);
      bytes += sizeOf(field);
      if (bytes > HEADER_LIST_BYTES_MAX) throw headersTooLarge();
    }
    return { fields, bytes };
  }

  #field(reader: BlockReader): Field {
    const { firstByte } = reader;
    if (firstByte & 0x80) return this.#lookUp(reader.integer(7));
    if (firstByte >> 5 === 0b001) throw invalid('A table size update follows a field');
    const isIndexed = (firstByte & 0x40) !== 0;
    const nameIndex = reader.integer(isIndexed ? 6 : 4);
    const name = nameIndex === 0 ? reader.string() : this.#lookUp(nameIndex)[0];
    const field: Field = [name, reader.string()];
    if (isIndexed) {
      this.#table.unshift(field);
      this.#tableBytes += sizeOf(field);
      this.#evict();
    }
    return field;
  }

  #lookUp(index: number): Field {
    const dynamicIndex = index - STATIC_TABLE.length - 1;
    const field = dynamicIndex < 0 ? STATIC_TABLE[index - 1] : this.#table[dynamicIndex];
    if (field === undefined) throw invalid(`The header table has no index ${index}`);
    return field;
  }

  #resize(bytesMax: number): void {
    if (bytesMax > TABLE_BYTES_MAX) throw invalid(`A header table of ${bytesMax} is too large`);
    this.#tableBytesMax = bytesMax;
    this.#evict();
  }

  #evict(): void {
    while (this.#tableBytes > this.#tableBytesMax)
      this.#tableBytes -= sizeOf(must(this.#table.pop(), 'An empty table has a size'));
  }
}

class BlockReader {
  readonly #block: Buffer;
  #at = 0;

  constructor(block: Buffer) {
    this.#block = block;
  }

  get isDone(): boolean {
    return this.#at === this.#block.length;
  }

  /** The next byte, whose high bits tell what follows. It is 0 at the end. */
  get firstByte(): number {
    return this.isDone ? 0 : (this.#block[this.#at] ?? 0);
  }

  integer(prefixBits: number): number {
    const prefixMax = (1 << prefixBits) - 1;
    let value = this.#byte() & prefixMax;
    if (value < prefixMax) return value;
    for (let shift = 0; shift <= 28; shift += 7) {
      const byte = this.#byte();
      value += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) return value;
    }
    throw invalid('An integer is too long');
  }

  string(): string {
    const isHuffman = (this.firstByte & 0x80) !== 0;
    const length = this.integer(7);
    const start = this.#at;
    this.#advance(length);
    if (isHuffman) return decodeHuffman(this.#block.subarray(start, this.#at));
    return this.#block.toString('latin1', start, this.#at);
  }

  #byte(): number {
    const { firstByte } = this;
    this.#advance(1);
    return firstByte;
  }

  #advance(bytes: number): void {
    if (this.#at + bytes > this.#block.length) throw invalid('A header block ends within a field');
    this.#at += bytes;
  }
}

/** A block that leaves the client's table unchanged. */
export function encodeFields(fields: readonly Field[]): Buffer {
  const encoded = fields.map(([name, value]) => {
    const index = STATIC_TABLE.findIndex((one) => one[0] === name && one[1] === value) + 1;
    return index > 0 ? String.fromCharCode(0x80 | index) : `\0${literal(name)}${literal(value)}`;
  });
  return Buffer.from(encoded.join(''), 'latin1');
}

/** A table size update to 0. It starts the next block after a client has limited its table. */
export const NO_TABLE = Buffer.of(0b0010_0000);

export function headersTooLarge(): ConnectionError {
  const text = `The headers exceed ${HEADER_LIST_BYTES_MAX} bytes`;
  return new ConnectionError(ERROR.enhanceYourCalm, text);
}

function literal(text: string): string {
  if (text.length < 0x7f) return String.fromCharCode(text.length) + text;
  const length = [0x7f];
  let rest = text.length - 0x7f;
  for (; rest >= 0x80; rest >>= 7) length.push((rest & 0x7f) | 0x80);
  return String.fromCharCode(...length, rest) + text;
}

function sizeOf(field: Field): number {
  return field[0].length + field[1].length + FIELD_OVERHEAD_BYTES;
}

function invalid(text: string): ConnectionError {
  return new ConnectionError(ERROR.compression, text);
}
