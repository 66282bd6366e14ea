// LevelDB does not sync its first manifest (google/leveldb#189), so a power loss during the first
// start can leave files that it cannot open. They hold no data, and are removed.

import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { namesIn } from './database-files.ts';

/** The files that LevelDB's first open creates. Every completed start adds other files. */
const LEFTOVER = /^(CURRENT|MANIFEST-00000[12]|00000[12]\.dbtmp|000003\.log)$/;
/** The lock and the info logs. */
const UNRELATED = /^(LOCK|LOG(\..+)?)$/;

/** The files to remove; none when the directory has ever held data. */
export async function leftoversOfFirstStart(directory: string): Promise<string[]> {
  const names = (await namesIn(directory)).filter((name) => !UNRELATED.test(name));
  if (!names.every((name) => LEFTOVER.test(name))) return [];
  const log = names.find((name) => name.endsWith('.log'));
  if (log !== undefined && (await stat(join(directory, log))).size > 0) return [];
  return names.map((name) => join(directory, name));
}
