// Deletes old backups. Manifests go first, so that an interrupted prune leaves only unused chunks.

import { MatrixError } from '../kernel/errors.ts';
import type { StoredObject } from './api/object-store.ts';
import { asResult, BackupError } from './backup-error.ts';
import { type BackupContext, notify } from './context.ts';
import { type BackupSummary, chunksOf } from './format/manifest.ts';
import {
  CHUNKS,
  chunkIdOf,
  isTemporaryObject,
  LOCKS,
  MANIFESTS,
  manifestObject,
} from './format/object-names.ts';
import { listChunks, sizeOf } from './location/chunks.ts';
import { isExpiredLock, LocationLock, type LockSurvey } from './location/lock.ts';
import { listBackupNames, readManifest, type UnreadableBackup } from './location/manifests.ts';
import { cancellable } from './tasks/cancellation.ts';
import { forEachConcurrently } from './tasks/task-group.ts';

const GRACE_MS = 24 * 3_600_000;
/** No write of a single object takes this long. */
const TEMPORARY_FILE_AGE_MS = 3_600_000;
const DELETES_MAX = 8;

export interface PruneOptions extends BackupContext {
  /** The number of backups to keep of each cluster. */
  readonly keep: number;
  /** Keeps all backups of other clusters. */
  readonly clusterId?: string;
  /** Writes nothing, not even a lock. */
  readonly isDryRun?: boolean;
  /** How long the chunks of an interrupted backup stay for the next attempt. */
  readonly graceMs?: number;
}

export interface PruneResult {
  /** Oldest first, like `deleted`. */
  readonly kept: readonly BackupSummary[];
  readonly deleted: readonly BackupSummary[];
  /** These are kept too. */
  readonly unreadable: readonly UnreadableBackup[];
  readonly deletedChunks: number;
  readonly freedBytes: number;
  /** Why no chunk was deleted, as a message. During a backup, no manifest is deleted either. */
  readonly chunksKeptBecause: string | undefined;
}

interface Selection extends Pick<PruneResult, 'kept' | 'deleted' | 'unreadable'> {
  readonly chunksOfKept: ReadonlySet<string>;
  readonly chunksOfDeleted: ReadonlySet<string>;
}

export function pruneBackups(options: PruneOptions): Promise<PruneResult> {
  return cancellable(options.signal, async () => {
    const { keep, clock } = options;
    if (!Number.isSafeInteger(keep) || keep < 1) {
      throw new MatrixError('INVALID_ARGUMENT', `Cannot keep ${keep} backups: keep at least 1`);
    }
    if (!(await isLocation(options))) {
      const nothing = { kept: [], deleted: [], unreadable: [], deletedChunks: 0, freedBytes: 0 };
      return { ...nothing, chunksKeptBecause: undefined };
    }
    if (options.isDryRun === true) {
      return prune(options, { now: clock.wallNow(), conflict: undefined, lock: undefined });
    }
    const lock = new LocationLock(options, 'prune');
    try {
      const survey = await lock.acquire();
      // The backup need not wait for a prune that deletes nothing.
      if (survey.conflict !== undefined) await lock.release();
      return await prune(options, { ...survey, lock });
    } finally {
      await lock.release();
    }
  });
}

/** Manifests are listed after the locks, so a backup shows up in at least one of the two. */
async function prune(
  options: PruneOptions,
  { now, conflict, lock }: LockSurvey & { readonly lock: LocationLock | undefined },
): Promise<PruneResult> {
  const { store, signal } = options;
  // A running backup may withdraw its manifest, so that manifest must not displace another.
  const keep = conflict === undefined ? options.keep : Number.POSITIVE_INFINITY;
  const selection = await select({ ...options, keep });
  const { kept, deleted, unreadable } = selection;
  const chunksKeptBecause = reasonToKeepChunks(unreadable, conflict);
  const garbage =
    chunksKeptBecause === undefined ? await findGarbage(options, { selection, now }) : [];
  if (lock !== undefined) {
    // A store may retry a delete for longer than the lock lasts.
    const checkLock = (): void => {
      if (lock.isHeld) return;
      const text = `Stopped deleting, because the lock in ${store.location} was not refreshed in time: prune again`;
      throw new MatrixError('UNAVAILABLE', text);
    };
    for (const { name } of deleted) await store.delete(manifestObject(name), signal, checkLock);
    const tasks = { items: garbage, tasksMax: DELETES_MAX, signal };
    await forEachConcurrently(tasks, ({ name }, signal) => store.delete(name, signal, checkLock));
  }
  const deletedChunks = garbage.filter(({ name }) => chunkIdOf(name) !== undefined).length;
  const freedBytes = sizeOf(garbage);
  return { kept, deleted, unreadable, deletedChunks, freedBytes, chunksKeptBecause };
}

