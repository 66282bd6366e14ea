// Opens LevelDB only after its files have been checked (ADR 0016).

import { DecodeError } from '../../../kernel/byte-codec.ts';
import type { Observer } from '../../../kernel/observer.ts';
import { openFailure } from '../engine-errors.ts';
import { keepInfoLogs } from '../level-files/info-log.ts';
import { inspectFiles } from '../level-files/inspection.ts';
import { LevelDatabase, type LevelDatabaseOptions } from './level-database.ts';

export interface OpenOptions extends LevelDatabaseOptions {
  readonly observer: Observer;
  /**
   * Synced writes are missing, though all that is left is sound. Called before the database is
   * opened, which removes the traces. Without it such a database is refused as damaged.
   */
  readonly onLoss?: (reason: string) => Promise<void>;
}

/** Fails with a MatrixError that tells the operator what to do. */
export function openDatabase(options: OpenOptions): Promise<LevelDatabase> {
  const { directory } = options;
  return keepInfoLogs(directory, async () => {
    await LevelDatabase.requireUnlocked(directory);
    try {
      await requireIntact(options);
      return await LevelDatabase.open(options);
    } catch (cause) {
      // A process that opened the database in the meantime changes its files while they are read.
      await LevelDatabase.requireUnlocked(directory);
      throw openFailure(directory, cause);
    }
  });
}

async function requireIntact({ directory, onLoss }: OpenOptions): Promise<void> {
  const loss = await inspectFiles(directory);
  if (loss === undefined) return;
  await LevelDatabase.requireUnlocked(directory);
  if (onLoss === undefined) throw new DecodeError(loss);
  await onLoss(loss);
}
