// Reads keys with scans and writes them with batches. `/v1/kv/{key}` cannot address every key from
// a browser, which resolves `.` and `..` in a path even if they are percent-encoded.

import { type Bytes, base64Bytes, toBase64, toPercent } from '../model/bytes.ts';
import { type KeyRange, rangeOfPage } from '../model/key-range.ts';
import type { Lifetime } from '../model/lifetime.ts';
import { request } from './request.ts';

export interface ListedKey extends Lifetime {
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
  readonly range: KeyRange;
}

export interface PageStart {
  readonly prefix: Bytes;
  /** Empty for the first page. */
  readonly start: Bytes;
}

export interface Put {
  readonly key: Bytes;
  readonly value: Bytes;
  /** The version that the key must have, where 0 means absent. */
  readonly version: number;
  /** Ignored with `keepTtl`. */
  readonly ttlMs: number | undefined;
  /** The key keeps its TTL or lease. */
  readonly keepTtl: boolean;
}

export const PAGE_KEYS = 50;

export async function listKeys(range: PageStart): Promise<KeyPage> {
  const query = `keysOnly=true&prefix=${toPercent(range.prefix)}&start=${toPercent(range.start)}`;
  return pageOf(await scan(query, PAGE_KEYS + 1), range);
}

/** `keys` includes the first key of the next page, if there is one. */
export function pageOf(keys: readonly ListedKey[], range: PageStart): KeyPage {
  const next = keys[PAGE_KEYS]?.key;
  return { keys: keys.slice(0, PAGE_KEYS), next, range: rangeOfPage({ ...range, next }) };
}

/** Does not transfer the value again if the key still has the version of `known`. */
export async function readKey(key: Bytes, known?: Entry): Promise<Entry | undefined> {
  const query = `start=${toPercent(key)}&end=${toPercent(key)}%00`;
  if (known !== undefined) {
    const [listed] = await scan(`${query}&keysOnly=true`, 1);
    if (listed === undefined) return undefined;
    if (listed.version === known.version) return { ...listed, value: known.value };
  }
  const [entry] = await scan(query, 1);
  return entry;
}

/** Returns the new version. */
export async function putKey({ key, value, version, ttlMs, keepTtl }: Put): Promise<number> {
  const condition = version === 0 ? 'absent' : version;
  const put = { type: 'put', key: toBase64(key), value: toBase64(value), if: condition };
  return await write(keepTtl ? { ...put, keepTtl } : { ...put, ttlMs });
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
  readonly items: readonly {
    key: string;
    value?: string;
    version: number;
    ttlMs?: number;
    leased?: boolean;
  }[];
  readonly next?: string;
}

/** A page of the API can be short or empty although more keys follow. */
async function scan(query: string, limit: number): Promise<readonly Entry[]> {
  const entries: Entry[] = [];
  let next: string | undefined;
  do {
    const position = next === undefined ? '' : `&continue=${encodeURIComponent(next)}`;
    const page = await request<Page>(`kv?${query}&encoding=base64&limit=${limit}${position}`);
    for (const { key, value = '', version, ttlMs, leased } of page.items) {
      entries.push({
        key: base64Bytes(key),
        value: base64Bytes(value),
        version,
        ...(ttlMs !== undefined && { expiresAtMs: Date.now() + ttlMs }),
        ...(leased && { isLeased: true }),
      });
    }
    next = page.next;
  } while (next !== undefined && entries.length < limit);
  return entries.slice(0, limit);
}
