// Reads keys with scans and writes them with batches. `/v1/kv/{key}` cannot address every key from
// a browser, which resolves `.` and `..` in a path even if they are percent-encoded.

import { type Bytes, base64Bytes, toBase64, toPercent } from '../model/bytes.ts';
import { request } from './request.ts';

export interface ListedKey {
  readonly key: Bytes;
  readonly version: number;
}

export interface Entry extends ListedKey {
  readonly value: Bytes;
}

export interface KeyPage {
  readonly keys: readonly ListedKey[];
  /** The first key of the next page. */
  readonly next: Bytes | undefined;
}

const PAGE_KEYS = 50;

export async function listKeys(range: { prefix: Bytes; start: Bytes }): Promise<KeyPage> {
  const query = `keysOnly=true&prefix=${toPercent(range.prefix)}&start=${toPercent(range.start)}`;
  const keys = await scan(query, PAGE_KEYS + 1);
  return { keys: keys.slice(0, PAGE_KEYS), next: keys[PAGE_KEYS]?.key };
}

export async function readKey(key: Bytes): Promise<Entry | undefined> {
  const [entry] = await scan(`start=${toPercent(key)}&end=${toPercent(key)}%00`, 1);
  return entry;
}

/** Writes only if the key has `version`, where 0 means absent. Returns the new version. */
export async function putKey({ key, value, version }: Entry): Promise<number> {
  const condition = version === 0 ? 'absent' : version;
  return await write({ type: 'put', key: toBase64(key), value: toBase64(value), if: condition });
}

/** Deletes only if the key has `version`. */
export async function deleteKey({ key, version }: ListedKey): Promise<void> {
  await write({ type: 'delete', key: toBase64(key), if: version });
}

async function write(operation: object): Promise<number> {
  const body = { writes: [{ ...operation, encoding: 'base64' }] };
  const call = { method: 'POST', body } as const;
  const { results } = await request<{ results: [{ version: number }] }>('batch', call);
  return results[0].version;
}

interface Page {
  readonly items: readonly { key: string; value?: string; version: number }[];
  readonly next?: string;
}

/** A page of the API can be short or empty although more keys follow. */
async function scan(query: string, limit: number): Promise<readonly Entry[]> {
  const entries: Entry[] = [];
  let next: string | undefined;
  do {
    const position = next === undefined ? '' : `&continue=${encodeURIComponent(next)}`;
    const page = await request<Page>(`kv?${query}&encoding=base64&limit=${limit}${position}`);
    for (const { key, value = '', version } of page.items) {
      entries.push({ key: base64Bytes(key), value: base64Bytes(value), version });
    }
    next = page.next;
  } while (next !== undefined && entries.length < limit);
  return entries.slice(0, limit);
}
