// Deletes old or named backups. Manifests go first, so that an interrupted prune leaves only unused
// chunks.

import { invalid, MatrixError } from '../kernel/errors.ts';
import type { BackupContext } from './context.ts';
import {
  CHANGES,
  CHUNKS,
  chunkIdOf,
  MANIFESTS,
  manifestObject,
  type Timeline,
} from './format/object-names.ts';
import { sizeOf } from './location/chunks.ts';
import { LOCK_EXPIRY_MS, type LockSurvey } from './location/lock.ts';
import { listBackupNames, type UnreadableBackup } from './location/manifests.ts';
import { listTimelines } from './location/timelines.ts';
import { ChunkChecker } from './retention/chunk-checker.ts';
import { Deleter } from './retention/deleter.ts';
import { findGarbage } from './retention/find-garbage.ts';
import { pruneChanges } from './retention/prune-changes.ts';
import {
  type DeleteNamed,
  describeReaderLock,
  type Retention,
  type Selection,
  selectBackups,
} from './retention/select-backups.ts';
import { cancellable } from './tasks/cancellation.ts';

const GRACE_MS = 24 * 3_600_000;

export type PruneOptions = BackupContext &
  Retention & {
    /** Writes nothing, not even a lock. */
    readonly isDryRun?: boolean;
    /** How long the chunks of an interrupted backup stay. By default a day, or 0 on a full disk. */
    readonly graceMs?: number | undefined;
  };

export interface PruneResult extends Pick<Selection, 'kept' | 'deleted' | 'unreadable'> {
  readonly deletedChunks: number;
  /** The number of deleted segments of keyspace changes. Absent if there were none. */
  readonly deletedSegments?: number;
  readonly freedBytes: number;
  /** Why no chunk was deleted, as a message. During a backup, no manifest is deleted either. */
  readonly chunksKeptBecause: string | undefined;
}

type LockedResult = PruneResult & Pick<LockSurvey, 'now'>;

interface Locked extends LockSurvey {
  readonly deleter: Deleter;
  readonly checker: ChunkChecker;
  readonly timelines: readonly Timeline[];
}

export function pruneBackups(options: PruneOptions): Promise<PruneResult> {
  return cancellable(options.signal, async () => {
    await checkRetention(options);
    if (!(await isLocation(options))) {
      const nothing = { kept: [], deleted: [], unreadable: [], deletedChunks: 0, freedBytes: 0 };
      return { ...nothing, chunksKeptBecause: undefined };
    }
    const timelines = await listTimelines(options);
    const isDryRun = options.isDryRun === true;
    const checker = new ChunkChecker(options);
    if (!isDryRun && !('names' in options) && !('expired' in options)) {
      // This trial reads the chunks that the selection needs, so that no backup waits for them.
      const silent = { ...options, checker, onProgress: undefined };
      await selectBackups(silent, { conflict: undefined, readers: [], timelines });
    }
    const { now, ...result } = await pruneUnderLock(options, { timelines, checker });
    if (result.chunksKeptBecause !== undefined) return result;
    const { segments, sizeBytes } = await pruneChanges(options, {
      timelines,
      kept: result.kept,
      now,
      isDryRun,
    });
    const freedBytes = result.freedBytes + sizeBytes;
    return { ...result, ...(segments > 0 && { deletedSegments: segments }), freedBytes };
  });
}

/** Backups wait for this part. */
async function pruneUnderLock(
  options: PruneOptions,
  prepared: Pick<Locked, 'timelines' | 'checker'>,
): Promise<LockedResult> {
  const deleter = new Deleter(options);
  if (options.isDryRun === true) {
    const survey = await deleter.lock.survey(options.clock.wallNow());
    return prune(options, { ...survey, conflict: undefined, deleter, ...prepared });
  }
  try {
    const survey = await deleter.acquire();
    // The backup need not wait for a prune that deletes nothing.
    if (survey.conflict !== undefined) await deleter.lock.release();
    return await prune(options, { ...survey, deleter, ...prepared });
  } finally {
    await deleter.lock.release();
  }
}

