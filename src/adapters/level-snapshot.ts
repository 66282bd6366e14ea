// Views of a range at one point in time. A range that fits one page is copied, because a store
// keeps only 64 snapshots for all clients.

import { AbstractSnapshot } from 'abstract-level';
import { type Client, type Item, MatrixError } from '../client/connect.ts';
import type { ScanRequest } from '../lib/api/kv/kv-types.ts';
import { type KeyRange, rangeContains, toMapKey } from '../lib/kernel/bytes.ts';

export type Entry = Pick<Item, 'key' | 'value'>;

/** A range at one point in time. The caller owns the bytes that it reads. */
export interface View {
  getMany(keys: readonly Uint8Array[]): Promise<readonly (Entry | undefined)[]>;
  scan(scan: ScanRequest): AsyncIterableIterator<Entry>;
  close(): Promise<void>;
}

export const PAGE_ENTRIES = 1000;
const PAGE_BYTES = 2 ** 20;

/** The declared type lacks the options of the constructor. */
const OwnedSnapshot: new (options: object) => AbstractSnapshot = AbstractSnapshot;

export class LevelSnapshot extends OwnedSnapshot {
  readonly database: object;
  readonly view: Promise<View>;

  constructor(options: object, source: Pick<LevelSnapshot, 'database' | 'view'>) {
    super(options);
    this.database = source.database;
    this.view = source.view;
  }

  async getMany(keys: readonly Uint8Array[]): Promise<readonly (Entry | undefined)[]> {
    // In `has` and `hasMany`, abstract-level drops its reference before the read has finished.
    this.ref();
    return await this.view.then((view) => view.getMany(keys)).finally(() => this.unref());
  }

  _close(): Promise<void> {
    return closeView(this.view);
  }
}

export async function openView(
  client: Client,
  { start, end, keysOnly = false }: KeyRange & { readonly keysOnly?: boolean },
): Promise<View> {
  const scan = { start, end, keysOnly, reverse: false, limit: PAGE_ENTRIES };
  const page = await readPage(client, scan);
  if (page !== undefined && page.length < PAGE_ENTRIES) return viewOf(page);
  return await client.snapshot({ start, end });
}

export async function closeView(opening: Promise<View> | undefined): Promise<void> {
  // Ignore a failure to open the view, because the reads report it.
  const view = await opening?.catch(() => undefined);
  await view?.close();
}

/** Returns the entries in ascending order, or undefined if they are too large to keep. */
export async function readPage(client: Client, scan: ScanRequest): Promise<Entry[] | undefined> {
  const entries: Entry[] = [];
  let bytes = 0;
  for await (const entry of client.scan({ ...scan, snapshot: true })) {
    bytes += entry.key.length + entry.value.length;
    if (bytes > PAGE_BYTES) return undefined;
    entries.push(entry);
  }
  return scan.reverse ? entries.reverse() : entries;
}

export function viewOf(page: readonly Entry[]): View {
  let byKey: ReadonlyMap<string, Entry> | undefined;
  return {
    getMany(keys) {
      byKey ??= new Map(page.map((entry) => [toMapKey(entry.key), entry]));
      const found = keys.map((key) => byKey?.get(toMapKey(key)));
      return Promise.resolve(found.map((entry) => entry && copy(entry)));
    },
    async *scan(scan) {
      const found = page.filter(({ key }) => rangeContains(scan, key));
      if (scan.reverse) found.reverse();
      for (const entry of found.slice(0, scan.limit)) yield copy(entry);
    },
    close: () => Promise.resolve(),
  };
}

/** Reads any number of keys in the range at one point in time. */
export async function getAtomically(
  client: Client,
  { keys, ...range }: KeyRange & { readonly keys: readonly Uint8Array[] },
): Promise<readonly (Entry | undefined)[]> {
  try {
    return await client.getMany(keys, { atomic: true });
  } catch (error) {
    if (MatrixError.from(error).code !== 'TOO_LARGE') throw error;
  }
  const snapshot = await client.snapshot(range);
  return await snapshot.getMany(keys).finally(() => snapshot.close());
}

function copy({ key, value }: Entry): Entry {
  return { key: Buffer.from(key), value: Buffer.from(value) };
}
