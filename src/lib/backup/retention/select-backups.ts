// Reads all manifests of a location, and decides which backups a prune deletes.

import { BackupError } from '../backup-error.ts';
import { type BackupContext, notify } from '../context.ts';
import { type BackupSummary, chunksOf, type Manifest } from '../format/manifest.ts';
import type { Timeline } from '../format/object-names.ts';
import type { LockSurvey, ReaderLock } from '../location/lock.ts';
import {
  listBackupNames,
  listManifests,
  readManifests,
  type UnreadableBackup,
} from '../location/manifests.ts';
import type { ChunkChecker } from './chunk-checker.ts';
import { keepNewest } from './keep-newest.ts';
import type { Pruner } from './ownership.ts';

export type Retention = Pruner | DeleteNamed | DeleteExpired;

export interface DeleteNamed {
  readonly names: readonly string[];
}

/** Unlike named backups, these stay without an error if they are in use or unreadable. */
interface DeleteExpired {
  readonly expired: readonly string[];
}

type SelectOptions = BackupContext & Retention & { readonly checker: ChunkChecker };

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
  options: SelectOptions,
  {
    conflict,
    readers,
    timelines,
  }: Omit<LockSurvey, 'now'> & { readonly timelines: readonly Timeline[] },
): Promise<Selection> {
  const stored = await listManifests(options);
  const rule = await ruleOf(options, timelines);
  const kept: BackupSummary[] = [];
  const deleted: Pick<BackupSummary, 'name'>[] = [];
  const unreadable: UnreadableBackup[] = [];
  const chunksOfKept = new Set<string>();
  const chunksOfDeleted = new Set<string>();
  let keyError: BackupError | undefined;
  let isAnyReadable = false;
  for await (const [{ name }, manifest] of readManifests(options, stored.toReversed())) {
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
    const isObsolete = (await rule.isObsolete(manifest)) && conflict === undefined;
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
  isObsolete(manifest: Manifest): boolean | Promise<boolean>;
  finish?(): void;
}

async function ruleOf(options: SelectOptions, timelines: readonly Timeline[]): Promise<Rule> {
  if ('names' in options)
    return { isObsolete: ({ summary }) => options.names.includes(summary.name) };
  if (!('expired' in options)) return await keepNewest(options, timelines);
  const expired = new Set(options.expired);
  return { isObsolete: ({ summary }) => expired.has(summary.name) };
}