/** A mistyped location must not be created by the lock. */
async function isLocation({ store, signal }: BackupContext): Promise<boolean> {
  for (const prefix of [MANIFESTS, CHUNKS]) {
    for await (const _ of store.list(prefix, signal)) return true;
  }
  return false;
}

async function select(options: PruneOptions): Promise<Selection> {
  const names = await listBackupNames(options);
  const stored = await listChunks(options);
  const kept: BackupSummary[] = [];
  const deleted: BackupSummary[] = [];
  const unreadable: UnreadableBackup[] = [];
  const chunksOfKept = new Set<string>();
  const chunksOfDeleted = new Set<string>();
  const counts = new Map<string, number>();
  for (const name of names.toReversed()) {
    const manifest = await readManifest(options, name).catch(asResult);
    if (manifest instanceof BackupError) {
      // Another prune may have deleted it, but a storage that still lists it contradicts itself.
      const isGone =
        manifest.reason === 'missing' && !(await listBackupNames(options)).includes(name);
      if (!isGone) unreadable.unshift({ name, error: manifest });
      continue;
    }
    const { summary } = manifest;
    const chunks = chunksOf(manifest);
    const count = counts.get(summary.clusterId) ?? 0;
    const isExempt = (options.clusterId ?? summary.clusterId) !== summary.clusterId;
    const isKept = isExempt || count < options.keep;
    (isKept ? kept : deleted).unshift(summary);
    for (const { id } of chunks) (isKept ? chunksOfKept : chunksOfDeleted).add(id);
    if (chunks.every(({ id, storedBytes }) => stored.get(id) === storedBytes)) {
      counts.set(summary.clusterId, count + 1);
    } else if (isKept) {
      // A broken backup must not displace the last good one.
      notify(options, `Backup ${name} does not count, because chunks are missing or changed size`);
    }
  }
  const keyError = unreadable.find(({ error }) => error.code === 'INVALID_ARGUMENT')?.error;
  if (kept.length === 0 && keyError !== undefined) throw keyError;
  return { kept, deleted, unreadable, chunksOfKept, chunksOfDeleted };
}

function reasonToKeepChunks(
  [unreadable]: readonly UnreadableBackup[],
  conflict: string | undefined,
): string | undefined {
  if (conflict !== undefined) {
    return `Nothing is deleted while a backup is running (${conflict}). Prune again when it has ended`;
  }
  if (unreadable === undefined) return undefined;
  const { text, object } = unreadable.error;
  return `No chunk is deleted while a manifest is unreadable. ${text}. Delete ${object} if you do not need that backup`;
}

async function findGarbage(
  { store, signal, graceMs = GRACE_MS }: PruneOptions,
  { selection, now }: { readonly selection: Selection; readonly now: number },
): Promise<StoredObject[]> {
  const isGarbage = (object: StoredObject): boolean => {
    const ageMs = now - object.modifiedAt;
    const id = chunkIdOf(object.name);
    if (id !== undefined) {
      if (selection.chunksOfKept.has(id)) return false;
      return selection.chunksOfDeleted.has(id) || ageMs >= graceMs;
    }
    if (isTemporaryObject(object.name)) return ageMs >= TEMPORARY_FILE_AGE_MS;
    // Its holder may be alive and about to rewrite it, so an expired lock stays for a while too.
    return isExpiredLock(object, now - TEMPORARY_FILE_AGE_MS);
  };
  const garbage: StoredObject[] = [];
  for (const prefix of [CHUNKS, MANIFESTS, LOCKS]) {
    for await (const object of store.list(prefix, signal)) {
      if (isGarbage(object)) garbage.push(object);
    }
  }
  return garbage;
}
