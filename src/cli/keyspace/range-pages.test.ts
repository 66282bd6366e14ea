import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY } from '../../lib/kernel/bytes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { KeyValue } from '../../lib/wire/gen/etcd/mvcc_pb.ts';
import type { RangeRequestInit, RangeResponse } from '../../lib/wire/gen/etcd/rpc_pb.ts';
import { rangePages } from './range-pages.ts';

const KEYS = 5000;
const KEY = { ...KeyValue.decode(EMPTY), value: new Uint8Array(10_000) };
const TIMEOUT_MS = 10_000;

/** The number of keys in each page, if a page of this many bytes takes this long. */
async function pagesWith(msOf: (bytes: number) => number): Promise<number[]> {
  let [now, left] = [0, KEYS];
  const read = async ({ limit = 0 }: RangeRequestInit): Promise<RangeResponse> => {
    const kvs = Array.from({ length: Math.min(limit, left) }, () => KEY);
    const ms = msOf(kvs.length * KEY.value.length);
    if (ms > TIMEOUT_MS) throw new MatrixError('TIMEOUT', 'Deadline exceeded');
    now += ms;
    left -= kvs.length;
    return { header: undefined, kvs, more: left > 0, count: KEYS };
  };
  const source = { read, clock: { now: () => now }, timeoutMs: TIMEOUT_MS };
  const pages: number[] = [];
  for await (const { keys } of rangePages(source, {})) pages.push(keys.length);
  return pages;
}

test('pages grow to 4 MiB on a fast link', async () => {
  assert.ok(Math.max(...(await pagesWith(() => 0))) > 400);
});

test('pages arrive within the timeout on a link of 2 Mbit/s', async () => {
  const pages = await pagesWith((bytes) => bytes / 250);
  assert.equal(
    pages.reduce((sum, keys) => sum + keys),
    KEYS,
  );
});

test('a server that is slow for any page gets no request for each key', async () => {
  assert.ok((await pagesWith(() => 8000)).length < 200);
});
