// Runs `mkv restore`: into a new cluster, or with --prefix or --keyspace into a live one.

import type { KeyspaceService } from '../../lib/api/keyspace/keyspace-service.ts';
import type { RestoreService } from '../../lib/backup/api/restore-service.ts';
import { BackupError } from '../../lib/backup/backup-error.ts';
import { defaultBackupName } from '../../lib/backup/default-backup.ts';
import { openBackup } from '../../lib/backup/location/manifests.ts';
import { type RestoreResult, restoreBackup } from '../../lib/backup/restore/restore-backup.ts';
import { isFinal, MatrixError } from '../../lib/kernel/errors.ts';
import { type CommandContext, endpointsOf, printJson } from '../command-context.ts';
import { usageError } from '../exit-codes.ts';
import { Api } from '../http/api.ts';
import { HttpCaller } from '../http/http-caller.ts';
import { httpKeyspaceService } from '../keyspace/http-keyspaces.ts';
import { httpRestoreService } from './http-restore.ts';
import { restoreOneKeyspace } from './restore-keyspace.ts';
import { previewPrefix, restorePrefix } from './restore-prefix.ts';
import { type CommandResult, withResultFile } from './result-file.ts';
import type { StorageOptions } from './storage-options.ts';
import { afterChanges, type StorageSession, toCliError, withStorage } from './storage-session.ts';
import { backupToJson, describeContent, describeMissing } from './summaries.ts';

interface RestoreOptions extends StorageOptions {
  readonly backup?: string;
  readonly at?: number | 'latest';
  readonly versionsAbove?: number;
  readonly skipUsers?: boolean;
  readonly skipIfRestored?: boolean;
  readonly prefix?: string;
  readonly keyspace?: string;
  readonly overwrite?: boolean;
  readonly dryRun?: boolean;
  readonly resultFile?: string;
}

const KEYSPACE_FLAGS = {
  as: '--as',
  atRevision: '--at-revision',
  replace: '--replace',
  restoreId: '--restore-id',
  withUsers: '--with-users',
};

export async function runRestore(options: RestoreOptions, context: CommandContext): Promise<void> {
  const { prefix, keyspace } = options;
  await withResultFile(options.resultFile, async () => {
    if (keyspace !== undefined) return await restoreOneKeyspace({ ...options, keyspace }, context);
    for (const [option, flag] of Object.entries(KEYSPACE_FLAGS)) {
      if (option in options) throw usageError(`${flag} needs --keyspace`);
    }
    if (options.at !== undefined && (options.at !== 'latest' || prefix !== undefined)) {
      throw usageError('--at needs --keyspace, except for --at latest with a whole cluster');
    }
    if (prefix === '' && options.overwrite === true) {
      throw usageError('The prefix is empty, so --overwrite would replace every key');
    }
    const run = options.dryRun === true ? previewPrefix : restorePrefix;
    if (prefix !== undefined) return await run({ ...options, prefix }, context);
    if (options.overwrite !== true) return await restoreCluster(options, context);
    throw usageError('--overwrite needs --prefix: a complete restore goes only into a new cluster');
  });
}

async function restoreCluster(
  options: RestoreOptions,
  context: CommandContext,
): Promise<CommandResult> {
  const target = await endpointsOf(options, context);
  const api = new Api(new HttpCaller({ ...target, timeoutMs: options.timeout }));
  const result = await withStorage({ options, context, label: 'Restoring' }, (session) =>
    restore(session, {
      options,
      api,
      service: httpRestoreService(target, session.clock),
      keyspaces: httpKeyspaceService(target, session.clock),
      endpoints: target.endpoints,
    }),
  );
  const { backup, ...figures } = result;
  if (options.output === 'json') {
    printJson(context.terminal, { ...backupToJson(backup), ...figures, dryRun: options.dryRun });
  } else {
    const restored = options.dryRun === true ? 'Would restore' : 'Restored';
    const verb = result.outcome === 'already-restored' ? 'Already restored' : restored;
    context.terminal.out(`${verb} backup ${backup.name}: ${describeContent(backup)}\n`);
  }
  const lacked = backup.missingKeyspaces?.filter(
    (name) => !result.updatedKeyspaces?.includes(name),
  );
  if (lacked?.length) {
    context.terminal.note(
      `Warning: the backup lacks ${describeMissing({ missingKeyspaces: lacked })}, which could not be read. \`mkv restore ${options.location} --keyspace NAME\` restores a keyspace from the newest backup that has it`,
    );
  }
  return result;
}

interface Destination {
  readonly options: RestoreOptions;
  readonly api: Api;
  readonly service: RestoreService;
  readonly keyspaces: KeyspaceService;
  readonly endpoints: readonly string[];
}

async function restore(session: StorageSession, destination: Destination): Promise<RestoreResult> {
  const { options, service } = destination;
  const clusterId = await readNewClusterId(session, destination);
  let hasBegun = false;
  const begin: RestoreService['begin'] = (...args) => {
    hasBegun = true;
    return service.begin(...args).catch((error: unknown) => {
      hasBegun = !isFinal(MatrixError.from(error)) || session.signal.aborted;
      throw error;
    });
  };
  try {
    return await restoreBackup({
      ...session,
      restore: { ...service, begin },
      keyspaces: destination.keyspaces,
      // Clusters in different networks can have the same endpoints, or the same id.
      target: [clusterId, ...destination.endpoints.toSorted()].join(),
      name: options.backup,
      isLatest: options.at === 'latest',
      versionsAbove: options.versionsAbove,
      skipUsers: options.skipUsers === true,
      skipIfRestored: options.skipIfRestored === true,
      dryRun: options.dryRun === true,
    });
  } catch (error) {
    // The message of a BackupError already says how to go on.
    if (!hasBegun || error instanceof BackupError) throw error;
    const advice = 'The restore is incomplete: run the same command again to resume it';
    throw afterChanges(toCliError(error, session.signal), advice);
  }
}

/** Rejects the backup's cluster id. Store ids restart, so only a new id keeps old nodes out. */
async function readNewClusterId(
  session: StorageSession,
  { options, api, service }: Destination,
): Promise<string> {
  const { clock, signal } = session;
  const { state } = await service.status({ deadline: clock.now() + options.timeout, signal });
  const { clusterId } = await api.cluster();
  if (state !== 'empty') return clusterId;
  const name = options.backup ?? (await defaultBackupName(session));
  if ((await openBackup({ ...session, name })).summary.clusterId !== clusterId) return clusterId;
  throw new MatrixError(
    'PRECONDITION_FAILED',
    `This cluster has the id ${clusterId}, like the cluster of the backup, so an old node could join it and corrupt it. Start the nodes with empty data directories and another --cluster-id`,
  );
}
