// Defines `mkv backup` and its subcommands. Their code is loaded on demand.

import { type Command, InvalidArgumentError, Option } from 'commander';
import { PAUSE_MS_MAX } from '../../lib/backup/api/snapshot-service.ts';
import { type HostPort, parseDuration, parseHostPort } from '../../lib/kernel/quantity.ts';
import type { CommandContext } from '../command-context.ts';
import {
  addLocation,
  keepOption,
  keyFileOption,
  optionsOf,
  parseInterval,
  parseRate,
  resultFileOption,
  scheduleOption,
} from './storage-options.ts';

const OWNER = 'name the schedule, which prunes only its own backups (env: MKV_SCHEDULE)';
const FIRST_OWNER = 'save the keyspace only if its first owner had this uid';

export function addBackupCommands(program: Command, context: CommandContext): void {
  const backup = program
    .command('backup')
    .description('create, list, verify, prune and delete backups, and follow changes')
    .addHelpText('after', HELP);
  addLocation(backup.command('create'))
    .description('back up a running cluster at one consistent moment, or some of its keyspaces')
    .addOption(keyspacesOption('back up only this keyspace').conflicts(['perShard', 'pauseMax']))
    .option('--first-owner <uid>', FIRST_OWNER)
    .addOption(
      keyFileOption('encrypt with the key in this file; without it, nothing can be restored'),
    )
    .addOption(rateOption('bytes read from the cluster per second, or unlimited'))
    .addOption(
      new Option('--pause-max <time>', 'longest time for which writes may wait')
        .argParser(parsePause)
        .default(5_000, '5s'),
    )
    .option('--per-shard', 'pause no writes; each shard is then from its own moment')
    .option('--full', 'read every shard, and check and repair the stored chunks that are reused')
    .addOption(keepOption('after a success, prune all but this many backups of this schedule'))
    .addOption(scheduleOption(OWNER))
    .addOption(resultFileOption())
    .addHelpText('after', CREATE_HELP)
    .action(async (_location: string, _options: unknown, command: Command) => {
      const { runCreate } = await import('./run-create.ts');
      await runCreate(optionsOf(command), context);
    });
  addLocation(backup.command('follow'), '[location]')
    .description('save the changes of keyspaces continuously, for a restore to any moment')
    .addOption(keyspacesOption('follow only this keyspace'))
    .option('--first-owner <uid>', FIRST_OWNER)
    .addOption(
      new Option(
        '--targets <file>',
        'follow into the several locations of this JSON file',
      ).conflicts(['keyspace', 'firstOwner', 'keyFile', 's3Endpoint']),
    )
    .addOption(
      keyFileOption('encrypt with the key in this file; without it, nothing can be restored'),
    )
    .addOption(
      new Option('--full-every <time>', 'take a full backup of each keyspace this often')
        .argParser(parseInterval)
        .default(24 * 3_600_000, '24h'),
    )
    .addOption(keepOption('prune what is older than this many times --full-every'))
    .addOption(scheduleOption(OWNER))
    .addOption(rateOption('bytes that each full backup reads per second, or unlimited'))
    .addOption(
      new Option(
        '--metrics-listen <host:port>',
        'serve Prometheus metrics at /metrics, and what is saved at /coverage',
      ).argParser(parseAddress),
    )
    .addHelpText('after', FOLLOW_HELP)
    .action(async (_location: string, _options: unknown, command: Command) => {
      const { runFollow } = await import('./run-follow.ts');
      await runFollow(optionsOf(command), context);
    });
  addLocation(backup.command('list'))
    .description('list the backups in a location, oldest first, and the periods that changes cover')
    .addHelpText('after', LIST_HELP)
    .action(async (_location: string, _options: unknown, command: Command) => {
      const { runList } = await import('./run-list.ts');
      await runList(optionsOf(command), context);
    });
  addLocation(backup.command('verify'))
    .description('download and check what restores need, for the cluster and every keyspace')
    .addOption(new Option('--backup <name>', 'verify only this backup from `mkv backup list`'))
    .addOption(new Option('--all', 'also verify the superseded backups').conflicts('backup'))
    .addOption(scheduleOption('verify only this schedule (env: MKV_SCHEDULE)').conflicts('backup'))
    .addOption(keyFileOption())
    .addOption(resultFileOption())
    .addHelpText('after', VERIFY_HELP)
    .action(async (_location: string, _options: unknown, command: Command) => {
      const { runVerify } = await import('./run-verify.ts');
      await runVerify(optionsOf(command), context);
    });
  addLocation(backup.command('prune'))
    .description('delete old backups, and the data that only they use')
    .addOption(keepOption('number of backups to keep for each schedule').makeOptionMandatory())
    .addOption(
      scheduleOption('prune this schedule instead of the unnamed ones (env: MKV_SCHEDULE)'),
    )
    .addOption(
      new Option(
        '--grace <time>',
        'keep the chunks of interrupted backups for this long (default: 24h)',
      ).argParser(parseGrace),
    )
    .option('--dry-run', 'show what would be deleted')
    .addOption(keyFileOption())
    .addHelpText('after', PRUNE_HELP)
    .action(async (_location: string, _options: unknown, command: Command) => {
      const { runPrune } = await import('./run-prune.ts');
      await runPrune(optionsOf(command), context);
    });
  addLocation(backup.command('delete'))
    .argument('[names...]', 'names from `mkv backup list`')
    .description('delete the named backups or those of a keyspace, and the data that only they use')
    .option('--keyspace <name>', 'delete all backups and changes of this keyspace')
    .option('--dry-run', 'show what would be deleted')
    .addOption(keyFileOption())
    .addHelpText('after', DELETE_HELP)
    .action(async (_location: string, names: string[], _options: unknown, command: Command) => {
      const { runDelete } = await import('./run-prune.ts');
      await runDelete({ ...optionsOf(command), names }, context);
    });
}

