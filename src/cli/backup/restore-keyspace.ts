// Runs `mkv restore --keyspace`: loads one keyspace of a backup into a live cluster.

import { checkKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import { BackupError } from '../../lib/backup/backup-error.ts';
import type { Import } from '../../lib/backup/restore/keyspace-import.ts';
import { isFinished, restoreKeyspace } from '../../lib/backup/restore/restore-keyspace.ts';
import { choiceIn } from '../../lib/backup/restore/restore-source.ts';
import type { WantedMoment } from '../../lib/backup/timeline/find-moment.ts';
import { formatTime } from '../../lib/kernel/clock.ts';
import { type CommandContext, endpointsOf, printJson } from '../command-context.ts';
import { warnAfterImport } from '../keyspace/full-warning.ts';
import { httpKeyspaceService } from '../keyspace/http-keyspaces.ts';
import { keyspacesOf } from '../keyspace/keyspace-options.ts';
import { httpChangeService } from './http-changes.ts';
import { liveClusterId } from './live-cluster.ts';
import type { CommandResult } from './result-file.ts';
import type { StorageOptions } from './storage-options.ts';
import { afterChanges, toCliError, withStorage } from './storage-session.ts';
import { backupToJson, describeKeyspace } from './summaries.ts';

interface KeyspaceOptions extends StorageOptions {
  readonly keyspace: string;
  readonly as?: string;
  readonly withUsers?: boolean;
  readonly backup?: string;
  readonly at?: number | 'latest';
  readonly atRevision?: number;
  readonly replace?: boolean;
  readonly restoreId?: string;
  readonly skipIfRestored?: boolean;
  readonly dryRun?: boolean;
}

/** A restore that has finished under this id succeeds, whatever has become of its backup. */
export async function restoreOneKeyspace(
  options: KeyspaceOptions,
  context: CommandContext,
): Promise<CommandResult> {
  try {
    return await restore(options, context);
  } catch (error) {
    const { restoreId } = options;
    if (restoreId === undefined || options.skipIfRestored !== true) throw error;
    const { service, limit } = await keyspacesOf(options, context);
    const restoredAs = options.as ?? options.keyspace;
    const status = await service.status(restoredAs, limit()).catch(() => undefined);
    if (!isFinished(options, status)) throw error;
    const name = choiceIn(status?.source ?? '', restoreId)?.name;
    const origin = name === undefined ? `with the id ${restoreId}` : `from backup ${name}`;
    const outcome = 'already-restored';
    if (options.output === 'json') printJson(context.terminal, { name, outcome, restoredAs });
    else context.terminal.out(`Already restored keyspace ${restoredAs} ${origin}\n`);
    return { backup: name === undefined ? {} : { name }, outcome };
  }
}

async function restore(options: KeyspaceOptions, context: CommandContext): Promise<CommandResult> {
  const keyspace = checkKeyspaceName(options.keyspace);
  const as = checkKeyspaceName(options.as ?? keyspace);
  const target = await endpointsOf(options, context);
  const result = await withStorage({ options, context, label: 'Restoring' }, (session) => {
    let begun: Import | undefined;
    return restoreKeyspace({
      ...session,
      keyspaces: httpKeyspaceService(target, session.clock),
      changes: httpChangeService(target, session.clock),
      keyspace,
      as,
      withUsers: options.withUsers === true,
      name: options.backup,
      moment: momentOf(options),
      replace: options.replace === true,
      restoreId: options.restoreId,
      preferredClusterId: () => liveClusterId(options, context),
      target: target.endpoints.toSorted().join(),
      skipIfRestored: options.skipIfRestored === true,
      dryRun: options.dryRun === true,
      onBegin: (job) => {
        begun = job;
      },
    }).catch((error: unknown) => {
      // The message of a BackupError already says how to go on.
      if (begun === undefined || error instanceof BackupError) throw error;
      throw afterChanges(toCliError(error, session.signal), resumeAdvice(begun, options));
    });
  });
  if (options.dryRun !== true) {
    const { service, limit } = await keyspacesOf(options, context);
    await warnAfterImport(service.status(as, limit()), context.terminal);
  }
  const { backup, hasChanges, ...figures } = result;
  const at = result.at === undefined ? undefined : formatTime(result.at);
  if (options.output === 'json') {
    printJson(context.terminal, {
      ...backupToJson(backup),
      ...figures,
      at,
      dryRun: options.dryRun,
    });
  } else {
    const restored = options.dryRun === true ? 'Would restore' : 'Restored';
    const verb = result.outcome === 'already-restored' ? 'Already restored' : restored;
    const subject = `keyspace ${keyspace}${as === keyspace ? '' : ` as ${as}`}${result.isReplacement ? ' in place' : ''}`;
    const changes = hasChanges ? ' and its changes' : '';
    const content = describeKeyspace(result.keyspace);
    context.terminal.out(
      `${verb} ${subject} from backup ${backup.name}${changes}: ${content}${at === undefined ? '' : `, as of ${at}`}\n`,
    );
  }
  return result;
}

function momentOf({ at, atRevision }: KeyspaceOptions): WantedMoment | undefined {
  if (atRevision !== undefined) return { revision: atRevision };
  return typeof at === 'number' ? { at } : at;
}

function resumeAdvice(
  { backup, revision, isReplacement }: Import,
  { at }: KeyspaceOptions,
): string {
  const isPinned = revision === undefined || typeof at === 'number';
  const flags = `--backup ${backup.name}${isPinned ? '' : ` --at-revision ${revision}`}`;
  const state = isReplacement
    ? ', and the keyspace serves its old content until the last step'
    : '';
  return `The restore is incomplete${state}: run the command again with ${flags} to resume it`;
}
