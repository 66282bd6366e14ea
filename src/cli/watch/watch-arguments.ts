// Splits the operands of `mkv watch` into the watched keys and the command.

import type { WatchedRange } from '../../client/connect.ts';
import { usageError } from '../exit-codes.ts';
import type { CommandLine } from '../user-command.ts';

export function parseOperands(
  operands: readonly string[],
  { argv, prefix, start, end }: RangeOptions & { readonly argv: readonly string[] },
): WatchArguments {
  // Commander drops the first `--`, and takes everything after it as operands.
  const separator = argv.indexOf('--', argv.length - operands.length - 1);
  const escaped = separator < 0 ? [] : argv.slice(separator + 1);
  const plain = operands.slice(0, operands.length - escaped.length);
  if ((prefix ?? start ?? end) !== undefined) {
    if (plain.length > 0) throw usageError(`${ONE_RANGE}. ${SEPARATOR}`);
    const keys = prefix === undefined ? { start: start ?? '', end: end ?? '' } : { prefix };
    return { keys, commandLine: toCommandLine(escaped) };
  }
  // A key that starts with a dash follows a `--` of its own.
  const words = plain.length > 0 && separator >= 0 ? [...plain, '--', ...escaped] : operands;
  const [key, next = '--', ...command] = words;
  if (key === undefined) throw usageError(ONE_RANGE);
  if (next !== '--') throw usageError(SEPARATOR);
  return { keys: { key }, commandLine: toCommandLine(command) };
}

export interface RangeOptions {
  readonly prefix?: string;
  readonly start?: string;
  readonly end?: string;
}

export interface WatchArguments {
  readonly keys: WatchedRange;
  readonly commandLine: CommandLine | undefined;
}

const ONE_RANGE = 'Specify exactly one of a key, --prefix PREFIX and --start/--end';
const SEPARATOR = 'Put -- before a command: mkv watch KEY -- COMMAND';

function toCommandLine([program, ...args]: readonly string[]): CommandLine | undefined {
  return program === undefined ? undefined : [program, ...args];
}
