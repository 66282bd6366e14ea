// The argument and the options that the backup commands and `mkv restore` share.

import { type Command, InvalidArgumentError, Option } from 'commander';
import { isScheduleName } from '../../lib/backup/format/manifest-owner.ts';
import { parseDuration, parseSize } from '../../lib/kernel/quantity.ts';
import { type CommandContext, type GlobalOptions, parseInteger } from '../command-context.ts';
import { usageError } from '../exit-codes.ts';

/** The lowest `--rate`, which also rejects a number whose unit was forgotten. */
const RATE_BYTES_MIN = 10_000;
const SCHEDULE_RULE = 'Use 1 to 253 printable ASCII characters, such as nightly';

export interface StorageOptions extends GlobalOptions {
  readonly location: string;
  readonly s3Endpoint?: string;
  readonly keyFile?: string;
}

export function addLocation(command: Command, argument = '<location>'): Command {
  return command
    .argument(argument, 'a directory, or s3://BUCKET[/PREFIX]')
    .option('--s3-endpoint <url>', 'URL of S3-compatible storage (env: AWS_ENDPOINT_URL_S3)');
}

/** Returns the options of a command that `addLocation` has prepared, with its argument. */
export function optionsOf<
  Options extends GlobalOptions & { readonly location: string | undefined },
>(command: Command): Options {
  return { ...command.optsWithGlobals<Options>(), location: command.processedArgs[0] };
}

export function keyFileOption(description = 'the key of an encrypted location'): Option {
  return new Option('--key-file <file>', description);
}

export function backupOption(): Option {
  return new Option('--backup <name>', 'a name from `mkv backup list` (default: the newest)');
}

export function keepOption(description: string): Option {
  return new Option('--keep <n>', description).argParser(parseInteger({ min: 1, max: 100_000 }));
}

export function scheduleOption(description: string): Option {
  return new Option('--schedule <name>', description).argParser(parseSchedule);
}

/** The operator sets the variable, because the `mkv` of 0.2.0 would reject the option. */
export function scheduleOf(
  { schedule }: { readonly schedule?: string | undefined },
  { environment }: CommandContext,
): string | undefined {
  const variable = environment['MKV_SCHEDULE'] || undefined;
  if (variable === undefined || isScheduleName(variable)) return schedule ?? variable;
  throw usageError(`MKV_SCHEDULE is invalid. ${SCHEDULE_RULE}`);
}

export function resultFileOption(): Option {
  return new Option('--result-file <file>', 'write a JSON summary or the error to this file');
}

export function parseInterval(text: string): number {
  const milliseconds = parseDuration(text);
  if (milliseconds !== undefined && milliseconds >= 10_000) return milliseconds;
  throw new InvalidArgumentError('Use a duration of at least 10s, such as 6h.');
}

export function parseRate(text: string): number {
  if (text.toLowerCase() === 'unlimited') return Number.POSITIVE_INFINITY;
  const bytes = parseSize(text.replace(/\/s$/, ''));
  if (bytes !== undefined && bytes >= RATE_BYTES_MIN) return bytes;
  throw new InvalidArgumentError('Use a size of at least 10kB, such as 50MB, or unlimited.');
}

function parseSchedule(text: string): string {
  if (isScheduleName(text)) return text;
  throw new InvalidArgumentError(`${SCHEDULE_RULE}.`);
}
