// Runs `mkv backup create`.

import { checkKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import type { BackupOptions, BackupResult } from '../../lib/backup/create/backup-steps.ts';
import { createBackup } from '../../lib/backup/create/create-backup.ts';
import { createKeyspaceBackup } from '../../lib/backup/create/create-keyspace-backup.ts';
import type { BackupSummary } from '../../lib/backup/format/manifest.ts';
import { defaultScheduleOf, UNSCHEDULED } from '../../lib/backup/format/manifest-owner.ts';
import { type PruneResult, pruneBackups } from '../../lib/backup/prune-backups.ts';
import { mayBeSameCluster } from '../../lib/backup/retention/cluster-instances.ts';
import { counted, formatDuration, formatSize } from '../../lib/kernel/quantity.ts';
import { type CommandContext, endpointsOf, printJson } from '../command-context.ts';
import { CliError } from '../exit-codes.ts';
import type { Target } from '../http/endpoints.ts';
import { httpKeyspaceService } from '../keyspace/http-keyspaces.ts';
import { checkFirstOwner, withFirstOwner } from './first-owner.ts';
import { httpChangeService } from './http-changes.ts';
import { httpSnapshotService } from './http-snapshots.ts';
import { withResultFile } from './result-file.ts';
import { printPruned, pruneToJson } from './run-prune.ts';
import { type StorageOptions, scheduleOf } from './storage-options.ts';
import { type StorageSession, toCliError, withStorage } from './storage-session.ts';
import { backupToJson, describeContent, describeMissing } from './summaries.ts';

interface CreateOptions extends StorageOptions {
  /** Bytes per second. */
  readonly rate: number;
  /** The longest write pause, in milliseconds. */
  readonly pauseMax: number;
  readonly keyspace?: readonly string[];
  readonly perShard?: boolean;
  readonly full?: boolean;
  readonly keep?: number;
  readonly schedule?: string;
  readonly firstOwner?: string;
  readonly resultFile?: string;
}

type Created = BackupResult & { readonly pauseMs: number };

export async function runCreate(options: CreateOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const { keep } = options;
  const { backup } = await withResultFile(options.resultFile, async () => {
    checkFirstOwner(options);
    const schedule = scheduleOf(options, context) ?? defaultScheduleOf(keep) ?? UNSCHEDULED;
    const target = await endpointsOf(options, context);
    const invocation = { options, context, label: 'Backing up', creates: true };
    return await withStorage(invocation, async (session) => {
      const created = await create({ ...session, schedule }, { options, target }).catch(
        (error: unknown) => {
          if (session.signal.aborted) throw new CliError('failed', INTERRUPTED, 'CANCELLED');
          const { code, message } = CliError.from(error);
          throw code === 'DISK_FULL' ? new CliError('failed', `${message}. ${FULL}`, code) : error;
        },
      );
      session.progress.stop();
      const { backup, ...figures } = created;
      const pruned = await prune(session, { keep, backup });
      if (options.output === 'json') {
        const json = { ...backupToJson(backup), ...figures, pruned: pruned && pruneToJson(pruned) };
        printJson(terminal, json);
      } else {
        terminal.out(describeCreated(created, session.store.location));
        if (pruned !== undefined) printPruned(terminal, pruned);
      }
      return {
        ...created,
        oldestTakenAt: pruned?.kept.find((one) => isPeer(one, backup))?.takenAt,
      };
    });
  });
  const missing = describeMissing(backup);
  if (missing === undefined) return;
  const text = `Backup ${backup.name} lacks ${missing}, which could not be read. It holds everything else: see \`mkv ${backup.missingNativeKeys ? 'status' : 'keyspace list'}\``;
  throw new CliError('incomplete', text);
}

async function create(
  session: StorageSession & Pick<BackupOptions, 'schedule'>,
  { options, target }: { readonly options: CreateOptions; readonly target: Target },
): Promise<Created> {
  const shared = {
    ...session,
    keyspaces: withFirstOwner(httpKeyspaceService(target, session.clock), options.firstOwner),
    changes: httpChangeService(target, session.clock),
    isFull: options.full === true,
    bytesPerSecondMax: options.rate,
  };
  if (options.keyspace !== undefined) {
    const names = options.keyspace.map((name) => checkKeyspaceName(name));
    return { ...(await createKeyspaceBackup({ ...shared, names })), pauseMs: 0 };
  }
  return await createBackup({
    ...shared,
    snapshots: httpSnapshotService(target, session.clock),
    isPerShard: options.perShard === true,
    pauseMaxMs: options.pauseMax,
  });
}

const INTERRUPTED =
  'Interrupted before the backup was complete. Run the same command again: it reuses the chunks that are already stored';

const FULL =
  'The earlier backups are intact. Free space with `mkv backup prune` or `mkv backup delete`, and run the same command again';

async function prune(
  session: StorageSession,
  { keep, backup }: { readonly keep: number | undefined } & Pick<BackupResult, 'backup'>,
): Promise<PruneResult | undefined> {
  const { name, schedule } = backup;
  if (keep === undefined) return undefined;
  try {
    return await pruneBackups({ ...session, keep, schedule, created: name });
  } catch (error) {
    const reason = toCliError(error, session.signal).message;
    const text = `Backup ${name} is complete, but pruning failed: ${reason}`;
    throw new CliError('failed', text, 'PRUNE_FAILED');
  }
}

/** Whether an earlier backup is of the same schedule and cluster, and lacks nothing. */
function isPeer(earlier: BackupSummary, backup: BackupSummary): boolean {
  const scopeOf = ({ onlyKeyspaces }: BackupSummary): string | undefined =>
    onlyKeyspaces?.map(({ name }) => name).join();
  return (
    earlier.schedule === backup.schedule &&
    mayBeSameCluster(earlier, backup) &&
    scopeOf(earlier) === scopeOf(backup) &&
    describeMissing(earlier) === undefined
  );
}

function describeCreated(created: Created, location: string): string {
  const { backup, uploadedBytes, uploadedChunks, repairedChunks, pauseMs } = created;
  const uploaded = `Uploaded ${uploadedChunks} of ${counted(backup.chunks, 'chunk')} (${formatSize(uploadedBytes)})`;
  const repaired = repairedChunks > 0 ? `, and repaired ${repairedChunks}` : '';
  let pause = `Writes paused for at most ${formatDuration(Math.ceil(pauseMs))}`;
  if (backup.isPerShard) pause = 'Writes did not pause, so each shard is from its own moment';
  if (backup.onlyKeyspaces !== undefined) pause = 'Writes did not pause';
  return `Created backup ${backup.name} in ${location}: ${describeContent(backup)}\n${uploaded}${repaired}. ${pause}\n`;
}
