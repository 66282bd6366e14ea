// Reads all manifests of a location, and decides which backups a prune deletes.

import { counted } from '../../kernel/quantity.ts';
import { asResult, BackupError } from '../backup-error.ts';
import { type BackupContext, notify } from '../context.ts';
import { type BackupSummary, chunksOf, type Manifest } from '../format/manifest.ts';
import { chosenKeyspaces } from '../format/manifest-scope.ts';
import { listChunks } from '../location/chunks.ts';
import type { LockSurvey, ReaderLock } from '../location/lock.ts';
import { listBackupNames, readManifest, type UnreadableBackup } from '../location/manifests.ts';
import { InstanceGroups } from './cluster-instances.ts';
import { LastCopies } from './last-copies.ts';

export type Retention = KeepNewest | DeleteNamed;

export interface KeepNewest {
  /** The number of backups to keep of each cluster, and of each keyspace that has its own. */
  readonly keep: number;
  /** The names of new backups. Only older ones of the same cluster or keyspaces are deleted. */
  readonly created?: readonly string[];
}

export interface DeleteNamed {
  readonly names: readonly string[];
}

export interface Selection {
  /** Oldest first, like `deleted`. */
  readonly kept: readonly BackupSummary[];
  readonly deleted: readonly Pick<BackupSummary, 'name'>[];
  /** The backups whose manifests cannot be read. A prune keeps them too. */
  readonly unreadable: readonly UnreadableBackup[];
  readonly chunksOfKept: ReadonlySet<string>;
  readonly chunksOfDeleted: ReadonlySet<string>;
}

/** Manifests are listed after the locks, so a backup shows up in at least one of the two. */
export async function selectBackups(
  options: BackupContext & Retention,
  { conflict, readers }: LockSurvey,
): Promise<Selection> {
  const names = await listBackupNames(options);
  const rule = 'names' in options ? deleteNamed(options) : await keepNewest(options);
  const kept: BackupSummary[] = [];
  const deleted: Pick<BackupSummary, 'name'>[] = [];
  const unreadable: UnreadableBackup[] = [];
  const chunksOfKept = new Set<string>();
  const chunksOfDeleted = new Set<string>();
  let keyError: BackupError | undefined;
  let isAnyReadable = false;
  for (const name of names.toReversed()) {
    const manifest = await readManifest(options, name).catch(asResult);
    if (manifest instanceof BackupError) {
      if (manifest.code === 'INVALID_ARGUMENT') keyError = manifest;
      // Another prune may have deleted it, but a storage that still lists it contradicts itself.
      const isGone =
        manifest.reason === 'missing' && !(await listBackupNames(options)).includes(name);
      if ('names' in options && options.names.includes(name)) deleted.unshift({ name });
      else if (!isGone) unreadable.unshift({ name, error: manifest });
      continue;
    }
    isAnyReadable = true;
    // A running backup may withdraw its manifest, so that manifest must not displace another.
    const isObsolete = rule.isObsolete(manifest) && conflict === undefined;
    const reader = isObsolete ? readers.find(({ backup }) => backup === name) : undefined;
    if (reader !== undefined)
      notify(options, `Keeping backup ${name}: ${describeReaderLock(reader)}`);
    const isDeleted = isObsolete && reader === undefined;
    (isDeleted ? deleted : kept).unshift(manifest.summary);
    for (const { id } of chunksOf(manifest)) (isDeleted ? chunksOfDeleted : chunksOfKept).add(id);
  }
  if (!isAnyReadable && keyError !== undefined) throw keyError;
  rule.finish?.();
  return { kept, deleted, unreadable, chunksOfKept, chunksOfDeleted };
}

export function describeReaderLock({ object, isRunning }: ReaderLock): string {
  return isRunning
    ? `it is being verified or restored (${object})`
    : `an interrupted restore needs it for up to a day. Delete ${object} if you will not resume that restore`;
}

interface Rule {
  /** Called for each readable backup, newest first. */
  isObsolete(manifest: Manifest): boolean;
  finish?(): void;
}

function deleteNamed({ names }: DeleteNamed): Rule {
  return { isObsolete: ({ summary }) => names.includes(summary.name) };
}

async function keepNewest(options: BackupContext & KeepNewest): Promise<Rule> {
  const { keep, created } = options;
  const stored = await listChunks(options);
  const groups = new InstanceGroups();
  const counts = new Map<string, number>();
  const lastCopies = new LastCopies();
  const renewed = new Set<string>();
  let own: { readonly group: string; readonly clusterId: string } | undefined;
  let namesakes = 0;
  return {
    isObsolete(manifest) {
      const { name, clusterId } = manifest.summary;
      const group = groups.add(manifest);
      const series = chosenKeyspaces(manifest.summary)?.map((one) => `${group} ${one}`) ?? [group];
      const isSurplus = series.every(
        (one) => (counts.get(one) ?? 0) >= keep && (created === undefined || renewed.has(one)),
      );
      if (created?.includes(name)) {
        own = { group, clusterId };
        for (const one of series) renewed.add(one);
      }
      if (clusterId === own?.clusterId && group !== own.group) namesakes += 1;
      const isIntact = chunksOf(manifest).every(
        ({ id, storedBytes }) => stored.get(id) === storedBytes,
      );
      const need = lastCopies.add(manifest, { group, isIntact });
      if (isSurplus && need !== undefined) notify(options, `Keeping backup ${name}: ${need}`);
      if (isIntact) {
        for (const one of series) counts.set(one, (counts.get(one) ?? 0) + 1);
      } else if (!isSurplus) {
        // A broken backup must not displace the last good one.
        notify(
          options,
          `Backup ${name} does not count, because chunks are missing or changed size`,
        );
      }
      return isSurplus && need === undefined;
    },
    finish() {
      if (own === undefined || namesakes === 0) return;
      const text = `Keeping ${counted(namesakes, 'backup')} that may be of an earlier cluster with the id ${own.clusterId}: see \`mkv backup list\`, and use \`mkv backup delete\` for any that you no longer need`;
      notify(options, text);
    },
  };
}