const HELP = `
A location is a directory or s3://BUCKET[/PREFIX]. S3 uses AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY,
AWS_REGION, AWS_ENDPOINT_URL_S3 and AWS_CA_BUNDLE, or an AWS profile or role. Only \`create\` and
\`follow\` need a cluster. \`mkv restore\` brings the data back.

Examples:
  mkv backup create /var/backups/matrixkv
  mkv backup list /var/backups/matrixkv
  mkv backup verify /var/backups/matrixkv
  mkv backup prune /var/backups/matrixkv --keep 14`;

const CREATE_HELP = `
Writes wait briefly while all shards take a snapshot; reads continue. Every backup is complete, but
uploads only the chunks that the location lacks. An interrupted run leaves no backup, and the next
run reuses its chunks. With authentication, it needs the permission admin.

With --keyspace, the backup holds nothing else, no write waits, and the permission for that keyspace
is enough.

Without --schedule, runs with the same --keep count as one schedule. A backup with neither option
stays until \`mkv backup prune\` or \`mkv backup delete\` removes it.

If a keyspace cannot be read, the backup holds everything else, and the exit code is 11.

Examples:
  mkv backup create /var/backups/matrixkv
  mkv backup create /var/backups/tenant-a --keyspace tenant-a
  openssl rand -base64 32 > backup.key                 keep a copy: a lost key loses the backups
  mkv backup create s3://backups/prod --key-file backup.key --keep 14
  mkv backup create s3://backups/prod --s3-endpoint https://s3.example.com --rate unlimited`;

const FOLLOW_HELP = `
It takes a full backup of each keyspace, and then adds the changes every few seconds, until SIGTERM
or Ctrl-C. After a restart it continues where the location ends. \`mkv restore --keyspace NAME --at\`
returns a keyspace to any covered moment. With authentication, it needs the permission for each
keyspace, and without --keyspace also monitor.

With --targets, one process gives keyspaces their own locations, keys and retention. A target that
fails is retried and stops no other, and a changed key or credentials file applies by itself:
  {"targets": [{"name": "a", "location": "s3://bucket-a", "keyspaces": ["tenant-a"]}]}
A target may have keyFile, keep, fullEvery, rate, schedule and firstOwner, and s3 with endpoint,
region, caBundle and credentialsDirectory, with the files AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
With allowMissing, a keyspace that does not exist has no lag, and only /coverage reports it.

Examples:
  mkv backup follow /var/backups/matrixkv --keep 7 --metrics-listen 127.0.0.1:9090
  mkv backup follow s3://backups/tenant-a --keyspace tenant-a --key-file backup.key`;

const LIST_HELP = `
It needs no cluster and no key, and does not check the data: \`mkv backup verify\` does.

Examples:
  mkv backup list /var/backups/matrixkv
  mkv backup list s3://backups/prod -o json`;

const VERIFY_HELP = `
It checks the hash of every chunk, the order of the keys and their number, without a cluster. It
covers each schedule's newest backup of the cluster and of every keyspace, and all full backups and
changes of a continuous backup.

Exit codes: 0 intact, 1 no such backup, 5 corrupt or incomplete.

Examples:
  mkv backup verify /var/backups/matrixkv
  mkv backup verify s3://backups/prod --all --key-file backup.key`;

const PRUNE_HELP = `
Backups share chunks, so never delete files or objects yourself. A chunk is deleted when no backup
uses it. Nothing is deleted while a backup runs, and a backup stays while it is verified or restored.
Each schedule, cluster and keyspace counts separately, and a continuous backup keeps --keep times its
--full-every. It also works on a full disk. An encrypted location needs its key.

Examples:
  mkv backup prune /var/backups/matrixkv --keep 14 --dry-run
  mkv backup prune s3://backups/prod --keep 14 --key-file backup.key`;

const DELETE_HELP = `
Use it for backups that a prune keeps, such as the last ones of a cluster that no longer exists, or
one that is corrupt. It fails while a backup runs, or while a named one is verified or restored.

--keyspace erases a tenant that has left. It names the backups that stay because they hold other
data too, and then exits with 11.

Examples:
  mkv backup delete /var/backups/matrixkv 20261226T225828.445Z-e4f08dfa
  mkv backup delete s3://backups/prod --keyspace tenant-a --key-file backup.key`;

function keyspacesOption(description: string): Option {
  return new Option('--keyspace <name>', `${description} (repeatable)`).argParser(
    (name: string, earlier: readonly string[] = []) => [...earlier, name],
  );
}

function rateOption(description: string): Option {
  return new Option('--rate <size>', description).argParser(parseRate).default(50_000_000, '50MB');
}

function parseAddress(text: string): HostPort {
  const address = parseHostPort(text);
  if (address !== undefined) return address;
  throw new InvalidArgumentError('Use a host and a port, such as 0.0.0.0:9090.');
}

function parseGrace(text: string): number {
  const milliseconds = parseDuration(text);
  if (milliseconds !== undefined) return milliseconds;
  throw new InvalidArgumentError('Use a duration such as 0s or 12h.');
}

function parsePause(text: string): number {
  const milliseconds = parseDuration(text);
  if (milliseconds !== undefined && milliseconds >= 100 && milliseconds <= PAUSE_MS_MAX) {
    return milliseconds;
  }
  throw new InvalidArgumentError('Use a duration from 100ms to 30s, such as 2s.');
}
