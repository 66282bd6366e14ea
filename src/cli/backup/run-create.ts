// Runs `mkv backup create`.

import { type CreateResult, createBackup } from '../../lib/backup/create/create-backup.ts';
import { type PruneResult, pruneBackups } from '../../lib/backup/prune-backups.ts';
import { counted, formatDuration, formatSize } from '../../lib/kernel/quantity.ts';
import { type CommandContext, endpointsOf, printJson } from '../command-context.ts';
import { CliError } from '../exit-codes.ts';
import { httpKeyspaceService } from '../keyspace/http-keyspaces.ts';
import { httpSnapshotService } from './http-snapshots.ts';
import { withResultFile } from './result-file.ts';
import { printPruned, pruneToJson } from './run-prune.ts';
import type { StorageOptions } from './storage-options.ts';
import { type StorageSession, toCliError, withStorage } from './storage-session.ts';
import { backupToJson, describeContent } from './summaries.ts';

interface CreateOptions extends StorageOptions {
  /** Bytes per second. */
  readonly rate: number;
  /** Milliseconds. */
  readonly pauseMax: number;
  readonly perShard?: boolean;
  readonly full?: boolean;
  readonly keep?: number;
  readonly resultFile?: string;
}

export async function runCreate(options: CreateOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  await withResultFile(options.resultFile, async () => {
    const target = await endpointsOf(options, context);
    const invocation = { options, context, label: 'Backing up', creates: true };
    return await withStorage(invocation, async (session) => {
      const created = await createBackup({
        ...session,
        snapshots: httpSnapshotService(target, session.clock),
        keyspaces: httpKeyspaceService(target, session.clock),
        isPerShard: options.perShard === true,
        isFull: options.full === true,
        pauseMaxMs: options.pauseMax,
        bytesPerSecondMax: options.rate,
      }).catch((error: unknown) => {
        if (session.signal.aborted) throw new CliError('failed', INTERRUPTED, 'CANCELLED');
        const { code, message } = CliError.from(error);
        throw code === 'DISK_FULL' ? new CliError('failed', `${message}. ${FULL}`, code) : error;
      });
      session.progress.stop();
      const { backup, ...figures } = created;
      const pruned = await prune(session, { keep: options.keep, name: backup.name });
      if (options.output === 'json') {
        const json = { ...backupToJson(backup), ...figures, pruned: pruned && pruneToJson(pruned) };
        printJson(terminal, json);
      } else {
        terminal.out(describeCreated(created, session.store.location));
        if (pruned !== undefined) printPruned(terminal, pruned);
      }
      return created;
    });
  });
}

const INTERRUPTED =
  'Interrupted before the backup was complete. Run the same command again: it reuses the chunks that are already stored';

const FULL =
  'The earlier backups are intact. Free space with `mkv backup prune` or `mkv backup delete`, and run the same command again';

async function prune(
  session: StorageSession,
  { keep, name }: { readonly keep: number | undefined; readonly name: string },
): Promise<PruneResult | undefined> {
  if (keep === undefined) return undefined;
  try {
    return await pruneBackups({ ...session, keep, created: name });
  } catch (error) {
    const reason = toCliError(error, session.signal).message;
    const text = `Backup ${name} is complete, but pruning failed: ${reason}`;
    throw new CliError('failed', text, 'PRUNE_FAILED');
  }
}

function describeCreated(created: CreateResult, location: string): string {
  const { backup, uploadedBytes, uploadedChunks, repairedChunks, pauseMs } = created;
  const uploaded = `Uploaded ${uploadedChunks} of ${counted(backup.chunks, 'chunk')} (${formatSize(uploadedBytes)})`;
  const repaired = repairedChunks > 0 ? `, and repaired ${repairedChunks}` : '';
  const pause = backup.isPerShard
    ? 'Writes did not pause, so each shard is from its own moment'
    : `Writes paused for at most ${formatDuration(Math.ceil(pauseMs))}`;
  return `Created backup ${backup.name} in ${location}: ${describeContent(backup)}\n${uploaded}${repaired}. ${pause}\n`;
}
