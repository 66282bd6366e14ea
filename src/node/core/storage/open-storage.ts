// Opens a node's storage stack: the WAL and its write counter, the blob files, and LevelDB.

import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { DEFAULT_DISK_THRESHOLDS } from '../../../lib/kernel/cluster/disk-level.ts';
import { CorruptionError } from '../../../lib/kernel/corruption.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import { SystemRandom } from '../../../lib/kernel/random.ts';
import { BlobEngine, blobLimitsFor } from './blob-engine/blob-engine.ts';
import { DiskBlobFiles } from './blob-engine/blob-files.ts';
import { paceBufferCollection } from './buffer-garbage.ts';
import { openRecord } from './checksum.ts';
import type { Engine } from './engine.ts';
import { openFailure } from './engine-errors.ts';
import { type SpareBytes, spareBytesOf } from './engine-snapshot-space.ts';
import { unlessMissing, writeDurably } from './files.ts';
import { identKey } from './keys.ts';
import { LevelEngine, type LevelEngineOptions, tuningFor } from './level-engine.ts';
import { LoggedEngine } from './logged-engine/logged-engine.ts';
import { lossRecord } from './loss-record.ts';
import { openLogFiles } from './segment-log/log-files.ts';
import { trimLogFiles } from './segment-log/trim-log-files.ts';
import { oldWriteCount } from './upgrade/old-write-count.ts';
import { upgradedAt } from './upgrade/order-marker.ts';
import { WriteCounterFile } from './write-counter.ts';

/**
 * A file that describes missing synced writes, from their detection until the database has the loss
 * record. Opening the database removes all evidence of the loss, so without this file a crash in
 * between would hide it.
 */
const LOSS_NOTE = 'LOSS';
const RECENT_MS = 24 * 3_600_000;

export interface StorageOptions extends Omit<LevelEngineOptions, 'onLoss' | 'spareBytes'> {
  readonly clock: Clock;
  /** The capacity of the volume. File sizes scale down on a small one. */
  readonly capacityBytes?: number;
  /** Free space on the volume. Unlimited by default. */
  readonly freeBytes?: () => Promise<number>;
  /** The disk usage at which the store rejects new data. */
  readonly fullPercent?: number;
  /** Set by the code that owns the process. It allows changing V8's GC flags for buffers. */
  readonly v8Version?: string | undefined;
  /** Reports that a background write to the database failed. The process must exit. */
  readonly onFailure?: (error: MatrixError) => void;
}

/**
 * Opens the storage in `directory`, or creates it. Fails with UNAVAILABLE (locked or not writable),
 * DISK_FULL or INTERNAL (corrupt), with a message for the administrator. A database that has lost
 * synced writes but is otherwise intact is opened and gets a loss record (`loss-record.ts`).
 */
export async function openStorage(options: StorageOptions): Promise<Engine> {
  const { directory, clock, onFailure, capacityBytes = 0 } = options;
  // Some network mounts report zeros, which does not mean that they are full.
  const freeBytes = capacityBytes === 0 ? undefined : options.freeBytes;
  const { tuning = tuningFor(capacityBytes) } = options;
  const { fileBytes: segmentBytes } = tuning;
  const checkpointBytes = segmentBytes && segmentBytes / 2;
  const onBuffers = paceBufferCollection(options.v8Version ?? '');
  const onLoss = (reason: string): Promise<void> => writeLossNote(directory, reason);
  const spareBytes = freeBytes && spareSpaceOf(freeBytes, options);
  const level = await openLevel({ ...options, tuning, onLoss, spareBytes });
  const opened: { close(): Promise<void> }[] = [level];
  try {
    const database = await BlobEngine.open({
      name: directory,
      database: level,
      clock,
      log: options.observer.log,
      spareBytes,
      onLoss,
      onFailure,
      files: new DiskBlobFiles(directory, clock, onBuffers),
      limits: blobLimitsFor(capacityBytes),
    });
    opened.unshift(database);
    const writeCounter = await WriteCounterFile.open(
      directory,
      clock,
      await oldWriteCount(directory),
    );
    opened.unshift(writeCounter);
    const files = await openLogFiles(directory);
    opened.unshift(files);
    const engine = await LoggedEngine.open({
      name: directory,
      database,
      files,
      writeCounter,
      clock,
      random: new SystemRandom(),
      onLoss,
      onLogged: onBuffers,
      metrics: options.observer.metrics,
      ...(freeBytes !== undefined && { freeBytes }),
      ...(onFailure !== undefined && { onFailure }),
      ...(segmentBytes !== undefined && { segmentBytes }),
      ...(checkpointBytes !== undefined && { checkpointBytes }),
    });
    opened.unshift(engine);
    const loss = await readLossNote(directory);
    requireIdentity(engine, loss);
    if (loss !== undefined) await recordLoss(engine, { loss, options });
    return engine;
  } catch (cause) {
    for (const part of opened) await part.close();
    throw openFailure(directory, cause);
  }
}

/**
 * True for a day after an upgrade from an older version. Only a consistency check reveals what that
 * version misread, and a restart must not cancel the check (ADR 0036).
 */
export async function isRecentlyUpgraded(directory: string, clock: Clock): Promise<boolean> {
  const wallMs = await upgradedAt(directory);
  return wallMs !== undefined && clock.wallNow() - wallMs < RECENT_MS;
}

/** Unknown free space counts as enough. */
function spareSpaceOf(
  measure: () => Promise<number>,
  { capacityBytes = 0, fullPercent = DEFAULT_DISK_THRESHOLDS.fullPercent }: StorageOptions,
): SpareBytes {
  return async () => {
    const freeBytes = await measure().catch(() => Number.POSITIVE_INFINITY);
    return spareBytesOf({ capacityBytes, freeBytes }, fullPercent);
  };
}

/**
 * Trims the WAL and retries on DISK_FULL. That is safe: LevelDB takes its lock before it writes, so
 * DISK_FULL proves that no other process has the directory.
 */
async function openLevel(options: LevelEngineOptions): Promise<LevelEngine> {
  try {
    return await LevelEngine.open(options);
  } catch (error) {
    if (!(error instanceof MatrixError) || error.code !== 'DISK_FULL') throw error;
    const { directory, observer } = options;
    observer.log.warn({ directory }, 'Disk is full; releasing the preallocated space of the WAL');
    await trimLogFiles(directory).catch(() => Promise.reject(error));
    return await LevelEngine.open(options);
  }
}

/** A node whose identity record is corrupt or lost cannot continue as the same store. */
function requireIdentity(engine: Engine, loss: string | undefined): void {
  const ident = engine.get(identKey());
  if (ident !== undefined) openRecord(identKey(), ident);
  else if (loss !== undefined)
    throw new CorruptionError(`${loss}; the identity of the node is lost`);
}

async function recordLoss(
  engine: Engine,
  { loss, options }: { readonly loss: string; readonly options: StorageOptions },
): Promise<void> {
  const { directory, observer } = options;
  observer.log.error({ directory, loss }, 'Disk has lost synced writes');
  await engine.write([lossRecord({ reason: loss, before: NO_ID })]);
  await rm(join(directory, LOSS_NOTE), { force: true });
}

/** Resolves when the note is durable. */
export function writeLossNote(directory: string, reason: string): Promise<void> {
  return writeDurably(join(directory, LOSS_NOTE), reason);
}

function readLossNote(directory: string): Promise<string | undefined> {
  return unlessMissing(readFile(join(directory, LOSS_NOTE), 'utf8'));
}
