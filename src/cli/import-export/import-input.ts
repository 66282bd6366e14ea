// The input of an import: detects its format, and turns its bytes into pages of entries.

import type { EntryReader, ReaderOptions, SourceEntry } from './entry-json.ts';
import { InputError } from './input-error.ts';
import {
  type DocumentFormat,
  ETCD_DOCUMENT_FIELDS,
  JsonDocumentReader,
  SCAN_DOCUMENT_FIELDS,
} from './json-document.ts';
import { BOM, JsonLinesReader, withoutBom } from './json-lines.ts';

export type ImportFormat = 'jsonl' | 'scan' | 'etcd' | 'consul';

export interface InputOptions {
  /** The format is detected from the input if this is absent. */
  readonly format?: ImportFormat | undefined;
  readonly resumeAfter: number;
  readonly allowEmptyValues: boolean;
  /** Selects the entries to import. It may throw InputError. */
  readonly accept: (entry: SourceEntry) => boolean;
}

/** Input that shows no format within this length is read as JSON Lines. */
const HEAD_BYTES_MAX = 64 * 1024;

export class ImportInput {
  readonly #options: InputOptions;
  #reader: EntryReader | undefined;
  /** The input until its format is known. */
  #head: Buffer = Buffer.alloc(0);
  #page: SourceEntry[] = [];

  constructor(options: InputOptions) {
    this.#options = options;
  }

  /** What a position counts. */
  get unit(): 'line' | 'entry' {
    return this.#reader instanceof JsonDocumentReader ? 'entry' : 'line';
  }

  /** The number of lines or entries that were read without a fault. */
  get position(): number {
    return this.#reader?.position ?? 0;
  }

  /** Yields the entries before a fault, and then throws InputError or the error of `source`. */
  async *pages(source: AsyncIterable<Uint8Array>): AsyncGenerator<readonly SourceEntry[]> {
    try {
      for await (const chunk of source) {
        this.#push(chunk);
        yield this.#page.splice(0);
      }
      (this.#reader ?? this.#open(formatOf(this.#head) ?? 'jsonl')).finish();
    } catch (error) {
      yield this.#page.splice(0);
      throw error;
    }
    yield this.#page.splice(0);
    if (this.position < this.#options.resumeAfter) {
      const problem = `it ends at ${this.unit} ${this.position}, before the position in --resume-after`;
      throw new InputError(problem, { isInEntry: false });
    }
  }

  #push(chunk: Uint8Array): void {
    if (this.#reader !== undefined) {
      this.#reader.push(chunk);
      return;
    }
    this.#head = Buffer.concat([this.#head, chunk]);
    if (this.#head.length < BOM.length) return;
    const format = this.#options.format ?? formatOf(this.#head);
    if (format !== undefined) this.#open(format);
  }

  #open(detected: 'jsonl' | DocumentFormat): EntryReader {
    checkIsText(this.#head);
    const { format = detected, resumeAfter, allowEmptyValues, accept } = this.#options;
    const emit: ReaderOptions['emit'] = (entry) => {
      if (accept(entry)) this.#page.push(entry);
    };
    this.#reader =
      format === 'jsonl'
        ? new JsonLinesReader({ resumeAfter, emit })
        : new JsonDocumentReader({ format, allowEmptyValues, resumeAfter, emit });
    this.#reader.push(withoutBom(this.#head));
    this.#head = Buffer.alloc(0);
    return this.#reader;
  }
}

/** Explains common mistakes. The readers validate the rest, because they can name the line. */
function checkIsText([first, second]: Uint8Array): void {
  if (first === 0x1f && second === 0x8b) {
    const problem = 'it is compressed with gzip, so run `gunzip < FILE | mkv import`';
    throw new InputError(problem, { isInEntry: false });
  }
  // UTF-16 starts with its byte-order mark or has a NUL here. JSON in UTF-8 has neither.
  if (first === 0xfe || first === 0xff || first === 0 || second === 0)
    throw new InputError('it is not valid UTF-8: save it as UTF-8', { isInEntry: false });
}

/** Decides by the first bracket and the first field name. Undefined if it needs more input. */
function formatOf(head: Buffer): 'jsonl' | DocumentFormat | undefined {
  const text = withoutBom(head).toString('latin1', 0, HEAD_BYTES_MAX).trimStart();
  if (text.startsWith('[')) return 'array';
  const field = /^\{\s*"(\w+)"/.exec(text)?.[1] ?? '';
  if (ETCD_DOCUMENT_FIELDS.includes(field)) return 'etcd';
  if (SCAN_DOCUMENT_FIELDS.includes(field)) return 'scan';
  return head.length < HEAD_BYTES_MAX && /^(\{\s*("\w*)?)?$/.test(text) ? undefined : 'jsonl';
}
