// `mkv keyspace copy`: migrates an etcd or its snapshot into a new keyspace, or a keyspace into an
// empty etcd.

import { type Command, Option } from 'commander';
import { checkKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { counted, formatSize } from '../../lib/kernel/quantity.ts';
import { type CommandContext, printJson } from '../command-context.ts';
import { CliError } from '../exit-codes.ts';
import { Progress, type ProgressState } from '../output/progress.ts';
import type { EtcdOptions } from './copy/etcd-target.ts';
import { warnAfterImport } from './full-warning.ts';
import {
  addSettingsOptions,
  keyspacesOf,
  type SettingsOptions,
  settingsOf,
} from './keyspace-options.ts';

const HELP = `
Stop the writers first: the copy fails if the source changes, except by the end of a lease. It copies
the keys of one revision, and the leases with their ids. After an interruption, run it again.

Examples:
  mkv keyspace copy shop --from http://10.0.0.1:2379
  mkv keyspace copy shop --from snapshot.db
  mkv keyspace copy shop --to https://10.0.0.1:2379 --etcd-cacert ca.crt`;

interface CopyOptions extends SettingsOptions, EtcdOptions {
  readonly from?: string;
  readonly to?: string;
}

export function addCopyCommand(keyspace: Command, context: CommandContext): void {
  const command = keyspace
    .command('copy')
    .description(
      'copy an etcd or its snapshot into a new keyspace, or a keyspace into an empty etcd',
    )
    .argument('<name>', 'the keyspace')
    .option(
      '--from <source>',
      "create the keyspace from the etcd at this client address, or from this snapshot or member's db file",
    )
    .addOption(
      new Option('--to <url>', 'fill the empty etcd at this client address').conflicts([
        'from',
        'quota',
        'retention',
        'maxRequestBytes',
        'maxTxnOps',
      ]),
    );
  addSettingsOptions(command)
    .option('--etcd-cacert <file>', 'trust these authorities for the etcd')
    .option('--etcd-cert <file>', 'present this client certificate to the etcd')
    .option('--etcd-key <file>', 'the key of --etcd-cert')
    .option('--etcd-user <name>', 'authenticate to the etcd as this user')
    .option('--etcd-password-file <file>', 'the password of --etcd-user')
    .addHelpText('after', HELP)
    .action((name: string, options: CopyOptions) => runCopy(name, options, context));
}

async function runCopy(name: string, options: CopyOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const location = options.from ?? options.to;
  if (location === undefined) throw new CliError('usage', 'Name the etcd with --from or --to');
  checkKeyspaceName(name);
  // Loaded on demand, so that the other commands start without gRPC.
  const { copyFrom, copyTo } = await import('./copy/run-copy.ts');
  const keyspaces = await keyspacesOf(options, context);
  using progress = new Progress(terminal, { label: 'Copying', unit: 'keys' });
  let hasBegun = false;
  const onProgress = (state: ProgressState): void => {
    hasBegun = true;
    progress.update(state);
  };
  const { random } = context;
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const copy = { name, keyspaces, clock: new SystemClock(), random, onProgress, warn };
  const request = { ...copy, location, options };
  const isImport = options.from !== undefined;
  const copying = isImport ? copyFrom(request, settingsOf(options)) : copyTo(request);
  const result = await copying.catch((error: unknown) => {
    throw hasBegun ? withAdvice(CliError.from(error)) : error;
  });
  progress.stop();
  if (isImport) await warnAfterImport(keyspaces.service.status(name, keyspaces.limit()), terminal);
  for (const text of warnings) terminal.note(`Warning: ${text}`);
  if (options.output === 'json') return printJson(terminal, { name, ...result });
  const content = `${counted(result.keys, 'key')} (${formatSize(result.sizeBytes)}) and ${counted(result.leases, 'lease')}`;
  const direction = isImport
    ? `from ${location} to keyspace ${name}`
    : `from keyspace ${name} to ${location}`;
  terminal.out(`OK, copied ${content} of revision ${result.revision} ${direction}\n`);
}

/** The exit code of an outage would otherwise claim that nothing was changed. */
function withAdvice(error: CliError): CliError {
  if (error.kind !== 'unavailable' && error.kind !== 'outcomeUnknown') return error;
  const text = `${error.message}. The copy may be incomplete: run the command again`;
  return new CliError('outcomeUnknown', text, error.code);
}
