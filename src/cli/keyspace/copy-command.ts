// `mkv keyspace copy`: migrates an etcd or its snapshot into a new keyspace, or a keyspace into an
// empty etcd.

import { setFlagsFromString } from 'node:v8';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { checkKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { counted, formatSize } from '../../lib/kernel/quantity.ts';
import { authApiOf } from '../auth/auth-api.ts';
import { type CommandContext, printJson } from '../command-context.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { millisecondsIn } from '../lifetime-options.ts';
import { Progress, type ProgressState } from '../output/progress.ts';
import type { EtcdOptions } from './copy/etcd-target.ts';
import { toKeyPrefix } from './copy/key-prefix.ts';
import { MoveDialog } from './copy/move/move-dialog.ts';
import { warnAfterImport } from './full-warning.ts';
import {
  addSettingsOptions,
  keyspacesOf,
  type SettingsOptions,
  settingsOf,
} from './keyspace-options.ts';

const HELP = `
Stop the writers first: the copy fails if the source changes, except by the end of a lease. It copies
the keys of one revision, the leases with their ids, and the users and roles with their passwords.
After an interruption, run it again. The etcd of --to must be at a higher revision than the keyspace:
if it is not, the command prints how to prepare it.

With --follow, the writers go on until the command is ready. It then ends when the source is a
read-only keyspace, or when you have stopped the writers of an etcd and typed "stopped".

With --prefix, it copies one customer of a shared etcd: those keys, their leases, and no users. Only
the writers of that prefix must stop.

Examples:
  mkv keyspace copy shop --from http://10.0.0.1:2379
  mkv keyspace copy shop --from snapshot.db --prefix /shop/
  mkv keyspace copy shop --from http://10.0.0.1:2379 --follow
  mkv keyspace copy shop --from http://old-cluster:8080 --from-keyspace shop --follow
  mkv keyspace copy shop --to https://10.0.0.1:2379 --etcd-cacert ca.crt`;

interface CopyOptions extends SettingsOptions, EtcdOptions {
  readonly from?: string;
  readonly to?: string;
  readonly follow?: boolean;
  readonly skipUsers?: boolean;
  readonly skipHashCheck?: boolean;
  readonly allowLowerRevision?: boolean;
  readonly quietFor?: number;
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
        'fromKeyspace',
        'prefix',
        'skipHashCheck',
        'quota',
        'retention',
        'maxRequestBytes',
        'maxTxnOps',
      ]),
    )
    .option(
      '--from-keyspace <name>',
      'the keyspace to read, if --from is a node of another cluster',
    )
    .option(
      '--prefix <prefix>',
      'copy only the keys under this prefix, such as /shop/',
      toKeyPrefix,
    )
    .option('--skip-users', 'leave out the users and roles, so that they do not protect the target')
    .option('--skip-hash-check', "accept a member's db file, which may be corrupt or lack writes")
    .addOption(
      new Option(
        '--allow-lower-revision',
        "accept an etcd below the keyspace's revision, in which resumed watches miss changes",
      ).conflicts('from'),
    )
    .option('--follow', 'copy while the source is written, until its writers have stopped')
    .option(
      '--quiet-for <time>',
      'with --follow: take a pause of this length for the end of the writers',
      toQuietTime,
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
  if (location === undefined) throw usageError('Name the etcd with --from or --to');
  if (options.quietFor !== undefined && !options.follow)
    throw usageError('--quiet-for needs --follow');
  checkKeyspaceName(name);
  // Pages survive a few minor GCs, so V8 would keep doubling the young generation, and more dead
  // buffers would pile up between GCs. Other versions of V8 may lack the flag.
  if (process.versions.v8.startsWith('14.')) setFlagsFromString('--semi-space-growth-factor=1');
  // Loaded on demand, so that the other commands start without gRPC.
  const { copyFrom, copyTo } = await import('./copy/run-copy.ts');
  const keyspaces = await keyspacesOf(options, context);
  const { authEnabled: isClusterProtected } = await (await authApiOf(options, context)).whoami();
  const isImport = options.from !== undefined;
  // A shared keyspace must not be made read-only for one of its customers.
  const whole = options.prefix === undefined ? options.fromKeyspace : undefined;
  const source = { keyspace: isImport ? whole : name, quietFor: options.quietFor };
  using move = options.follow ? new MoveDialog(terminal, source) : undefined;
  using progress = move ? undefined : new Progress(terminal, { label: 'Copying', unit: 'keys' });
  let hasBegun = false;
  const onProgress = (state: ProgressState): void => {
    hasBegun = true;
    progress?.update(state);
  };
  const [{ random }, { skipUsers, allowLowerRevision }] = [context, options];
  const warn = (text: string): void => (move ?? progress)?.note(`Warning: ${text}`);
  const copy = { name, keyspaces, clock: new SystemClock(), random, onProgress, warn };
  const safety = { skipUsers, allowLowerRevision, isClusterProtected };
  const request = { ...copy, ...safety, location, options, move, cluster: keyspaces.target };
  const copying = isImport ? copyFrom(request, settingsOf(options)) : copyTo(request);
  const result = await copying.catch((error: unknown) => {
    throw hasBegun ? withAdvice(CliError.from(error)) : error;
  });
  progress?.stop();
  move?.stop();
  if (isImport) await warnAfterImport(keyspaces.service.status(name, keyspaces.limit()), terminal);
  if (options.output === 'json') return printJson(terminal, { name, ...result });
  const content = `${counted(result.keys, 'key')} (${formatSize(result.sizeBytes)}) and ${counted(result.leases, 'lease')}`;
  const direction = isImport
    ? `from ${location} to keyspace ${name}`
    : `from keyspace ${name} to ${location}`;
  terminal.out(`OK, copied ${content} of revision ${result.revision} ${direction}\n`);
  if (result.auth === undefined) return;
  const { users, roles, enabled } = result.auth;
  const state = enabled ? 'enabled, so clients need their passwords' : 'disabled';
  terminal.out(
    `Also copied ${counted(users, 'user')} and ${counted(roles, 'role')}. Authentication is ${state}\n`,
  );
}

function toQuietTime(text: string): number {
  const milliseconds = millisecondsIn(text) ?? 0;
  if (milliseconds >= 1000) return milliseconds;
  throw new InvalidArgumentError('Use at least 1s, and more than any pause of the writers.');
}

/** Reports an outage during a copy as an unknown outcome: exit code 3 means nothing changed. */
function withAdvice(error: CliError): CliError {
  if (error.kind !== 'unavailable' && error.kind !== 'outcomeUnknown') return error;
  const text = `${error.message}. The copy may be incomplete: run the command again`;
  return new CliError('outcomeUnknown', text, error.code);
}
