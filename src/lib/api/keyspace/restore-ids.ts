// The ids of the restores that a keyspace remembers, so that none of them runs twice.

import { invalid } from '../../kernel/errors.ts';

/** A keyspace forgets the oldest ids beyond this number. */
export const RESTORES_MAX = 256;
export const RESTORE_ID_LENGTH_MAX = 64;

const RESTORE_ID = new RegExp(`^[!-~]{1,${RESTORE_ID_LENGTH_MAX}}$`);

export function isRestoreId(text: string): boolean {
  return RESTORE_ID.test(text);
}

export function checkRestoreId(id: string): void {
  if (isRestoreId(id)) return;
  throw invalid(
    `The id of a restore must have 1 to ${RESTORE_ID_LENGTH_MAX} printable ASCII characters, and no space`,
  );
}

/** Whether a keyspace with this source was restored from a backup, and not copied. */
export function isRestoreSource(source: string): boolean {
  return /^keyspace \S+ of backup /.test(source);
}

/** The source of a restore ends with its id, so the command that opens a keyspace records it. */
export function restoreIdIn(source: string): string | undefined {
  const id = /^keyspace \S+ of backup .+ for (\S+)$/.exec(source)?.[1];
  return id !== undefined && isRestoreId(id) ? id : undefined;
}

/** Both lists and the result are sorted oldest first. */
export function joinRestores(older: readonly string[], newer: readonly string[]): string[] {
  const known = new Set(newer);
  return [...older.filter((id) => !known.has(id)), ...known].slice(-RESTORES_MAX);
}
