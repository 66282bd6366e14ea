// Runs `mkv restore --prefix`: writes a part of a backup into a live cluster, like any client.

import type { Client } from '../../client/connect.ts';
import type { Entry } from '../../lib/backup/api/entries.ts';
import { defaultBackupName } from '../../lib/backup/default-backup.ts';
import type { BackupSummary } from '../../lib/backup/format/manifest.ts';
import { withLockedBackup } from '../../lib/backup/location/reader-lock.ts';
import { readBackupRange } from '../../lib/backup/read-backup-range.ts';
import { prefixEnd, utf8 } from '../../lib/kernel/bytes.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import { type CommandContext, printJson } from '../command-context.ts';
import { CliError, EXIT_CODES } from '../exit-codes.ts';
import { BulkWriter } from '../import-export/bulk-writer.ts';
import { withClient } from '../key-client.ts';
import { Progress } from '../output/progress.ts';
import type { Terminal } from '../output/terminal.ts';
import { liveClusterId } from './live-cluster.ts';
import { compareWithLive, describePreview, type Preview, previewToJson } from './preview-prefix.ts';
import type { CommandResult } from './result-file.ts';
import type { StorageOptions } from './storage-options.ts';
import { afterChanges, type StorageSession, toCliError, withStorage } from './storage-session.ts';
import { backupToJson } from './summaries.ts';

interface PrefixOptions extends StorageOptions {
  readonly prefix: string;
  readonly backup?: string;
  readonly overwrite?: boolean;
}

interface Counts {
  readonly written: number;
  readonly kept: number;
}

interface Target {
  readonly kv: Client;
  readonly options: PrefixOptions;
  readonly terminal: Terminal;
}

export async function restorePrefix(
  options: PrefixOptions,
  context: CommandContext,
): Promise<CommandResult> {
  const { terminal } = context;
  const result = await withBackupAndCluster({ options, context }, copyRange);
  const { backup, written, kept } = result;
  if (written + kept === 0) throw noKeyIn(backup, options);
  if (options.output === 'json') {
    printJson(terminal, { ...backupToJson(backup), written, kept });
  } else {
    terminal.out(`Restored from backup ${backup.name}: ${describeCounts(result)}\n`);
    if (kept > 0) terminal.note('Pass --overwrite to replace existing keys too');
  }
  return result;
}

export async function previewPrefix(
  options: PrefixOptions,
  context: CommandContext,
): Promise<CommandResult> {
  const { terminal } = context;
  const { backup, preview } = await withBackupAndCluster({ options, context }, compareRange);
  if (Object.values(preview).every(({ count }) => count === 0)) throw noKeyIn(backup, options);
  const overwrite = options.overwrite === true;
  if (options.output === 'json') {
    printJson(terminal, { ...backupToJson(backup), ...previewToJson(preview, { overwrite }) });
  } else {
    terminal.out(describePreview(preview, { overwrite, name: backup.name }));
  }
  return { backup };
}

function withBackupAndCluster<Value>(
  { options, context }: { readonly options: PrefixOptions; readonly context: CommandContext },
  work: (session: StorageSession, target: Target) => Promise<Value>,
): Promise<Value> {
  const { terminal } = context;
  return withStorage({ options, context, label: 'Verifying' }, async (session) => {
    const defaultName = (): Promise<string> =>
      defaultBackupName(session, { preferredClusterId: () => liveClusterId(options, context) });
    return await withLockedBackup(
      { ...session, name: options.backup, defaultName },
      ({ summary }) =>
        withClient(options, context, (kv) =>
          // `withClient` would attribute a failure of the storage to the cluster.
          work(session, { kv, options: { ...options, backup: summary.name }, terminal }).catch(
            (error: unknown) => {
              throw toCliError(error, session.signal);
            },
          ),
        ),
    );
  });
}

function noKeyIn(backup: BackupSummary, { prefix }: PrefixOptions): CliError {
  return new CliError(
    'notFound',
    `Backup ${backup.name} has no key that starts with ${JSON.stringify(prefix)}. If it was taken after the keys were deleted, choose an older one with --backup`,
  );
}

async function compareRange(
  session: StorageSession,
  { kv, options }: Target,
): Promise<{ readonly backup: BackupSummary; readonly preview: Preview }> {
  const prefix = utf8(options.prefix);
  const range = { start: prefix, end: prefixEnd(prefix) };
  const { backup, entries } = await readBackupRange({ ...session, name: options.backup, range });
  const live = kv.scan({ prefix });
  return { backup, preview: await compareWithLive(entries, { live, signal: session.signal }) };
}

async function copyRange(
  session: StorageSession,
  { kv, options, terminal }: Target,
): Promise<Counts & { readonly backup: BackupSummary }> {
  const start = utf8(options.prefix);
  const { backup, sizeBytesMax, entries } = await readBackupRange({
    ...session,
    name: options.backup,
    range: { start, end: prefixEnd(start) },
    verifyFirst: true,
  });
  session.progress.stop();
  using progress = new Progress(terminal, { label: 'Restoring', unit: 'bytes' });
  const writer = new BulkWriter(kv, {
    onlyAbsent: options.overwrite !== true,
    onProgress: (state) =>
      progress.update({ done: state.bytes, total: sizeBytesMax, detail: describeCounts(state) }),
  });
  try {
    const { written, kept } = await writer.write(asPages(entries), session.signal);
    return { backup, written, kept };
  } catch (error) {
    const { state } = writer;
    const isInDoubt = CliError.from(error).exitCode === EXIT_CODES.outcomeUnknown;
    if (state.written === 0 && !isInDoubt) throw error;
    throw afterChanges(
      toCliError(error, session.signal),
      `At least ${counted(state.written, 'key')} written so far: run the same command again for the rest`,
    );
  }
}

async function* asPages(entries: AsyncIterable<Entry>): AsyncGenerator<readonly Entry[]> {
  for await (const entry of entries) yield [entry];
}

function describeCounts({ written, kept }: Counts): string {
  return `wrote ${counted(written, 'key')}, kept ${counted(kept, 'existing key')}`;
}
