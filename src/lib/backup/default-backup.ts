// Chooses the backup to restore if the user names none. The newest of all is unsafe, because a
// cluster that was recreated after a loss may have been backed up to the same location.

import { invalid, MatrixError } from '../kernel/errors.ts';
import { counted } from '../kernel/quantity.ts';
import { asResult, BackupError } from './backup-error.ts';
import { type BackupContext, notify } from './context.ts';
import type { BackupSummary } from './format/manifest.ts';
import { type BackupList, listBackups } from './list-backups.ts';
import { readManifest } from './location/manifests.ts';
import {
  hasSeveralClusters,
  instanceOf,
  mayBeSameCluster,
  newestOfEachInstance,
} from './retention/cluster-instances.ts';

export interface Wanted {
  /** The keyspace that the backup must hold. If absent, the backup must be of a whole cluster. */
  readonly keyspace?: string;
  /** The backups of the location, if the caller has just listed them. */
  readonly listing?: BackupList;
  /** Called only if several clusters have backups. */
  readonly preferredClusterId?: (() => Promise<string | undefined>) | undefined;
}

export async function defaultBackupName(
  context: BackupContext,
  { keyspace, listing, preferredClusterId }: Wanted = {},
): Promise<string> {
  const { location } = context.store;
  const { backups, unreadable } = listing ?? (await listBackups(context));
  const newest =
    keyspace === undefined
      ? newestOfEachInstance(backups.filter(({ onlyKeyspaces }) => onlyKeyspaces === undefined))
      : await newestWithKeyspace(context, { backups, keyspace });
  let candidates = newest;
  if (hasSeveralClusters(newest)) {
    const preferred = await preferredClusterId?.();
    candidates = newest.filter(({ clusterId }) => clusterId === preferred);
    if (candidates.length === 0 || hasSeveralClusters(candidates)) {
      const isFollowed = backups.some(({ continuous }) => continuous !== undefined);
      const latest = isFollowed ? ", and add --at latest for the keyspaces' later changes" : '';
      const text = `${location} holds backups of several clusters: choose one with --backup${latest}. The newest of each: ${newest.map(describe).join(', ')}`;
      throw invalid(text);
    }
  }
  // An unreadable backup may be of that cluster, and an older one would lose data silently.
  const names = [...candidates, ...unreadable].map(({ name }) => name);
  const name = names.sort().at(-1);
  if (name === undefined) {
    const wanted =
      keyspace === undefined
        ? 'of a cluster, only of single keyspaces: restore one with --keyspace'
        : `with keyspace ${keyspace}`;
    const text = `${location} has no ${backups.length === 0 ? 'backups' : `backup ${wanted}`}`;
    throw new MatrixError('NOT_FOUND', text);
  }
  // Usually the cluster was only upgraded, so this must not stop a restore.
  const other = candidates.find((backup) => backup.name !== name);
  if (other !== undefined && candidates.length > 1) {
    const text = `Taking the newest backup, ${name}. If the cluster was recreated after ${describe(other)}, choose with --backup`;
    notify(context, text);
  }
  const newer = backups.findLast(
    (backup) =>
      backup.missingNativeKeys &&
      backup.name > name &&
      candidates.some((one) => mayBeSameCluster(one, backup)),
  );
  if (keyspace === undefined && newer !== undefined) {
    const text = `Taking backup ${name}, because the newer ${newer.name} lacks the native keys`;
    notify(context, text);
  }
  return name;
}

/** Finds one backup per cluster. A whole-cluster backup names its keyspaces only in the body. */
async function newestWithKeyspace(
  context: BackupContext,
  { backups, keyspace }: { readonly backups: readonly BackupSummary[]; readonly keyspace: string },
): Promise<BackupSummary[]> {
  const hasIt = async ({ name, keyspaces, onlyKeyspaces }: BackupSummary): Promise<boolean> => {
    if (keyspaces === undefined) return false;
    if (onlyKeyspaces !== undefined) return onlyKeyspaces.some((one) => one.name === keyspace);
    const manifest = await readManifest(context, name).catch(asResult);
    // An unreadable manifest counts as a match, so that the restore reports it.
    if (manifest instanceof BackupError) return manifest.reason !== 'missing';
    return manifest.keyspaces.some((one) => one.name === keyspace);
  };
  const newest = new Map<string, BackupSummary>();
  for (const backup of backups.toReversed()) {
    const instance = instanceOf(backup);
    if (!newest.has(instance) && (await hasIt(backup))) newest.set(instance, backup);
  }
  return [...newest.values()].reverse();
}

function describe({ name, clusterId, keys }: BackupSummary): string {
  return `${name} (cluster ${clusterId}, ${counted(keys, 'key')})`;
}
