// `mkv watch`: prints the changes of a key, a prefix or a range until it is interrupted. It asks
// for more only when its output is written, so a slow reader costs no memory.

import { type Command, Option } from 'commander';
import type { Client, WatchedRange } from '../../client/connect.ts';
import type { CommandContext, GlobalOptions } from '../command-context.ts';
import { CliError } from '../exit-codes.ts';
import { interruptibly } from '../interrupts.ts';
import { withClient } from '../key-client.ts';
import type { Terminal } from '../output/terminal.ts';
import { jsonLine, textLine } from './event-lines.ts';

interface WatchOptions extends GlobalOptions {
  readonly prefix?: string;
  readonly start?: string;
  readonly end?: string;
  readonly initial?: boolean;
  readonly token?: string;
}

interface WatchRun {
  readonly keys: WatchedRange;
  readonly options: WatchOptions;
  readonly terminal: Terminal;
  readonly signal: AbortSignal;
}

const EXAMPLES = `
Each line has the type (put, delete or initial), the version, the key and the value. Binary data is
shown as 0x...; -o json prints JSON Lines. Each change appears once, in order for its key, and an
expiry is a delete. Ctrl-C stops the watch and prints a token for --token. The exit code is 9 if the
cluster no longer has the changes after a token.

Examples:
  mkv watch config/limits
  mkv watch --prefix services/ --initial
  mkv watch --prefix '' -o json | jq .key       all keys
  mkv watch --prefix services/ --token TOKEN    continue an earlier watch`;

export function addWatchCommand(program: Command, context: CommandContext): void {
  program
    .command('watch')
    .description('print the changes of a key, a prefix or a range as they happen')
    .argument('[key]')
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
    .addHelpText('after', EXAMPLES)
    .action((key: string | undefined, options: WatchOptions) => {
      const run = { keys: keysOf(key, options), options, terminal: context.terminal };
      return withClient(options, context, (kv) =>
        interruptibly((signal) => printChanges(kv, { ...run, signal })),
      );
    });
}

function keysOf(key: string | undefined, { prefix, start, end }: WatchOptions): WatchedRange {
  if ((key === undefined) === ((prefix ?? start ?? end) === undefined)) {
    throw new CliError('usage', 'Specify exactly one of a key, --prefix PREFIX and --start/--end');
  }
  if (key !== undefined) return { key };
  return prefix === undefined ? { start: start ?? '', end: end ?? '' } : { prefix };
}

async function printChanges(kv: Client, run: WatchRun): Promise<void> {
  const { keys, options, terminal, signal } = run;
  const isJson = options.output === 'json';
  await using watch = kv.watch({ ...keys, initial: options.initial, token: options.token, signal });
  /** Covers exactly the events that are written. */
  let written: string | undefined;
  try {
    for await (const { events, token } of watch.batches()) {
      if (written === undefined && !isJson) terminal.note('Watching. Ctrl-C stops');
      const lines = events.map((event, at) =>
        isJson ? jsonLine(event, at === events.length - 1 ? token : undefined) : textLine(event),
      );
      if (lines.length > 0) terminal.out(lines.join(''));
      // It is unknown how much the reader has received, so no token would be right.
      if ((await terminal.flush()) !== undefined) return;
      written = token;
    }
  } catch (error) {
    if (!signal.aborted) {
      if (CliError.from(error).kind !== 'historyGone') noteToken(written, run);
      throw error;
    }
  }
  noteToken(written, run);
}

function noteToken(token: string | undefined, { options, terminal }: WatchRun): void {
  if (token === undefined) return;
  const isJson = options.output === 'json';
  terminal.note(
    isJson ? JSON.stringify({ token }) : `To continue, run the command with --token=${token}`,
  );
}
