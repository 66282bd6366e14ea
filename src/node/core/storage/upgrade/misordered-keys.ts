// Finds the keys that LevelDB 1.20 has misordered in a database that was written under snapshots
// (ADR 0036). A `get` stops at the first version that it finds from level 0 downwards, so it is
// wrong when an older version is above a newer one. It will become wrong when the versions of a key
// are split between two tables of a level, because a compaction may move only the newer one down.
//
// The check reads the tables itself, before LevelDB opens them: an iterator does not show deleted
// keys, and a compaction may drop the tombstone that proves that a key was deleted.

import { join } from 'node:path';
import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { mapKeyBytes } from '../../../../lib/kernel/bytes.ts';
import type { WriteOperation } from '../engine.ts';
import { type DatabaseFiles, recordsOf } from '../level-files/database-files.ts';
import { keysOf } from '../level-files/write-batch.ts';
import { blocksOf, inKeyOrder, type Version } from './table-entries.ts';

/** The writes that put the newest version of each misordered key on top. Reads all tables. */
export async function findRepairs(files: DatabaseFiles): Promise<WriteOperation[]> {
  const repairs = await findInSortedLevels(files);
  if (repairs.size === 0) return [];
  // Level 0 and the logs are newer than all other levels. A key in them is already repaired.
  const level0 = files.manifest.tables.filter(({ level }) => level === 0);
  for await (const block of blocksOf(files, level0)) {
    for (const { key } of block) repairs.delete(key);
  }
  for (const log of files.logs) {
    for await (const key of loggedKeys(join(files.directory, log))) repairs.delete(key);
  }
  return [...repairs.values()];
}

async function findInSortedLevels(files: DatabaseFiles): Promise<Map<string, WriteOperation>> {
  const tables = files.manifest.tables.filter(({ level }) => level > 0);
  const cursors = [...Map.groupBy(tables, ({ level }) => level)]
    .sort(([a], [b]) => a - b)
    .map(([, level]) => new Cursor(blocksOf(files, inKeyOrder(level))));
  try {
    return await compareLevels(cursors);
  } finally {
    for (const cursor of cursors) await cursor.close();
  }
}

/** Merges the levels, given from the top down, and checks all versions of one key at a time. */
async function compareLevels(cursors: readonly Cursor[]): Promise<Map<string, WriteOperation>> {
  for (const cursor of cursors) await cursor.nextBlock();
  const repairs = new Map<string, WriteOperation>();
  for (let key = lowestKey(cursors); key !== undefined; key = lowestKey(cursors)) {
    let above: Version | undefined;
    let newest: Version | undefined;
    let isMisordered = false;
    for (const cursor of cursors) {
      for (let version = cursor.current; version?.key === key; version = cursor.current) {
        isMisordered ||= above !== undefined && isOutOfOrder(above, version);
        above = version;
        if (newest === undefined || version.sequence > newest.sequence) newest = version;
        if (cursor.next()) continue;
        // The next block may reuse the memory of this value.
        newest = { ...newest, value: newest.value && Buffer.from(newest.value) };
        await cursor.nextBlock();
      }
    }
    if (isMisordered && newest !== undefined) repairs.set(key, rewrite(newest));
  }
  return repairs;
}

/** `below` is the next version of the key in the order in which a `get` searches. */
function isOutOfOrder(above: Version, below: Version): boolean {
  const isSplit = above.table !== below.table && above.table.level === below.table.level;
  return isSplit || above.sequence < below.sequence;
}

function rewrite({ key, value }: Version): WriteOperation {
  if (value === undefined) return { type: 'delete', key: mapKeyBytes(key) };
  return { type: 'put', key: mapKeyBytes(key), value: Buffer.from(value) };
}

function lowestKey(cursors: readonly Cursor[]): string | undefined {
  let lowest: string | undefined;
  for (const { current } of cursors) {
    if (current !== undefined && (lowest === undefined || current.key < lowest))
      lowest = current.key;
  }
  return lowest;
}

async function* loggedKeys(path: string): AsyncGenerator<string> {
  try {
    for await (const batch of recordsOf(path)) yield* keysOf(batch);
  } catch (error) {
    // The inspection has reported a corrupt log as lost writes, so all replicas will be replaced.
    if (!(error instanceof DecodeError)) throw error;
  }
}

/** Steps through a level synchronously, except between blocks. */
class Cursor {
  readonly #blocks: AsyncGenerator<readonly Version[], void>;
  #block: readonly Version[] = [];
  #at = 0;

  constructor(blocks: AsyncGenerator<readonly Version[], void>) {
    this.#blocks = blocks;
  }

  /** Undefined at the end of the level. */
  get current(): Version | undefined {
    return this.#block[this.#at];
  }

  /** False at the end of the block. */
  next(): boolean {
    this.#at += 1;
    return this.#at < this.#block.length;
  }

  /** Overwrites the values of earlier versions. */
  async nextBlock(): Promise<void> {
    this.#block = (await this.#blocks.next()).value ?? [];
    this.#at = 0;
  }

  async close(): Promise<void> {
    await this.#blocks.return();
  }
}
