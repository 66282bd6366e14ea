// A binary-safe parser for URL queries. A parameter's value is bytes, which the caller can read as
// text, a number or a flag. Repeated and unknown parameters are rejected, because a misspelled
// `prefix` would otherwise scan all keys.

import { isUtf8 } from 'node:buffer';
import { view } from '../../../../lib/kernel/bytes.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import { parseDuration } from '../../../../lib/kernel/quantity.ts';

const BROKEN_ESCAPE = /%(?![0-9A-Fa-f]{2})/;
const PERCENT = 0x25;

export class Query {
  /** The values, still percent-encoded. */
  readonly #values: ReadonlyMap<string, readonly string[]>;

  private constructor(values: ReadonlyMap<string, readonly string[]>) {
    this.#values = values;
  }

  static readonly EMPTY: Query = new Query(new Map());

  /** Takes the text after the question mark. */
  static parse(text: string): Query {
    if (text === '') return Query.EMPTY;
    const values = new Map<string, string[]>();
    for (const pair of text.split('&')) {
      if (pair === '') continue;
      const equals = pair.indexOf('=');
      const rawName = equals === -1 ? pair : pair.slice(0, equals);
      const name = view(decode(rawName, 'A parameter name')).toString('utf8');
      const value = equals === -1 ? '' : pair.slice(equals + 1);
      const known = values.get(name);
      if (known === undefined) values.set(name, [value]);
      else known.push(value);
    }
    return new Query(values);
  }

  /** Throws INVALID_ARGUMENT for any other parameter. */
  allowOnly(names: readonly string[]): void {
    for (const name of this.#values.keys()) {
      if (names.includes(name)) continue;
      const known = names.length === 0 ? 'none' : names.join(', ');
      throw invalid(`Unknown parameter ${JSON.stringify(name)}, allowed: ${known}`);
    }
  }

  /** The first value of each parameter, still percent-encoded. */
  encoded(): Readonly<Record<string, string | undefined>> {
    return Object.fromEntries([...this.#values].map(([name, [value]]) => [name, value]));
  }

  /** The values of a parameter that may be repeated. */
  all(name: string): readonly string[] {
    const values = this.#values.get(name) ?? [];
    return values.map((value) => view(decode(value, `Parameter ${name}`)).toString('utf8'));
  }

  bytes(name: string): Uint8Array | undefined {
    const values = this.#values.get(name);
    const [value] = values ?? [];
    if (values === undefined || value === undefined) return undefined;
    if (values.length > 1) throw invalid(`Parameter ${name} is given ${values.length} times`);
    return decode(value, `Parameter ${name}`);
  }

  text(name: string): string | undefined {
    const bytes = this.bytes(name);
    if (bytes === undefined) return undefined;
    if (!isUtf8(bytes)) throw invalid(`Parameter ${name} is not UTF-8`);
    return view(bytes).toString('utf8');
  }

  requiredText(name: string): string {
    const text = this.text(name);
    if (text === undefined) throw invalid(`Parameter ${name} is missing`);
    return text;
  }

  /** `?reverse`, `?reverse=true` and `?reverse=1` are true. Absent, `false` and `0` are false. */
  flag(name: string): boolean {
    const text = this.text(name);
    if (text === undefined || text === 'false' || text === '0') return false;
    if (text === '' || text === 'true' || text === '1') return true;
    throw invalid(`Parameter ${name} is ${JSON.stringify(text)}, expected true or false`);
  }

  /** A non-negative integer. The caller checks its range. */
  integer(name: string): number | undefined {
    const text = this.text(name);
    return text === undefined ? undefined : parseInteger(text, `Parameter ${name}`);
  }

  /** Parses `30s` and the like to milliseconds. Rejects a bare number, which may mean seconds. */
  duration(name: string): number | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const milliseconds = parseDuration(text);
    if (milliseconds !== undefined) return milliseconds;
    const expected = 'a duration with a unit, such as 500ms, 30s, 5m or 48h';
    throw invalid(`Parameter ${name} is ${JSON.stringify(text)}, expected ${expected}`);
  }

  /** The parameter `limit`, from 1 to `max`. */
  limit(max: number): number | undefined {
    const limit = this.integer('limit');
    if (limit === undefined || (limit >= 1 && limit <= max)) return limit;
    throw invalid(`Parameter limit is ${limit}, expected 1 to ${max}`);
  }
}

/** Parses a non-negative safe integer. */
export function parseInteger(text: string, what: string): number {
  const value = Number(text);
  if (!/^\d{1,16}$/.test(text) || !Number.isSafeInteger(value)) {
    throw invalid(`${what} is ${JSON.stringify(text)}, expected a non-negative integer`);
  }
  return value;
}

/**
 * Decodes percent escapes to bytes. The standard URL decoders require UTF-8, but a key may contain
 * any byte, such as %FF. Node provides the request target as Latin-1, one character per byte.
 */
export function decodePercent(text: string, what: string): Uint8Array {
  const source = Buffer.from(text, 'latin1');
  if (!text.includes('%')) return source;
  const broken = BROKEN_ESCAPE.exec(text);
  if (broken !== null) {
    throw invalid(`${what} has an invalid percent escape at character ${broken.index + 1}`);
  }
  const bytes = Buffer.allocUnsafe(source.length);
  let length = 0;
  for (let at = 0; at < source.length; at += 1) {
    const byte = source[at] ?? 0;
    if (byte === PERCENT) {
      bytes[length] = Number.parseInt(text.slice(at + 1, at + 3), 16);
      at += 2;
    } else {
      bytes[length] = byte;
    }
    length += 1;
  }
  return bytes.subarray(0, length);
}

function decode(text: string, what: string): Uint8Array {
  return decodePercent(text.replaceAll('+', ' '), what);
}
