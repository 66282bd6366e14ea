// Splits JSON documents of any size into the elements of one array. It uses the tokenizer to check
// the syntax and to find offsets. The caller decodes each element from its original bytes, because
// the tokenizer drops a U+FEFF from strings.

// The types of the package's main entry point fail under `exactOptionalPropertyTypes`.
import Tokenizer from '@streamparser/json/tokenizer.js';
import type { ParsedTokenInfo } from '@streamparser/json/utils/types/parsedTokenInfo.js';
import TokenType from '@streamparser/json/utils/types/tokenType.js';
import { formatSize } from '../../lib/kernel/quantity.ts';
import { ENTRY_JSON_BYTES_MAX } from './entry-json.ts';
import { InputError } from './input-error.ts';

/** A handler may throw InputError. */
export interface SplitterEvents {
  onDocument(type: 'array' | 'object'): void;
  /**
   * A field of a document that is an object. `value` is undefined for an array or object. Returns
   * whether this field holds the elements.
   */
  onField(name: string, value: unknown): boolean;
  /** An object in a document that is an array, or in the chosen field. */
  onElement(json: Uint8Array): void;
}

type Expected = 'value' | 'name' | 'colon' | 'comma';

/** The tokens that start no value. */
const PUNCTUATION: readonly TokenType[] = [
  TokenType.COLON,
  TokenType.COMMA,
  TokenType.RIGHT_BRACE,
  TokenType.RIGHT_BRACKET,
];
/** Deeper than any supported format. It bounds the stack. */
const DEPTH_MAX = 8;
/** Without a buffer, the tokenizer allocates a string for each escape sequence. */
const STRING_BUFFER_BYTES = 64 * 1024;

/** Several documents may follow each other. Throws InputError. */
export class JsonSplitter {
  readonly #events: SplitterEvents;
  readonly #tokenizer = new Tokenizer({ stringBufferSize: STRING_BUFFER_BYTES });
  /** The input since the end of the last element. The limit on its size also bounds each token. */
  #chunks: Uint8Array[] = [];
  #chunksStart = 0;
  #chunksEnd = 0;
  /** The closing token of each open array and object. */
  readonly #open: TokenType[] = [];
  #expected: Expected = 'value';
  /** Whether the innermost array or object may end here. */
  #mayClose = false;
  /** The depth of the elements, while their array is open. */
  #elementDepth: number | undefined;
  #elementStart = 0;
  #fieldName = '';

  constructor(events: SplitterEvents) {
    this.#events = events;
    this.#tokenizer.onToken = (token) => this.#handle(token);
  }

  push(chunk: Uint8Array): void {
    this.#chunks.push(chunk);
    this.#chunksEnd += chunk.length;
    try {
      this.#tokenizer.write(chunk);
    } catch (error) {
      if (error instanceof InputError) throw error;
      // Hide the tokenizer's message, which quotes the input. A TypeError is from its TextDecoder.
      const isEncoding = error instanceof TypeError;
      throw this.#fault(`it is not valid ${isEncoding ? 'UTF-8: save the file as UTF-8' : 'JSON'}`);
    }
    if (this.#chunksEnd - this.#chunksStart > ENTRY_JSON_BYTES_MAX) {
      throw this.#fault(`it is longer than ${formatSize(ENTRY_JSON_BYTES_MAX)}`);
    }
  }

  finish(): void {
    const truncated = 'the input ends in the middle of the JSON document, so it is incomplete';
    if (this.#open.length > 0) throw this.#fault(truncated);
    try {
      this.#tokenizer.end();
    } catch {
      throw this.#fault('it is not valid JSON');
    }
  }

  #handle(info: ParsedTokenInfo): void {
    const { token, value, offset } = info;
    const expected = this.#expected;
    if (this.#mayClose && token === this.#open.at(-1)) {
      this.#close(offset);
    } else if (expected === 'value' && !PUNCTUATION.includes(token)) {
      this.#beginValue(info);
    } else if (expected === 'name' && token === TokenType.STRING) {
      this.#fieldName = String(value);
      this.#expect('colon');
    } else if (expected === 'colon' && token === TokenType.COLON) {
      this.#expect('value');
    } else if (expected === 'comma' && token === TokenType.COMMA) {
      this.#expect(this.#open.at(-1) === TokenType.RIGHT_BRACE ? 'name' : 'value');
    } else {
      throw this.#fault('it is not valid JSON');
    }
  }

  #expect(expected: Expected): void {
    this.#expected = expected;
    this.#mayClose = expected === 'comma';
  }

  #beginValue({ token, value, offset }: ParsedTokenInfo): void {
    const depth = this.#open.length;
    const isArray = token === TokenType.LEFT_BRACKET;
    const isNested = isArray || token === TokenType.LEFT_BRACE;
    if (depth === 0) {
      if (!isNested) throw this.#fault('it is neither a JSON array nor an object');
      this.#events.onDocument(isArray ? 'array' : 'object');
      if (isArray) this.#elementDepth = 1;
    } else if (depth === this.#elementDepth) {
      if (token !== TokenType.LEFT_BRACE) throw this.#fault('it is not a JSON object');
      this.#elementStart = offset;
    } else if (depth === 1 && this.#events.onField(this.#fieldName, isNested ? undefined : value)) {
      if (!isArray) throw this.#fault(`"${this.#fieldName}" is not an array`);
      this.#elementDepth = 2;
    }
    if (!isNested) {
      this.#expect('comma');
      return;
    }
    if (depth === DEPTH_MAX) throw this.#fault('it is nested too deeply');
    this.#open.push(isArray ? TokenType.RIGHT_BRACKET : TokenType.RIGHT_BRACE);
    this.#expected = isArray ? 'value' : 'name';
    this.#mayClose = true;
  }

  #close(offset: number): void {
    if (this.#open.length === this.#elementDepth) this.#elementDepth = undefined;
    this.#open.pop();
    this.#expect(this.#open.length === 0 ? 'value' : 'comma');
    if (this.#open.length === this.#elementDepth) this.#events.onElement(this.#take(offset + 1));
  }

  /** Returns the element that ends at this offset, and forgets the input before it. */
  #take(end: number): Uint8Array {
    const only = this.#chunks.length === 1 ? this.#chunks[0] : undefined;
    const bytes = only ?? Buffer.concat(this.#chunks);
    const element = bytes.subarray(this.#elementStart - this.#chunksStart, end - this.#chunksStart);
    this.#chunks = [bytes.subarray(end - this.#chunksStart)];
    this.#chunksStart = end;
    return element;
  }

  #fault(problem: string): InputError {
    return new InputError(problem, { isInEntry: this.#elementDepth !== undefined });
  }
}
