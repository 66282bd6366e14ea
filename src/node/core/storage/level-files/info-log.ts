// Preserves LevelDB's info log. LevelDB renames LOG to LOG.old on every open, and a startup opens
// the database several times to test its lock. That would discard the log of the previous run,
// which shows what LevelDB did before a crash.

import { link, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';

const LAST = { name: 'LOG', held: 'LOG.last' };
const BEFORE = { name: 'LOG.old', held: 'LOG.before' };

/**
 * After `open` succeeds, the log of the previous run is LOG.old. If it fails, both files are
 * restored, also for another process that is writing to them.
 */
export async function keepInfoLogs<Result>(
  directory: string,
  open: () => Promise<Result>,
): Promise<Result> {
  const move = (from: string, to: string): Promise<void> =>
    quietly(() => rename(join(directory, from), join(directory, to)));
  for (const { name, held } of [LAST, BEFORE]) {
    // If the link exists, a killed startup left the log of the previous run there. Keep it.
    await quietly(() => link(join(directory, name), join(directory, held)));
  }
  try {
    const result = await open();
    await move(LAST.held, BEFORE.name);
    await quietly(() => rm(join(directory, BEFORE.held)));
    return result;
  } catch (error) {
    for (const { name, held } of [LAST, BEFORE]) await move(held, name);
    throw error;
  }
}

/**
 * Info logs must not prevent a startup. They may not exist yet, or hard links may be unsupported.
 */
async function quietly(work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch {
    // LevelDB still writes its current log.
  }
}
