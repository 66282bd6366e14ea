// The options of `mkv export` and `mkv import`. Their code is loaded on demand, so that other
// commands start faster.

import { type Command, Option } from 'commander';
import { type CommandContext, parseInteger } from '../command-context.ts';
import { interruptibly } from '../interrupts.ts';
import { keyspaceOption } from '../key-client.ts';
import type { ImportFormat } from './import-input.ts';
import type { ExportOptions } from './run-export.ts';
import type { ImportOptions } from './run-import.ts';

const FORMATS: readonly ImportFormat[] = ['jsonl', 'scan', 'etcd', 'consul'];

export function addImportExportCommands(program: Command, context: CommandContext): void {
  program
    .command('export')
    .description('write keys and values as JSON Lines')
    .argument('[file]', 'the file to create, or - for standard output', '-')
    .addOption(prefixOption('export'))
    .addOption(keyspaceOption().conflicts('resume'))
    .addOption(new Option('--snapshot', 'the default').default(true).hideHelp())
    .option('--no-snapshot', 'read each page of native keys at its own point in time')
    .option('--resume', 'finish an incomplete export of the same cluster to this file')
    .option('--force', 'replace the file if it exists')
    .addHelpText('after', EXPORT_EXAMPLES)
    .action(async (file: string, options: Omit<ExportOptions, 'file' | 'signal'>) => {
      const { runExport } = await import('./run-export.ts');
      await interruptibly((signal) => runExport({ ...options, file, signal }, context));
    });

  program
    .command('import')
    .description('write the keys of an export from MatrixKV, etcd or Consul')
    .argument('[file]', 'the file to read, or - for standard input', '-')
    .addOption(prefixOption('import'))
    .addOption(keyspaceOption())
    .addOption(new Option('--format <format>', 'detected if omitted').choices(FORMATS))
    .option('--keep-existing', 'write only keys that do not exist')
    .option('--dry-run', 'only validate the input; needs no cluster')
    .addOption(
      new Option('--resume-after <n>', 'continue after the position that an earlier run printed')
        .argParser(parseInteger({ min: 0, max: Number.MAX_SAFE_INTEGER }))
        .default(0),
    )
    .addOption(new Option('--skip-leased', 'the default').hideHelp())
    .option('--allow-empty-values', 'etcd: accept input that looks like that of --keys-only')
    .addHelpText('after', IMPORT_EXAMPLES)
    .action(async (file: string, options: Omit<ImportOptions, 'file' | 'signal'>) => {
      const { runImport } = await import('./run-import.ts');
      await interruptibly((signal) => runImport({ ...options, file, signal }, context));
    });
}

function prefixOption(verb: string): Option {
  return new Option('--prefix <prefix>', `${verb} only keys with this prefix`).default('', 'all');
}

const EXPORT_EXAMPLES = `
An export shows one point in time while writes continue. --resume therefore reads all keys again,
unless you pass --no-snapshot. Keys keep their remaining TTL, and leased keys are skipped.

Examples:
  mkv export all.jsonl
  mkv export orders.jsonl --prefix order/
  mkv export all.jsonl --resume --no-snapshot    continue after a failure or Ctrl-C
  mkv export shop.jsonl --keyspace shop
  mkv export --prefix user: | gzip > users.jsonl.gz`;

const IMPORT_EXAMPLES = `
An import is not atomic. It overwrites existing keys, and the last line of a repeated key wins.
With --keep-existing, the first one wins. Leased keys are skipped.

Examples:
  mkv import all.jsonl --dry-run
  mkv import all.jsonl
  mkv import shop.jsonl --keyspace shop
  etcdctl get --prefix "" -w json | mkv import
  consul kv export | mkv import --prefix app/`;
