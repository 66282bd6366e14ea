// Inspects the LevelDB tables of a running node. A stale read appears first at a key that starts a
// table (ADR 0036).

import { join } from 'node:path';
import { findFiles } from '../../../src/node/core/storage/level-files/database-files.ts';
import { BulkKeys } from './bulk-keys.ts';

export interface TableBorders {
  /** The bulk keys that start a table below level 0. */
  readonly indexes: readonly number[];
  readonly deepestLevel: number;
}

export async function readBorders(dataDirectory: string): Promise<TableBorders> {
  // A node that is starting or being wiped replaces its files while they are read.
  const files = await findFiles(join(dataDirectory, 'db')).catch(() => undefined);
  const tables = (files?.manifest.tables ?? []).filter(({ level }) => level > 0);
  return {
    indexes: tables.flatMap(({ smallestKey }) => BulkKeys.indexIn(smallestKey) ?? []),
    deepestLevel: Math.max(0, ...tables.map(({ level }) => level)),
  };
}
