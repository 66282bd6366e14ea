// Defines `mkv restore`. Its code is loaded on demand.

import { type Command, InvalidArgumentError, Option } from 'commander';
import { formatTime, parseTime } from '../../lib/kernel/clock.ts';
import { type CommandContext, parseInteger } from '../command-context.ts';
import {
  addLocation,
  backupOption,
  keyFileOption,
  optionsOf,
  resultFileOption,
} from './storage-options.ts';

export function addRestoreCommand(program: Command, context: CommandContext): void {
  addLocation(program.command('restore'))
    .description('restore a backup into a new cluster, or a part of it into a live one')
    .addOption(backupOption())
    .addOption(keyFileOption())
    .addOption(
      new Option('--versions-above <n>', 'give all keys a version above this one').argParser(
        parseInteger({ min: 0, max: Number.MAX_SAFE_INTEGER }),
      ),
    )
    .option('--skip-users', 'do not restore users, roles and tokens')
    .option('--skip-if-restored', 'succeed if the cluster is already restored from this backup')
    .addOption(
      new Option(
        '--prefix <prefix>',
        'write the keys with this prefix into a live cluster',
      ).conflicts(['versionsAbove', 'skipUsers', 'skipIfRestored']),
    )
    .option('--overwrite', 'with --prefix, also replace the keys that exist')
    .addOption(
      new Option('--keyspace <name>', 'load only this keyspace into a live cluster').conflicts([
        'prefix',
        'overwrite',
        'versionsAbove',
        'skipUsers',
      ]),
    )
    .option('--as <name>', 'with --keyspace, give it another name')
    .option('--with-users', "with --as, give the copy the backup's etcd users and their passwords")
    .option('--replace', 'with --keyspace, replace the content of the keyspace if it exists')
    .addOption(
      new Option(
        '--at <time>',
        'with --keyspace, return to this RFC 3339 time; `latest` adds all saved changes to --backup',
      ).argParser(parseAt),
    )
    .addOption(
      new Option('--at-revision <n>', 'with --keyspace, return to this revision')
        .argParser(parseInteger({ min: 1, max: Number.MAX_SAFE_INTEGER }))
        .conflicts('at'),
    )
    .option('--restore-id <id>', 'with --keyspace, treat all runs with this id as one restore')
    .addOption(
      new Option('--dry-run', 'show what would be restored, and change nothing').conflicts(
        'resultFile',
      ),
    )
    .addOption(resultFileOption())
    .addHelpText('after', HELP)
    .action(async (_location: string, _options: unknown, command: Command) => {
      const { runRestore } = await import('./run-restore.ts');
      await runRestore(optionsOf(command), context);
    });
}

const HELP = `
For a complete restore, the cluster must never have been written to, and needs a new cluster id. Start
its nodes with --await-restore, so that no client writes first. It serves no keys until the restore is
complete. After an interruption, the same command resumes. It needs the permission admin.

With --prefix, the cluster keeps serving. The needed data is verified first. Keys that exist are kept
unless you pass --overwrite, and no key is deleted. It needs write on the prefix.

With --keyspace, the cluster keeps serving, and must have no keyspace of that name unless you pass
--replace. The old content then serves until the restore is complete. It needs admin.

Without --backup, --at or --at-revision, keyspaces get all changes that the location has saved.

--at and --at-revision need the changes that \`mkv backup follow\` saves. --at includes no change after
the time, and may lack the last ones before it. \`mkv backup list\` shows the covered periods.

--dry-run lists the keys that --prefix would create, and those with another value that it would keep
or overwrite. Without --prefix, it checks that the cluster can take the backup.

If the location holds backups of several clusters, name one with --backup. With --prefix or
--keyspace, the default is then the newest backup of the live cluster.

Examples:
  mkv restore /var/backups/matrixkv -e new-node0:8080
  mkv restore s3://backups/prod --key-file backup.key -e new-node0:8080
  mkv restore /var/backups/matrixkv --prefix user: --backup NAME        undo a wrong delete
  mkv restore /var/backups/matrixkv --prefix user: --overwrite --dry-run
  mkv restore /var/backups/matrixkv --keyspace default --as yesterday
  mkv restore /var/backups/matrixkv --keyspace default --replace --at 2027-01-03T12:30:00Z`;

/** A time without a zone would depend on the machine. */
function parseAt(text: string): number | 'latest' {
  if (text === 'latest') return text;
  // `date` can print a comma before the fraction, and a zone without a colon.
  const iso = text.replace(',', '.').replace(/([+-]\d\d)(\d\d)$/, '$1:$2');
  const day = /^(\d{4}-\d\d-\d\d)[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/i.exec(iso)?.[1];
  const [time, midnight] = [parseTime(iso), parseTime(day ?? '')];
  // The parser moves February 30 to March.
  if (time !== undefined && midnight !== undefined && formatTime(midnight).slice(0, 10) === day)
    return time;
  throw new InvalidArgumentError(
    'Use a valid time with seconds and a zone, such as 2027-01-03T12:30:00Z, or latest.',
  );
}
