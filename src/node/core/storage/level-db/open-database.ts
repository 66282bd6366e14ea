// Opens LevelDB only after its files have been checked (ADR 0016), and repairs the keys that older
// versions of MatrixKV left misordered (ADR 0036).

import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import type { WriteOperation } from '../engine.ts';
import { openFailure } from '../engine-errors.ts';
import { syncDirectory } from '../files.ts';
import { END_KEY } from '../keys.ts';
import { type DatabaseFiles, findFiles } from '../level-files/database-files.ts';
import { leftoversOfFirstStart } from '../level-files/first-start.ts';
import { keepInfoLogs } from '../level-files/info-log.ts';
import { inspectFiles } from '../level-files/inspection.ts';
import { findRepairs } from '../upgrade/misordered-keys.ts';
import { isMarkedOrdered, markOrdered, markUpgraded } from '../upgrade/order-marker.ts';
import { LevelDatabase, type LevelDatabaseOptions } from './level-database.ts';

export interface OpenOptions extends LevelDatabaseOptions {
  readonly observer: Observer;
  /**
   * Called if synced writes are missing but the remaining data is intact. It runs before the
   * database is opened, which removes the evidence. Without it, such a database is rejected as
   * corrupt.
   */
  readonly onLoss?: (reason: string) => Promise<void>;
}

/** Fails with a MatrixError that includes the remedy. */
export function openDatabase(options: OpenOptions): Promise<LevelDatabase> {
  const { directory } = options;
  return keepInfoLogs(directory, async () => {
    await LevelDatabase.requireUnlocked(directory);
    try {
      return await checkAndOpen(options);
    } catch (cause) {
      // A process that opened the database in the meantime changes its files while they are read.
      await LevelDatabase.requireUnlocked(directory);
      throw openFailure(directory, cause);
    }
  });
}

async function checkAndOpen(options: OpenOptions): Promise<LevelDatabase> {
  const { directory } = options;
  const files = await findFilesOrReset(directory);
  if (files !== undefined) await requireIntact(files, options);
  const repairs = files === undefined ? [] : await repairsFor(files, options);
  const database = await LevelDatabase.open(options);
  try {
    // LevelDB syncs neither the rename of CURRENT nor the entry of a new directory.
    await syncDirectory(directory);
    if (files === undefined) await syncDirectory(dirname(directory));
    await database.write([...repairs, { type: 'put', key: END_KEY, value: EMPTY }]);
    await markOrdered(directory);
    return database;
  } catch (error) {
    await database.close();
    throw error;
  }
}

/** A directory that never held data is a new directory, whatever state its files are in. */
async function findFilesOrReset(directory: string): Promise<DatabaseFiles | undefined> {
  const leftovers = await leftoversOfFirstStart(directory);
  if (leftovers.length === 0) return findFiles(directory);
  await LevelDatabase.requireUnlocked(directory);
  for (const path of leftovers) await rm(path);
  return undefined;
}

async function requireIntact(files: DatabaseFiles, { onLoss }: OpenOptions): Promise<void> {
  const loss = await inspectFiles(files);
  if (loss === undefined) return;
  await LevelDatabase.requireUnlocked(files.directory);
  if (onLoss === undefined) throw new DecodeError(loss);
  await onLoss(loss);
}

async function repairsFor(files: DatabaseFiles, options: OpenOptions): Promise<WriteOperation[]> {
  if (await isMarkedOrdered(files)) return [];
  const { directory, observer } = options;
  const bytes = files.manifest.tables.reduce((sum, { size }) => sum + size, 0);
  observer.log.info({ directory, bytes }, 'Checking LevelDB for misordered keys');
  const repairs = await findRepairs(files);
  if (repairs.length > 0) {
    observer.log.warn({ directory, keys: repairs.length }, 'Repairing misordered keys');
  }
  await markUpgraded(directory);
  return repairs;
}