async function prune(options: PruneOptions, locked: Locked): Promise<LockedResult> {
  const { now, conflict, deleter, checker } = locked;
  if ('names' in options) checkUnused(options, locked);
  const { graceMs = deleter.isFull ? 0 : GRACE_MS } = options;
  const selection = await selectBackups({ ...options, checker }, locked);
  const { kept, deleted, unreadable } = selection;
  let chunksKeptBecause = reasonToKeepChunks(unreadable, conflict);
  let garbage =
    chunksKeptBecause === undefined ? await findGarbage(options, { selection, now, graceMs }) : [];
  const known = new Set(namesOf([...kept, ...deleted, ...unreadable]));
  if (options.isDryRun !== true && conflict === undefined) {
    const { readers } = await deleter.lock.survey(now);
    // The selection takes time, and a reader may have begun meanwhile.
    if (readers.some(({ backup }) => namesOf(deleted).includes(backup))) {
      return await prune(options, { ...locked, readers: [...locked.readers, ...readers] });
    }
    await deleter.delete(namesOf(deleted).map(manifestObject), known);
    chunksKeptBecause ??= await findLateReader(selection, locked);
    if (chunksKeptBecause !== undefined) garbage = [];
    await deleter.delete(namesOf(garbage), known);
  }
  const deletedChunks = garbage.filter(({ name }) => chunkIdOf(name) !== undefined).length;
  const freedBytes = sizeOf(garbage);
  return { kept, deleted, unreadable, deletedChunks, freedBytes, chunksKeptBecause, now };
}

async function checkRetention(options: PruneOptions): Promise<void> {
  if ('names' in options) {
    const existing = await listBackupNames(options);
    const missing = options.names.find((name) => !existing.includes(name));
    if (missing === undefined) return;
    const text = `${options.store.location} has no backup ${JSON.stringify(missing)}: see \`mkv backup list\``;
    throw new MatrixError('NOT_FOUND', text);
  }
  if ('expired' in options) return;
  const { keep } = options;
  if (Number.isSafeInteger(keep) && keep >= 1) return;
  throw invalid(`Cannot keep ${keep} backups: keep at least 1`);
}

/** Whether it holds anything of a backup. Writing a lock would create a mistyped location. */
async function isLocation({ store, signal }: BackupContext): Promise<boolean> {
  for (const prefix of [MANIFESTS, CHUNKS, CHANGES]) {
    for await (const _ of store.list(prefix, signal)) return true;
  }
  return false;
}

function checkUnused({ names }: DeleteNamed, { conflict, readers }: LockSurvey): void {
  if (conflict !== undefined) throw new MatrixError('UNAVAILABLE', describeConflict(conflict));
  const reader = readers.find(({ backup }) => names.includes(backup));
  if (reader === undefined) return;
  const text = `Cannot delete backup ${reader.backup}: ${describeReaderLock(reader)}`;
  throw new MatrixError('PRECONDITION_FAILED', text);
}

function reasonToKeepChunks(
  [unreadable]: readonly UnreadableBackup[],
  conflict: string | undefined,
): string | undefined {
  if (conflict !== undefined) return describeConflict(conflict);
  if (unreadable === undefined) return undefined;
  return `No chunk is deleted while a manifest is unreadable. ${unreadable.error.text}. If you do not need backup ${unreadable.name}, remove it with \`mkv backup delete\``;
}

function describeConflict(conflict: string): string {
  return `Nothing is deleted while a backup is running (${conflict}). Try again when it has ended. If it was killed, its lock expires within ${LOCK_EXPIRY_MS / 60_000} min`;
}

/** Finds a reader of a deleted manifest. Readers lock before they read, so its lock exists now. */
async function findLateReader(
  { kept }: Selection,
  { deleter, now }: Locked,
): Promise<string | undefined> {
  const { readers } = await deleter.lock.survey(now);
  const late = readers.find(
    ({ backup, isRunning }) => isRunning && !namesOf(kept).includes(backup),
  );
  if (late === undefined) return undefined;
  return `No chunk is deleted while the deleted backup ${late.backup} is still being read (${late.object}). Prune again when that has ended`;
}

function namesOf(items: readonly { readonly name: string }[]): string[] {
  return items.map(({ name }) => name);
}
