// `mkv import`: writes the entries of a file, and after a failure says exactly how far it got.

import { open } from 'node:fs/promises';
import { addAbortSignal, type Readable } from 'node:stream';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import { type CommandContext, printJson } from '../command-context.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { type KeysOptions, withKeys } from '../key-client.ts';
import { Progress } from '../output/progress.ts';
import type { Terminal } from '../output/terminal.ts';
import { type BulkState, BulkWriter } from './bulk-writer.ts';
import { EntryFilter, type FilterOptions } from './entry-filter.ts';
import type { SourceEntry } from './entry-json.ts';
import { type ImportFormat, ImportInput } from './import-input.ts';
import { InputError } from './input-error.ts';

export interface ImportOptions extends KeysOptions, FilterOptions {
  /** `-` is standard input. */
  readonly file: string;
  readonly format?: ImportFormat;
  readonly keepExisting?: boolean;
  readonly allowEmptyValues?: boolean;
  readonly resumeAfter: number;
  readonly signal: AbortSignal;
}

interface Source {
  readonly stream: Readable;
  readonly totalBytes: number | undefined;
}

export async function runImport(options: ImportOptions, context: CommandContext): Promise<void> {
  const source = await openSource(options.file, context.terminal);
  try {
    await new Import(options, context).run(source);
  } finally {
    source.stream.destroy();
  }
}

async function openSource(file: string, terminal: Terminal): Promise<Source> {
  if (file === '-') return { stream: terminal.input(), totalBytes: undefined };
  try {
    const handle = await open(file);
    const stats = await handle.stat();
    if (stats.isDirectory()) {
      await handle.close();
      throw new Error('it is a directory');
    }
    const totalBytes = stats.isFile() ? stats.size : undefined;
    return { stream: handle.createReadStream(), totalBytes };
  } catch (error) {
    throw usageError(`Cannot read ${file}: ${CliError.from(error).message}`);
  }
}

class Import {
  readonly #options: ImportOptions;
  readonly #context: CommandContext;
  readonly #filter: EntryFilter;
  readonly #input: ImportInput;
  /** Absent in a dry run, and until the client is connected. */
  #writer: BulkWriter<SourceEntry> | undefined;

  constructor(options: ImportOptions, context: CommandContext) {
    const { format, resumeAfter, allowEmptyValues = false } = options;
    this.#options = options;
    this.#context = context;
    this.#filter = new EntryFilter(options);
    const accept = (entry: SourceEntry): boolean => this.#filter.accept(entry);
    this.#input = new ImportInput({ format, resumeAfter, allowEmptyValues, accept });
  }

