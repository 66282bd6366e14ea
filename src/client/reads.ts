// Reads several keys or a page at one point in time.

import type { GetResult, ScanRequest, ScanResult } from '../lib/api/kv/kv-types.ts';
import {
  READ_KEYS_MAX,
  type ReadRequest,
  type ReadResult,
  readTooLarge,
} from '../lib/api/kv/reads.ts';
import { EMPTY } from '../lib/kernel/bytes.ts';
import { hasCode } from '../lib/kernel/errors.ts';
import { fromGetResponse, fromScanResponse } from '../lib/wire/protobuf/kv-codec.ts';
import { Item } from './item.ts';
import { type TypedRequest, unexpected } from './requests.ts';

/** Sends a read with the caller's options. */
export type Read = (request: ReadRequest) => Promise<ReadResult>;

/** The bytes that protobuf adds to each key for its tag and length. */
const KEY_OVERHEAD_BYTES = 8;

export function readRequest(request: ReadRequest): TypedRequest<ReadResult> {
  const { keys, ranges, snapshot = '' } = request;
  if (keys.length > READ_KEYS_MAX) throw readTooLarge('keys');
  const named = [...keys, ...ranges.flatMap(({ start, end }) => [start, end])];
  return {
    case: 'read',
    value: request,
    key: named[0] ?? EMPTY,
    bytes: named.reduce((sum, key) => sum + KEY_OVERHEAD_BYTES + key.length, snapshot.length),
    read: ({ values, pages, startedAt }) => ({
      values: values.map(fromGetResponse),
      pages: pages.map(({ page }) => fromScanResponse(page ?? unexpected('read'))),
      startedAt,
    }),
  };
}

export async function readItems(
  read: Read,
  keys: readonly Uint8Array[],
): Promise<readonly (Item | undefined)[]> {
  if (keys.length === 0) return [];
  const { values } = await read({ keys, ranges: [] });
  return keys.map((key, at) => toItem(key, values[at] ?? unexpected('read')));
}

/** Reads any number of keys. They show one point in time only if `read` uses a snapshot. */
export async function readInParts(
  read: Read,
  keys: readonly Uint8Array[],
  partKeys: number,
): Promise<readonly (Item | undefined)[]> {
  const items: (Item | undefined)[] = [];
  let size = partKeys;
  while (items.length < keys.length) {
    const part = keys.slice(items.length, items.length + size);
    try {
      items.push(...(await readItems(read, part)));
    } catch (error) {
      if (part.length < 2 || !hasCode(error, 'TOO_LARGE')) throw error;
      size = Math.ceil(part.length / 2);
    }
  }
  return items;
}

export async function readPage(read: Read, scan: ScanRequest): Promise<ScanResult> {
  return (await read({ keys: [], ranges: [scan] })).pages[0] ?? unexpected('read');
}

export function toItem(key: Uint8Array, result: GetResult): Item | undefined {
  return result.found ? new Item({ ...result, key }) : undefined;
}
