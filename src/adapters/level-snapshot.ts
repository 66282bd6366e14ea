// The explicit snapshots of a database. One that fits one page is copied, because a store keeps
// only 64 snapshots for all clients.

import { AbstractSnapshot } from 'abstract-level';
import type { Client, Item } from '../client/connect.ts';
import type { ScanRequest } from '../lib/api/kv/kv-types.ts';
import { type KeyRange, rangeContains, toMapKey } from '../lib/kernel/bytes.ts';

export type Entry = Pick<Item, 'key' | 'value'>;

/** A range at one point in time. The caller owns the bytes that it reads. */
export interface View {
  getMany(keys: readonly Uint8Array[]): Promise<readonly (Entry | undefined)[]>;
  scan(scan: ScanRequest): AsyncIterableIterator<Entry>;
  close(): Promise<void>;
}

const PAGE_ENTRIES = 1000;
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

  async _close(): Promise<void> {
    // Ignore a failure to open the view, because the reads report it.
    const view = await this.view.catch(() => undefined);
    await view?.close();
  }
}

export async function openView(client: Client, range: KeyRange): Promise<View> {
  const page = await readSmallRange(client, range);
  return page === undefined ? await client.snapshot(range) : viewOf(page);
}

/** Returns undefined if the entries are too many or too large to keep. */
async function readSmallRange(client: Client, range: KeyRange): Promise<Entry[] | undefined> {
  const entries: Entry[] = [];
  let bytes = 0;
  for await (const entry of client.scan({ ...range, limit: PAGE_ENTRIES, snapshot: true })) {
    bytes += entry.key.length + entry.value.length;
    if (bytes > PAGE_BYTES) return undefined;
    entries.push(entry);
  }
  return entries.length < PAGE_ENTRIES ? entries : undefined;
}

function viewOf(page: readonly Entry[]): View {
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

function copy({ key, value }: Entry): Entry {
  return { key: Buffer.from(key), value: Buffer.from(value) };
}
