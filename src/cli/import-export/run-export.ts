// `mkv export`: scans a prefix and writes it as JSON Lines. Until the scan is complete, the output
// ends in the middle of a line, so that whoever reads it from a pipe notices a failure too.

import { withOptOut } from '../../client/opt-out.ts';
import { keyAfter, prefixEnd, utf8 } from '../../lib/kernel/bytes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { counted, formatSize } from '../../lib/kernel/quantity.ts';
import { bytesToJson } from '../../lib/wire/byte-json.ts';
import { type CommandContext, printJson } from '../command-context.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { type KeysOptions, withKeys } from '../key-client.ts';
import type { Keys } from '../keys.ts';
import { Progress } from '../output/progress.ts';
import type { Terminal } from '../output/terminal.ts';
import { type EarlierPart, ExportFile, NO_EARLIER_PART } from './export-file.ts';
import { describeSkippedLeased } from './leased-keys.ts';

export interface ExportOptions extends KeysOptions {
  /** `-` is standard output. */
  readonly file: string;
  readonly prefix: string;
  readonly snapshot: boolean;
  readonly resume?: boolean;
  readonly force?: boolean;
  readonly signal: AbortSignal;
}

interface Destination {
  readonly earlier: EarlierPart;
  /** Resolves when the text has left the process. */
  append(text: string): Promise<void>;
}

interface Totals {
  readonly keys: number;
  readonly bytes: number;
}

const CHUNK_LENGTH = 256 * 1024;
const LINE_END = '}\n';

export async function runExport(options: ExportOptions, context: CommandContext): Promise<void> {
  if (options.file === '-') await exportToOutput(options, context);
  else await exportToFile(options, context);
}

async function exportToFile(options: ExportOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const { file: path } = options;
  if (/\.gz$/i.test(path)) {
    throw usageError('An export is not compressed: run `mkv export | gzip > FILE`');
  }
  const totals = await withKeys(options, context, async (kv) => {
    const instanceId = await identify(kv, options);
    await using file = await ExportFile.open({ ...options, path, instanceId }).catch(
      (error: unknown) => {
        if (error instanceof CliError) throw error;
        throw new CliError('failed', `Cannot write ${path}: ${CliError.from(error).message}`);
      },
    );
    try {
      const written = await writeLines(file, { kv, options, terminal });
      await file.complete();
      return written;
    } catch (error) {
      const nextStep = options.snapshot
        ? 'Run the command again. With --resume --no-snapshot, it reads only the missing keys, but the file then shows several points in time'
        : 'To continue, run the command with --resume --no-snapshot';
      const advice = file.isResumable
        ? `The export in ${file.partialPath} is incomplete. ${nextStep}`
        : `${path} was not written`;
      throw failureOf(error, { ...options, advice });
    }
  });
  if (options.output === 'json') printJson(terminal, { file: path, ...totals });
  else terminal.out(`${describe(totals)} to ${path}\n`);
}

/** An export that has just begun does without, so that it does not need Prophet. */
async function identify(kv: Keys, options: ExportOptions): Promise<string | undefined> {
  const { resume = false, timeout, signal } = options;
  const timeoutMs = resume ? timeout : timeout / 4;
  try {
    return (await kv.instanceId?.({ timeoutMs, signal })) || undefined;
  } catch (error) {
    if (resume || !(error instanceof MatrixError)) throw error;
    return undefined;
  }
}

async function exportToOutput(options: ExportOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  if (options.resume === true) throw usageError('--resume needs a file');
  let hasOutput = false;
  const append = async (text: string): Promise<void> => {
    hasOutput ||= text !== '';
    terminal.out(text);
    const failure = await terminal.flush();
    if (failure !== undefined) throw failure;
  };
  // A bar would garble the lines on the same screen.
  const quiet = terminal.isInteractive ? { ...terminal, progressStream: undefined } : terminal;
  try {
    const totals = await withKeys(options, context, (kv) =>
      writeLines({ earlier: NO_EARLIER_PART, append }, { kv, options, terminal: quiet }),
    );
    terminal.note(options.output === 'json' ? JSON.stringify(totals) : describe(totals));
  } catch (error) {
    // The program reports a failure of standard output when the command ends.
    if (error === (await terminal.flush())) return;
    // Print an unfinished line, because empty output would look like a complete, empty export.
    if (!hasOutput && !terminal.isInteractive) terminal.out('{');
    throw failureOf(error, { ...options, advice: 'The export is incomplete' });
  }
}

interface LineSource {
  readonly kv: Keys;
  readonly options: ExportOptions;
  readonly terminal: Terminal;
}

async function writeLines(
  destination: Destination,
  { kv, options, terminal }: LineSource,
): Promise<Totals> {
  const { earlier } = destination;
  const prefix = utf8(options.prefix);
  const start = earlier.lastKey === undefined ? prefix : keyAfter(earlier.lastKey);
  using progress = new Progress(terminal, { label: 'Exporting', unit: 'keys' });
  let keys = 0;
  let leased = 0;
  let bytes = earlier.bytes;
  let text = '';
  const flush = async (): Promise<void> => {
    const chunk = text;
    text = '';
    await destination.append(chunk);
    bytes += Buffer.byteLength(chunk);
    progress.update({ done: keys, detail: formatSize(bytes) });
  };
  try {
    const { signal, snapshot } = options;
    const items = kv.scan({ start, end: prefixEnd(prefix), signal, snapshot });
    for await (const { key, value, ttlMs, isLeased } of items) {
      if (isLeased) {
        leased += 1;
        continue;
      }
      const unfinished = JSON.stringify({ ...bytesToJson({ key, value }), ttlMs }).slice(0, -1);
      text += keys === 0 ? unfinished : LINE_END + unfinished;
      keys += 1;
      if (text.length >= CHUNK_LENGTH) await flush();
    }
    if (keys > 0) text += LINE_END;
  } finally {
    if (text !== '') await flush();
  }
  progress.stop();
  if (leased > 0) terminal.note(`Warning: ${describeSkippedLeased(leased)}`);
  return { keys: earlier.keys + keys, bytes };
}

function describe({ keys, bytes }: Totals): string {
  return `Exported ${counted(keys, 'key')} (${formatSize(bytes)})`;
}

function failureOf(
  error: unknown,
  { advice, signal, keyspace, snapshot }: ExportOptions & { readonly advice: string },
): CliError {
  if (signal.aborted) return new CliError('failed', `Interrupted. ${advice}`, 'CANCELLED');
  const mayOptOut = snapshot && keyspace === undefined;
  const { kind, message, code } = CliError.from(
    mayOptOut ? withOptOut(error, '--no-snapshot') : error,
  );
  const mayNarrow = code === 'PERMISSION_DENIED' && keyspace === undefined;
  const hint = mayNarrow ? '. To export only some keys, pass --prefix' : '';
  return new CliError(kind, `${message}. ${advice}${hint}`, code);
}
