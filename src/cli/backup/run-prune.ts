// Runs `mkv backup prune` and `mkv backup delete`, and prints the result for `create --keep` too.

import { checkKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import { eraseKeyspace } from '../../lib/backup/erase-keyspace.ts';
import { type PruneResult, pruneBackups } from '../../lib/backup/prune-backups.ts';
import type { Pruner } from '../../lib/backup/retention/ownership.ts';
import type { DeleteNamed } from '../../lib/backup/retention/select-backups.ts';
import { counted, formatSize } from '../../lib/kernel/quantity.ts';
import { type CommandContext, printJson } from '../command-context.ts';
import { CliError, usageError } from '../exit-codes.ts';
import type { Terminal } from '../output/terminal.ts';
import { type StorageOptions, scheduleOf } from './storage-options.ts';
import { withStorage } from './storage-session.ts';
import { unreadableToJson, warnOfUnreadable } from './summaries.ts';

interface PruneOptions extends StorageOptions {
  /** Milliseconds. */
  readonly grace?: number;
  readonly dryRun?: boolean;
}

export async function runPrune(
  options: PruneOptions & (Pruner | DeleteNamed),
  context: CommandContext,
): Promise<void> {
  const { grace: graceMs, dryRun: isDryRun = false } = options;
  const retention =
    'names' in options
      ? { names: options.names }
      : { keep: options.keep, schedule: scheduleOf(options, context) };
  const result = await withStorage({ options, context, label: 'Pruning' }, (session) =>
    pruneBackups({ ...session, ...retention, graceMs, isDryRun }),
  );
  print(result, options, context);
}

export async function runDelete(
  options: PruneOptions & DeleteNamed & { readonly keyspace?: string },
  context: CommandContext,
): Promise<void> {
  const { names, dryRun: isDryRun = false } = options;
  if (names.length > 0 === (options.keyspace !== undefined)) {
    throw usageError('Pass either the names of backups, or --keyspace');
  }
  if (options.keyspace === undefined) return await runPrune(options, context);
  const keyspace = checkKeyspaceName(options.keyspace);
  const result = await withStorage({ options, context, label: 'Deleting' }, (session) =>
    eraseKeyspace({ ...session, keyspace, isDryRun }),
  );
  print(result, options, context);
  if (result.chunksKeptBecause !== undefined) {
    throw new CliError('failed', `Keyspace ${keyspace} is not erased yet: run the command again`);
  }
  if (result.shared.length === 0) return;
  const text = `These backups still hold keyspace ${keyspace}, together with other data: ${result.shared.join(', ')}. Their schedules prune them, or you can delete them by name`;
  throw new CliError('incomplete', text);
}

function print(result: PruneResult, options: PruneOptions, { terminal }: CommandContext): void {
  const { dryRun: isDryRun = false } = options;
  if (options.output === 'json') printJson(terminal, { isDryRun, ...pruneToJson(result) });
  else printPruned(terminal, { ...result, isDryRun });
}

export function pruneToJson(result: PruneResult): object {
  return {
    ...result,
    kept: result.kept.map(({ name }) => name),
    deleted: result.deleted.map(({ name }) => name),
    unreadable: result.unreadable.map(unreadableToJson),
  };
}

export function printPruned(
  terminal: Terminal,
  result: PruneResult & { readonly isDryRun?: boolean },
): void {
  const [deleted, kept] = result.isDryRun === true ? ['Would delete', 'keep'] : ['Deleted', 'kept'];
  for (const { name } of result.deleted) terminal.out(`${deleted} backup ${name}\n`);
  const segments = result.deletedSegments
    ? `, with ${counted(result.deletedSegments, 'segment')} of changes`
    : '';
  const chunks = `${counted(result.deletedChunks, 'chunk')}${segments} (${formatSize(result.freedBytes)})`;
  const backups = counted(result.deleted.length, 'backup');
  terminal.out(
    `${deleted} ${backups} and ${chunks}, and ${kept} ${counted(result.kept.length, 'backup')}\n`,
  );
  warnOfUnreadable(terminal, result.unreadable);
  if (result.chunksKeptBecause !== undefined) terminal.note(result.chunksKeptBecause);
}
