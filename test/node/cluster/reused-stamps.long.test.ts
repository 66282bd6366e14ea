// A client that reuses a stamp for another request must not get the first request's result.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchEntry } from '../../../src/lib/api/kv/kv-types.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { checkOfPage } from '../../../src/lib/wire/range-digest.ts';
import type { CallContext } from '../../../src/node/core/routing/call-context.ts';
import type { KvService } from '../../../src/node/features/kv/kv-service.ts';
import { startFeatures } from './feature-cluster.ts';

type Request = (kv: KvService, context: CallContext) => Promise<unknown>;

const put = (key: string) => ({ type: 'put', key: utf8(key), value: utf8('1') }) as const;
const range = (start: string, end: string) => ({ start: utf8(start), end: utf8(end) });
const batch =
  (...writes: BatchEntry[]): Request =>
  (kv, context) =>
    kv.batch(writes, context);
const EMPTY_RANGE = checkOfPage(
  { ...range('x', 'y'), limit: 1, reverse: false, keysOnly: true },
  { items: [] },
);
const ENDED_LEASE = { name: utf8('a'), version: 1_000_000 };

/** All are decided in the first shard. */
const REQUESTS: Readonly<Record<string, Request>> = {
  'a put': (kv, context) => kv.put(put('a1'), context),
  'a rejected put': (kv, context) =>
    kv.put({ ...put('a0'), precondition: { type: 'present' } }, context),
  'a put with a TTL': (kv, context) => kv.put({ ...put('a1'), ttlMs: 60_000 }, context),
  'a put under an ended lease': (kv, context) =>
    kv.put({ ...put('a1'), lease: ENDED_LEASE }, context).catch((error: MatrixError) => {
      if (error.code !== 'NOT_FOUND') throw error;
    }),
  'an increment': batch({ type: 'increment', key: utf8('a2'), by: 1n }),
  'a batch of two': batch(put('a1'), put('a3')),
  'a rejected batch of two': batch(put('a1'), { ...put('a0'), precondition: { type: 'present' } }),
  'a batch across shards': batch(put('a1'), put('b1'), put('c1')),
  'a batch with a range check': (kv, context) =>
    kv.commit({ writes: [put('a1')], ranges: [EMPTY_RANGE] }, context),
  'a range deletion': (kv, context) => kv.deleteRange(range('a8', 'c'), context),
  'a shorter range deletion': (kv, context) => kv.deleteRange(range('a8', 'a9'), context),
};
/** The first result is also a possible result of the second request. */
const INDISTINGUISHABLE = [
  'a put with a TTL, then a put under an ended lease',
  'a rejected batch of two, then a batch with a range check',
  'a shorter range deletion, then a range deletion',
];

test('a reused stamp gets the stored result only if that can belong to the request', async () => {
  const { call } = await startFeatures();
  const clientId = new Uint8Array(16).fill(1);
  let sequence = 0;
  const accepted: string[] = [];
  for (const [first, stored] of Object.entries(REQUESTS)) {
    sequence += 1;
    const session = { clientId, sequence, acknowledgedBelow: sequence };
    const send = (request: Request) => call((kv, context) => request(kv, { ...context, session }));
    const result = await send(stored);
    for (const [second, request] of Object.entries(REQUESTS)) {
      if (second === first) continue;
      const outcome = await send(request).then(
        () => 'OK',
        (error: Error) => error.message,
      );
      if (!/already used for another request/.test(outcome))
        accepted.push(`${first}, then ${second}`);
    }
    assert.deepEqual(await send(stored), result, `A retry of ${first} must get its result`);
  }
  assert.deepEqual(accepted, INDISTINGUISHABLE);
});