  /** Everything up to this position is certainly written. */
  get #doneThrough(): number {
    return this.#writer?.state.doneThrough?.position ?? this.#options.resumeAfter;
  }

  async run(source: Source): Promise<void> {
    const options = this.#options;
    const { terminal } = this.#context;
    const pages = this.#input.pages(this.#read(source));
    if (options.dryRun === true) {
      try {
        for await (const _page of pages);
      } catch (error) {
        throw this.#causeOf(error);
      }
    } else {
      await withKeys({ ...options, storesKeys: true }, this.#context, async (kv) => {
        const writer = new BulkWriter<SourceEntry>(kv, {
          onlyAbsent: options.keepExisting === true,
        });
        this.#writer = writer;
        await writer.write(pages).catch((error: unknown) => this.#fail(error, writer.state));
      });
    }
    if (this.#input.position === 0) terminal.note('Warning: The input has no keys');
    this.#printWarnings();
    if (options.output === 'json') printJson(terminal, this.#summary());
    else terminal.out(`${this.#describeResult()}\n`);
  }

  async *#read({ stream, totalBytes }: Source): AsyncGenerator<Uint8Array> {
    const { dryRun, signal } = this.#options;
    const label = dryRun === true ? 'Validating' : 'Importing';
    using progress = new Progress(this.#context.terminal, { label, unit: 'bytes' });
    let done = 0;
    for await (const chunk of addAbortSignal(signal, stream)) {
      done += chunk.length;
      const detail = this.#writer && `written through ${this.#input.unit} ${this.#doneThrough}`;
      progress.update({ done, total: totalBytes, detail });
      yield chunk;
    }
  }

  #fail(error: unknown, state: BulkState<SourceEntry>): never {
    const { unit } = this.#input;
    const cause = this.#causeOf(error);
    const done = this.#doneThrough;
    const inDoubtThrough = state.inDoubtThrough?.position;
    const keys = this.#describeCounts();
    let written = `Everything through ${unit} ${done} is written (${keys}), and nothing after it`;
    if (inDoubtThrough !== undefined) {
      const certain = done === 0 ? 'The' : `Everything through ${unit} ${done} is written. The`;
      written = `${certain} keys from ${unit} ${done + 1} through ${inDoubtThrough} may be written, and later ones are not`;
    } else if (state.doneThrough === undefined) {
      written = 'Nothing was written';
    }
    const parts = [cause.message, written];
    // If the whole input is invalid, its replacement may have other positions, so do not resume.
    const isResumable = done > 0 && !(error instanceof InputError && !error.isInEntry);
    const step = cause.kind === 'usage' ? `correct that ${unit} and run` : 'run';
    if (isResumable) parts.push(`To continue, ${step} the command with --resume-after ${done}`);
    this.#printWarnings();
    if (this.#options.output === 'json') {
      const resumeAfter = isResumable ? done : 0;
      printJson(this.#context.terminal, { ...this.#summary(), resumeAfter, inDoubtThrough });
    }
    // The exit code of `unavailable` promises that nothing was changed.
    const mayHaveWritten = state.written > 0 || inDoubtThrough !== undefined;
    const kind = cause.kind === 'unavailable' && mayHaveWritten ? 'outcomeUnknown' : cause.kind;
    throw new CliError(kind, parts.join('. '), cause.code);
  }

  #causeOf(error: unknown): CliError {
    const { unit, position } = this.#input;
    const { file, signal } = this.#options;
    if (error instanceof MatrixError) {
      const rejected = this.#writer?.state.rejected?.position;
      if (rejected === undefined) return CliError.from(error);
      const text = `The cluster rejected ${unit} ${rejected}: ${error.text}`;
      return new CliError('usage', text, error.code);
    }
    // Ctrl-C also stops the program before the pipe, which truncates the input.
    if (signal.aborted) return new CliError('failed', 'The import was interrupted', 'CANCELLED');
    if (!(error instanceof InputError)) {
      return new CliError('failed', `Cannot read the input: ${CliError.from(error).message}`);
    }
    const entry = `${unit === 'line' ? 'Line' : 'Entry'} ${position + 1}`;
    const subject = error.isInEntry ? entry : `The input${file === '-' ? '' : ` ${file}`}`;
    return usageError(`${subject} is invalid: ${error.message}`);
  }

  #printWarnings(): void {
    for (const text of this.#filter.warnings()) this.#context.terminal.note(`Warning: ${text}`);
  }

  #summary(): Readonly<Record<string, number | boolean>> {
    const { accepted, skipped } = this.#filter.counts;
    if (this.#writer === undefined) return { dryRun: true, valid: accepted, skipped };
    const { written, kept } = this.#writer.state;
    return { dryRun: false, written, kept, skipped };
  }

  #describeResult(): string {
    const { accepted, skipped } = this.#filter.counts;
    const rest = skipped === 0 ? '' : `, ${skipped} skipped`;
    if (this.#writer !== undefined) return `Imported ${this.#describeCounts()}${rest}`;
    return `The input is valid: ${counted(accepted, 'key')} to import${rest}`;
  }

  #describeCounts(): string {
    const { written = 0, kept = 0 } = this.#writer?.state ?? {};
    return `${counted(written, 'key')}${kept === 0 ? '' : `, ${kept} existing kept`}`;
  }
}
