// `mkv watch`: prints the changes of a key, a prefix or a range until it is interrupted, or runs a
// command for each. It asks for more only when it has handled the last ones, so a slow reader or
// command costs no memory.

import { type Command, Option } from 'commander';
import type { Client, WatchedRange } from '../../client/connect.ts';
import type { CommandContext } from '../command-context.ts';
import { CliError } from '../exit-codes.ts';
import { interruptibly, listenForInterrupts } from '../interrupts.ts';
import { type KeysOptions, keyspaceOption, withClient, withKeyspace } from '../key-client.ts';
import type { Changes } from '../keys.ts';
import type { CommandLine } from '../user-command.ts';
import { runForEvent } from './event-command.ts';
import { jsonLine, textLine } from './event-lines.ts';
import { parseOperands, type RangeOptions } from './watch-arguments.ts';

interface WatchOptions extends KeysOptions, RangeOptions {
  readonly initial?: boolean;
  readonly token?: string;
  readonly showExpiry?: boolean;
}

interface WatchRun extends CommandContext {
  readonly keys: WatchedRange;
  readonly options: WatchOptions;
}

type Source = (signal: AbortSignal) => AsyncIterable<Changes>;

interface Consumer {
  readonly signal: AbortSignal;
  /** `lost` ends the watch without a token, because it is unknown what the reader has received. */
  readonly handle: (batch: Changes) => Promise<'handled' | 'lost'>;
}

const EXAMPLES = `
Each line has the type (put, delete or initial), the version, the key and the value. Binary data is
shown as 0x...; -o json prints JSON Lines. Each change appears once, in order for its key, and an
expiry is a delete. Ctrl-C stops the watch and prints a token for --token. The exit code is 9 if the
cluster no longer has the changes after a token.

With a command, mkv runs it for each change instead, one at a time and without a shell. If it fails,
the watch stops with exit code 5. It gets the value on standard input, and these variables:
  MATRIXKV_WATCH_TYPE            put or delete
  MATRIXKV_WATCH_KEY             the key
  MATRIXKV_WATCH_KEY_ENCODING    utf8, or base64 for a binary key
  MATRIXKV_WATCH_VERSION         the version of the change
  MATRIXKV_WATCH_INITIAL         true for an existing key of --initial, otherwise false
  MATRIXKV_WATCH_EXPIRED         true for a delete that is an expiry, otherwise false

Examples:
  mkv watch config/limits
  mkv watch --prefix services/ --initial
  mkv watch --prefix '' -o json | jq .key       all keys
  mkv watch --prefix services/ --token TOKEN    continue an earlier watch
  mkv watch config/proxy --initial -- ./reload.sh`;

export function addWatchCommand(
  program: Command,
  { argv, ...context }: CommandContext & { readonly argv: readonly string[] },
): void {
  program
    .command('watch')
    .description('print the changes of a key, a prefix or a range, or run a command for each')
    .usage('[options] [key] [-- command...]')
    .argument('[key]', 'the key to watch')
    .argument('[command...]', 'the program to run for each change, and its arguments')
    .addOption(
      new Option('--prefix <prefix>', 'watch all keys with this prefix').conflicts([
        'start',
        'end',
      ]),
    )
    .option('--start <key>', 'start of the range, inclusive')
    .option('--end <key>', 'end of the range, exclusive')
    .option('--initial', 'print the existing keys first; no effect with --token')
    .option('--token <token>', 'continue where an earlier watch of the same keys stopped')
    .option('--show-expiry', 'print the type expire instead of delete for a key that has expired')
    .addOption(keyspaceOption().conflicts('showExpiry'))
    .addHelpText('after', EXAMPLES)
    .action((_key: unknown, _commandLine: unknown, options: WatchOptions, { args }: Command) => {
      const { keys, commandLine } = parseOperands(args, { ...options, argv });
      const run = { ...context, keys, options };
      const consume = (source: Source): Promise<void> =>
        commandLine === undefined
          ? printChanges(source, run)
          : runCommands(source, { ...run, commandLine });
      const { keyspace, initial, token } = options;
      if (keyspace === undefined)
        return withClient(options, context, (kv) =>
          consume((signal) => watchNative(kv, run, signal)),
        );
      return withKeyspace({ ...options, keyspace }, context, (kv) =>
        consume((signal) => kv.watch({ keys, initial, token, signal })),
      );
    });
}

async function* watchNative(
  kv: Client,
  { keys, options }: WatchRun,
  signal: AbortSignal,
): AsyncGenerator<Changes> {
  await using watch = kv.watch({ ...keys, initial: options.initial, token: options.token, signal });
  yield* watch.batches();
}

function printChanges(source: Source, run: WatchRun): Promise<void> {
  const { options, terminal } = run;
  const handle: Consumer['handle'] = async ({ events, token }) => {
    const lines = events.map((event, at) =>
      options.output === 'json'
        ? jsonLine(event, at === events.length - 1 ? token : undefined)
        : textLine(event, options),
    );
    if (lines.length > 0) terminal.out(lines.join(''));
    return (await terminal.flush()) === undefined ? 'handled' : 'lost';
  };
  return interruptibly((signal) => follow(source, { ...run, signal, handle }));
}

async function runCommands(
  source: Source,
  run: WatchRun & { readonly commandLine: CommandLine },
): Promise<void> {
  using interrupts = listenForInterrupts();
  const command = { ...run, interrupts, note: (line: string) => noteForPeople(line, run) };
  const handle: Consumer['handle'] = async ({ events }) => {
    for (const event of events) {
      interrupts.stop.throwIfAborted();
      await runForEvent(event, command);
    }
    return 'handled';
  };
  await follow(source, { ...run, signal: interrupts.stop, handle });
}

async function follow(source: Source, run: WatchRun & Consumer): Promise<void> {
  const { signal, handle } = run;
  let hasStarted = false;
  /** The token of the last batch that was handled completely. */
  let handled: string | undefined;
  try {
    for await (const batch of source(signal)) {
      if (!hasStarted) noteForPeople('Watching. Ctrl-C stops', run);
      hasStarted = true;
      if ((await handle(batch)) === 'lost') return;
      handled = batch.token;
    }
  } catch (error) {
    if (!signal.aborted) {
      if (CliError.from(error).kind !== 'historyGone') noteToken(handled, run);
      throw error;
    }
  }
  noteToken(handled, run);
}

function noteForPeople(line: string, { options, terminal }: WatchRun): void {
  if (options.output !== 'json') terminal.note(line);
}

function noteToken(token: string | undefined, { options, terminal }: WatchRun): void {
  if (token === undefined) return;
  const isJson = options.output === 'json';
  terminal.note(
    isJson ? JSON.stringify({ token }) : `To continue, run the command with --token=${token}`,
  );
}
