// An invalid request gets the same error code over HTTP, gRPC and the native protocol.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KEY_BYTES_MAX, TTL_MS_MAX } from '../../../src/lib/api/kv/kv-limits.ts';
import { READ_KEYS_MAX, READ_RANGES_MAX } from '../../../src/lib/api/kv/reads.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { ErrorCode } from '../../../src/lib/kernel/errors.ts';
import { SCAN_LIMIT_MAX } from '../../../src/node/features/kv/server/request-limits.ts';
import type { TimedOperation } from '../../../src/node/server/request-metrics.ts';
import { startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { ALL_WAYS, type KvRequest, send } from '../../harness/kv-requests.ts';

type Row<Name> = readonly [
  code: ErrorCode,
  http: KvRequest['http'],
  message: Extract<KvRequest['message'], { case: Name }>['value'],
];

const VALUE_BYTES_MAX = 100;
const INVALID = 'INVALID_ARGUMENT';
/** Too long for a key, and for a bound. */
const LONG = 'k'.repeat(KEY_BYTES_MAX + 2);
const LARGE = 'v'.repeat(VALUE_BYTES_MAX + 1);
const [key, long, large] = [utf8('k'), utf8(LONG), utf8(LARGE)];
const ttlMs = TTL_MS_MAX + 1;
const limit = SCAN_LIMIT_MAX + 1;
const DELETE = { write: { case: 'delete', value: { key } } } as const;
const tooMany = <Item>(max: number, item: Item): Item[] => new Array(max + 1).fill(item);
const ranges = tooMany(READ_RANGES_MAX, {});
const longPage = { ranges: [{ limit: READ_KEYS_MAX + 1 }] };

const INVALID_REQUESTS: { readonly [Name in TimedOperation]: readonly Row<Name>[] } = {
  get: [
    [INVALID, ['GET /v1/kv/'], {}],
    ['TOO_LARGE', [`GET /v1/kv/${LONG}`], { key: long }],
  ],
  put: [
    [INVALID, ['PUT /v1/kv/'], {}],
    ['TOO_LARGE', ['PUT /v1/kv/k', LARGE], { key, value: large }],
    [INVALID, [`PUT /v1/kv/k?ttl=${ttlMs}ms`], { key, ttlMs }],
    [INVALID, ['PUT /v1/kv/k?ttl=1s&keepTtl=true'], { key, ttlMs: 1000, keepTtl: true }],
    [INVALID, ['PUT /v1/kv/k?lease=x'], { key, lease: 'x' }],
  ],
  delete: [['TOO_LARGE', [`DELETE /v1/kv/${LONG}`], { key: long }]],
  increment: [
    ['TOO_LARGE', post('increment', { key: LONG }), { key: long }],
    [INVALID, post('increment', { key: 'k', ttlMs }), { key, ttlMs }],
  ],
  touch: [
    [INVALID, post('touch', { key: 'k' }), { key }],
    [INVALID, post('touch', { key: '', ttlMs: 1 }), { ttlMs: 1 }],
  ],
  batch: [
    [INVALID, batch(), {}],
    [INVALID, batch({ type: 'delete' }, { type: 'delete' }), { writes: [DELETE, DELETE] }],
    [INVALID, batch({ type: 'check' }), { writes: [{ write: { case: 'check', value: { key } } }] }],
    [
      'TOO_LARGE',
      batch({ type: 'put', value: LARGE }),
      { writes: [{ write: { case: 'put', value: { key, value: large } } }] },
    ],
    rangeChecks(INVALID, { deletes: 0 }),
    rangeChecks(INVALID, { digestBytes: 31 }),
    rangeChecks('TOO_LARGE', { start: LONG }),
    rangeChecks('TOO_LARGE', { checks: READ_RANGES_MAX + 1 }),
  ],
  read: [
    [INVALID, post('read', {}), {}],
    [INVALID, post('read', { keys: [''] }), { keys: [utf8('')] }],
    [INVALID, post('read', longPage), longPage],
    ['TOO_LARGE', post('read', { keys: [LONG] }), { keys: [long] }],
    ['TOO_LARGE', post('read', { ranges: [{ end: LONG }] }), { ranges: [{ end: long }] }],
    ['TOO_LARGE', post('read', { ranges }), { ranges }],
    [
      'TOO_LARGE',
      post('read', { keys: tooMany(READ_KEYS_MAX, 'k') }),
      { keys: tooMany(READ_KEYS_MAX, key) },
    ],
  ],
  openSnapshot: [
    [INVALID, post('read/snapshots', { start: 'k', end: 'k' }), { start: key, end: key }],
    ['TOO_LARGE', post('read/snapshots', { start: LONG }), { start: long }],
  ],
  // The service parses their tokens.
  renewSnapshot: [],
  closeSnapshot: [],
  scan: [
    [INVALID, [`GET /v1/kv?limit=${limit}`], { limit }],
    ['TOO_LARGE', [`GET /v1/kv?start=${LONG}`], { start: long }],
  ],
  count: [['TOO_LARGE', [`GET /v1/count?end=${LONG}`], { end: long }]],
  grant: [
    [INVALID, post('leases', { name: 'k', ttlMs: 999 }), { name: key, ttlMs: 999 }],
    ['TOO_LARGE', post('leases', { name: LONG, ttlMs: 1000 }), { name: long, ttlMs: 1000 }],
  ],
  renew: [[INVALID, ['POST /v1/leases/x/renew'], { lease: 'x' }]],
  revoke: [[INVALID, ['DELETE /v1/leases/x'], { lease: 'x' }]],
  listLeases: [
    [INVALID, [`GET /v1/leases?limit=${limit}`], { limit }],
    [INVALID, ['GET /v1/leases?continue=x'], { cursor: 'x' }],
  ],
  showLease: [[INVALID, ['GET /v1/leases/x'], { lease: 'x' }]],
  showLock: [['TOO_LARGE', [`GET /v1/lock?name=${LONG}`], { name: long }]],
};

for (const way of ALL_WAYS) {
  test(`${way}: an invalid request gets its error code, and never reaches the store`, async (t) => {
    const node = await startMemoryNode({ limits: { valueBytesMax: VALUE_BYTES_MAX } });
    t.after(() => node.close());
    for (const [name, rows] of Object.entries(INVALID_REQUESTS)) {
      for (const [at, [code, http, value]] of rows.entries()) {
        // The type of the table ties each message to its name.
        const message = { case: name, value } as KvRequest['message'];
        const found = await send(`http://127.0.0.1:${node.port}`, way, { http, message });
        assert.equal(found, code, `Request ${at + 1} of ${name} got ${found}, expected ${code}`);
      }
    }
    assert.deepEqual(node.kv.calls, []);
  });
}

function post(path: string, body: object): KvRequest['http'] {
  return [`POST /v1/${path}`, JSON.stringify(body)];
}

function batch(...writes: readonly object[]): KvRequest['http'] {
  return post('batch', { writes: writes.map((write) => ({ key: 'k', ...write })) });
}

function rangeChecks(
  code: ErrorCode,
  { checks = 1, deletes = 1, digestBytes = 32, start = '' },
): Row<'batch'> {
  const digest = Buffer.alloc(digestBytes);
  const entries = (check: object, write: object) => ({
    writes: [...new Array(checks).fill(check), ...new Array(deletes).fill(write)],
  });
  const json = { type: 'check-range', start, end: '', digest: digest.toString('hex') };
  return [
    code,
    post('batch', entries(json, { type: 'delete', key: 'k' })),
    entries({ write: { case: 'checkRange', value: { start: utf8(start), digest } } }, DELETE),
  ];
}
