// The text by which a keyspace remembers what it was restored from. It makes a restore resumable,
// and lets a repeated command see that the restore is complete.

import { invalid } from '../../kernel/errors.ts';
import type { BackupSummary } from '../format/manifest.ts';

const SOURCE = /^keyspace \S+ of backup (\S+) \(\w+\)(?: at revision (\d+))? for (\S+)$/;

export interface Source {
  readonly backup: BackupSummary;
  readonly keyspace: string;
  /** Only if changes after the backup are included. */
  readonly revision?: number | undefined;
  readonly restoreId?: string | undefined;
}

export interface Choice extends Pick<Source, 'revision'> {
  /** The name of the backup. */
  readonly name: string;
}

export function formatSource({ backup, keyspace, revision, restoreId }: Source): string {
  const at = revision === undefined ? '' : ` at revision ${revision}`;
  const id = restoreId === undefined ? '' : ` for ${restoreId}`;
  return `keyspace ${keyspace} of backup ${backup.name} (${backup.backupId.slice(0, 16)})${at}${id}`;
}

/** What an earlier run with this id chose. Undefined if the source is that of another restore. */
export function choiceIn(source: string, restoreId: string): Choice | undefined {
  const [, name, revision, id] = SOURCE.exec(source) ?? [];
  if (name === undefined || id !== restoreId) return undefined;
  return { name, revision: revision === undefined ? undefined : Number(revision) };
}

export function checkRestoreId(id: string): void {
  if (/^[!-~]{1,64}$/.test(id)) return;
  throw invalid('The id of a restore must have 1 to 64 printable ASCII characters, and no space');
}
