// Writes the outcome of a command to --result-file, for a scheduler such as the operator. The file
// is written in place, because /dev/termination-log is a mount that cannot be renamed.

import { writeFile } from 'node:fs/promises';
import type { BackupSummary } from '../../lib/backup/format/manifest.ts';
import type { RestoreResult } from '../../lib/backup/restore/restore-backup.ts';
import { formatTime } from '../../lib/kernel/clock.ts';
import { CliError } from '../exit-codes.ts';

/** Kubernetes truncates a termination message, which would leave invalid JSON. */
const RESULT_BYTES_MAX = 2_000;
const MISSING_NAMES_MAX = 10;

export interface CommandResult {
  /** Of a restore that had finished earlier, at most the backup's name may be known. */
  readonly backup: Partial<BackupSummary>;
  readonly uploadedBytes?: number;
  readonly pauseMs?: number;
  readonly outcome?: RestoreResult['outcome'];
  /** What a restore of one keyspace has restored. */
  readonly keyspace?: { readonly revision: number; readonly keys: number };
}

export async function withResultFile<Result extends CommandResult>(
  path: string | undefined,
  work: () => Promise<Result>,
): Promise<Result> {
  // Truncate first, to detect a wrong path early and to leave no stale result after a kill.
  await write(path, '');
  let result: Result;
  try {
    result = await work();
  } catch (error) {
    // The command's own failure is the one to report.
    await write(path, formatError(CliError.from(error))).catch(() => {});
    throw error;
  }
  const { name, backupId, takenAt, keys, sizeBytes, missingKeyspaces: names } = result.backup;
  const { uploadedBytes, pauseMs, outcome, keyspace } = result;
  const summary = { name, backupId, takenAt: takenAt && formatTime(takenAt), keys, sizeBytes };
  const missing = keyspace === undefined && {
    missing: names?.length,
    missingKeyspaces: names?.slice(0, MISSING_NAMES_MAX),
    missingNativeKeys: result.backup.missingNativeKeys,
  };
  const restored = keyspace && { revision: keyspace.revision, restoredKeys: keyspace.keys };
  const json = { ...summary, uploadedBytes, pauseMs, outcome, ...restored, ...missing };
  await write(path, `${JSON.stringify(json)}\n`);
  return result;
}

function formatError({ message, code }: CliError): string {
  for (let error = message; ; error = `${error.slice(0, error.length * 0.9).toWellFormed()}…`) {
    const line = `${JSON.stringify({ error, code })}\n`;
    if (Buffer.byteLength(line) <= RESULT_BYTES_MAX) return line;
  }
}

async function write(path: string | undefined, text: string): Promise<void> {
  if (path === undefined) return;
  try {
    await writeFile(path, text);
  } catch (error) {
    throw new CliError('failed', `Cannot write the result file: ${CliError.from(error).message}`);
  }
}
