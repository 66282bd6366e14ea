// The write counter of storage format 1, which counted only database writes. Its file is never
// updated. Otherwise an old release would find writes missing and record a loss before it notices
// that the format is too new for it.

import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { readSlots } from '../write-counter.ts';

const NAME = 'TALLY';

/** 0 if the directory never had that format. */
export async function oldWriteCount(directory: string): Promise<number> {
  const file = await open(join(directory, NAME), 'r').catch(() => undefined);
  if (file === undefined) return 0;
  try {
    return Math.max(...(await readSlots(file)));
  } finally {
    await file.close();
  }
}
