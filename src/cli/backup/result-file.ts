// Writes the outcome of a command to --result-file, for a scheduler such as the operator. The file
// is written in place, because /dev/termination-log is a mount that cannot be renamed.

import { writeFile } from 'node:fs/promises';
import type { BackupSummary } from '../../lib/backup/format/manifest.ts';
import type { RestoreResult } from '../../lib/backup/restore/restore-backup.ts';
import { formatTime } from '../../lib/kernel/clock.ts';
import { CliError } from '../exit-codes.ts';

/** Kubernetes truncates a termination message, which would leave invalid JSON. */
const RESULT_BYTES_MAX = 2_000;
const NAMES_MAX = 10;

export interface CommandResult {
  /** Of a restore that had finished earlier, at most the backup's name may be known. */
  readonly backup: Partial<BackupSummary>;
  /** How far back the backup's schedule reaches. */
  readonly oldestTakenAt?: number | undefined;
  readonly uploadedBytes?: number;
  readonly pauseMs?: number;
  readonly outcome?: RestoreResult['outcome'];
  /** What a restore of one keyspace has restored. */
  readonly keyspace?: { readonly revision: number; readonly keys: number };
}

/** Writes the summary of a backup or a restore. */
export async function withResultFile<Result extends CommandResult>(
  path: string | undefined,
  work: () => Promise<Result>,
): Promise<Result> {
  const result = await reportingFailure(path, work);
  const { name, backupId, takenAt, keys, sizeBytes, missingKeyspaces: names } = result.backup;
  const { uploadedBytes, pauseMs, outcome, keyspace } = result;
  const summary = { name, backupId, takenAt: takenAt && formatTime(takenAt), keys, sizeBytes };
  const missing = keyspace === undefined && {
    missing: names?.length,
    missingKeyspaces: names && firstNames(names),
    missingNativeKeys: result.backup.missingNativeKeys,
  };
  const restored = keyspace && { revision: keyspace.revision, restoredKeys: keyspace.keys };
  const oldestTakenAt = result.oldestTakenAt && formatTime(result.oldestTakenAt);
  const json = {
    ...summary,
    oldestTakenAt,
    uploadedBytes,
    pauseMs,
    outcome,
    ...restored,
    ...missing,
  };
  await writeResult(path, json);
  return result;
}

/** The caller writes the result of a success. */
export async function reportingFailure<Result>(
  path: string | undefined,
  work: () => Promise<Result>,
): Promise<Result> {
  // Truncate first, to detect a wrong path early and to leave no stale result after a kill.
  await write(path, '');
  try {
    return await work();
  } catch (thrown) {
    const { message: error, code } = CliError.from(thrown);
    // The command's own failure is the one to report.
    await writeResult(path, { error, code }).catch(() => {});
    throw thrown;
  }
}

/** As many as fit into a result, which must also give their number. */
export function firstNames(names: Iterable<string>): readonly string[] {
  return [...names].slice(0, NAMES_MAX);
}

/** Shortens `error` until the line fits. */
export function writeResult(
  path: string | undefined,
  json: { readonly error?: string | undefined; readonly [field: string]: unknown },
): Promise<void> {
  const { error = '' } = json;
  const line = `${JSON.stringify(json)}\n`;
  if (Buffer.byteLength(line) <= RESULT_BYTES_MAX || error.length <= 1) return write(path, line);
  const shorter = error.slice(0, error.length * 0.9 - 1).toWellFormed();
  return writeResult(path, { ...json, error: `${shorter}…` });
}

async function write(path: string | undefined, text: string): Promise<void> {
  if (path === undefined) return;
  try {
    await writeFile(path, text);
  } catch (error) {
    throw new CliError('failed', `Cannot write the result file: ${CliError.from(error).message}`);
  }
}
