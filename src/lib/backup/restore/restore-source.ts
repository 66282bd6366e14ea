// The text by which a keyspace remembers what it was restored from. It makes a restore resumable,
// and lets a repeated command see that the restore is complete.

import type { KeyspaceStatus } from '../../api/keyspace/keyspace-service.ts';
import { restoreIdIn } from '../../api/keyspace/restore-ids.ts';
import type { BackupSummary } from '../format/manifest.ts';

const SOURCE = /^keyspace \S+ of backup (\S+) \(\w+\)(?: at revision (\d+))?(?: for \S+)?$/;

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

/** What an earlier run with this id, or without one, chose. Undefined for another restore. */
export function choiceIn(source: string, restoreId: string | undefined): Choice | undefined {
  const [, name, revision] = SOURCE.exec(source) ?? [];
  if (name === undefined || restoreIdIn(source) !== restoreId) return undefined;
  return { name, revision: revision === undefined ? undefined : Number(revision) };
}

/** True if a restore with this id has finished. A node of 0.2.0 reports only the source. */
export function hasRestored(status: KeyspaceStatus | undefined, restoreId: string): boolean {
  if (status?.phase !== 'open') return false;
  return status.restores?.includes(restoreId) ?? restoreIdIn(status.source) === restoreId;
}
