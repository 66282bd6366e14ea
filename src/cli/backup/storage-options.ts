// The argument and the options that the backup commands and `mkv restore` share.

import { type Command, InvalidArgumentError, Option } from 'commander';
import { isScheduleName } from '../../lib/backup/format/manifest-owner.ts';
import { type CommandContext, type GlobalOptions, parseInteger } from '../command-context.ts';
import { usageError } from '../exit-codes.ts';

const SCHEDULE_RULE = 'Use 1 to 253 printable ASCII characters, such as nightly';

export interface StorageOptions extends GlobalOptions {
  readonly location: string;
  readonly s3Endpoint?: string;
  readonly keyFile?: string;
}

export function addLocation(command: Command): Command {
  return command
    .argument('<location>', 'a directory, or s3://BUCKET[/PREFIX]')
    .option('--s3-endpoint <url>', 'URL of S3-compatible storage (env: AWS_ENDPOINT_URL_S3)');
}

/** Returns the options of a command that `addLocation` has prepared, with its argument. */
export function optionsOf<Options extends StorageOptions>(command: Command): Options {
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

/** The operator sets the variable, which the `mkv` of an older image ignores. */
export function scheduleOf(
  { schedule }: { readonly schedule?: string },
  { environment }: CommandContext,
): string | undefined {
  const variable = environment['MKV_SCHEDULE'] || undefined;
  if (variable === undefined || isScheduleName(variable)) return schedule ?? variable;
  throw usageError(`MKV_SCHEDULE is invalid. ${SCHEDULE_RULE}`);
}

export function resultFileOption(): Option {
  return new Option('--result-file <file>', 'write a JSON summary or the error to this file');
}

function parseSchedule(text: string): string {
  if (isScheduleName(text)) return text;
  throw new InvalidArgumentError(`${SCHEDULE_RULE}.`);
}
