// Runs `mkv backup prune` and `mkv backup delete`, and prints the result for `create --keep` too.

import { type PruneResult, pruneBackups } from '../../lib/backup/prune-backups.ts';
import type { Retention } from '../../lib/backup/retention/select-backups.ts';
import { counted, formatSize } from '../../lib/kernel/quantity.ts';
import { type CommandContext, printJson } from '../command-context.ts';
import type { Terminal } from '../output/terminal.ts';
import type { StorageOptions } from './storage-options.ts';
import { withStorage } from './storage-session.ts';
import { unreadableToJson, warnOfUnreadable } from './summaries.ts';

interface PruneOptions extends StorageOptions {
  /** Milliseconds. */
  readonly grace?: number;
  readonly dryRun?: boolean;
}

export async function runPrune(
  options: PruneOptions & Retention,
  context: CommandContext,
): Promise<void> {
  const { grace: graceMs, dryRun: isDryRun = false } = options;
  const retention = 'names' in options ? { names: options.names } : { keep: options.keep };
  const result = await withStorage({ options, context, label: 'Pruning' }, (session) =>
    pruneBackups({ ...session, ...retention, graceMs, isDryRun }),
  );
  if (options.output === 'json') printJson(context.terminal, { isDryRun, ...pruneToJson(result) });
  else printPruned(context.terminal, { ...result, isDryRun });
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
