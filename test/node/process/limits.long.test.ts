// Each documented limit at ten times its size or more, in each protocol, against one real node
// whose heap is capped. The request fails alone, and the node's resident memory stays bounded.

import assert from 'node:assert/strict';
import { after, before, describe, type TestContext, test } from 'node:test';
import { readPeakBytes, resetPeakBytes } from '../../../bench/harness/process-usage.ts';
import { connect } from '../../../src/client/connect.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { ScanRequest } from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { Operation } from '../../../src/lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import {
  type Carrier,
  field,
  framed,
  GrpcConnection,
  http,
  operate,
  repeat,
} from '../../harness/raw-protocols.ts';

const MIB = 1024 * 1024;
const HEAP_MEGABYTES = 96;
/** An idle node has about 140 MiB. Garbage counts until it is collected. */
const RESIDENT_BYTES_MAX = 320 * MIB;
const REQUESTS_MAX = 100;

const KEY = 'k'.repeat(10 * 4096);
const BOUND = 'k'.repeat(10 * 4097);
const VALUE = 'v'.repeat(10 * MIB);
const WRITES = 10 * 16_384;
const SCAN_LIMIT = 10 * 1000;
const TIMEOUT_MS = 10 * 60_000;

/** Field numbers in `Operation`. */
const METHODS = { Get: 3, Put: 4, Delete: 5, Scan: 6, Batch: 7, Count: 8, Places: 9 } as const;

interface Write {
  readonly type: 'put';
  readonly key: string;
  readonly value: string;
}

function puts(count: number, value = ''): Write[] {
  return Array.from({ length: count }, (_, at) => ({ type: 'put', key: `k${at}`, value }));
}

function text(number: number, content: string): Buffer {
  return field(number, utf8(content));
}

function put(key: string, value: string): Buffer {
  return Buffer.concat([text(1, key), text(2, value)]);
}

function batch(writes: readonly Write[]): Buffer {
  return Buffer.concat(writes.map(({ key, value }) => field(1, field(1, put(key, value)))));
}

function operation(id: number, method: keyof typeof METHODS, request: Uint8Array): Buffer {
  return field(2, Operation.encode({ id, timeoutMs: TIMEOUT_MS }), field(METHODS[method], request));
}

/** Batches that are too large in each possible way. */
const BATCHES: Readonly<Record<string, () => Write[]>> = {
  'key in a batch': () => [{ type: 'put', key: KEY, value: '' }],
  'value in a batch': () => puts(1, VALUE),
  'writes of a batch': () => puts(WRITES),
  'bytes of a batch': () => puts(1024, 'v'.repeat(10 * 1024)),
};

type ProtobufRow = readonly [string, keyof typeof METHODS, () => Uint8Array, string];

const PROTOBUF: readonly ProtobufRow[] = [
  ['key of a get', 'Get', () => text(1, KEY), 'TOO_LARGE'],
  ['key of a put', 'Put', () => put(KEY, ''), 'TOO_LARGE'],
  ['key of a delete', 'Delete', () => text(1, KEY), 'TOO_LARGE'],
  ['value', 'Put', () => put('k', VALUE), 'TOO_LARGE'],
  ['start of a scan', 'Scan', () => text(1, BOUND), 'TOO_LARGE'],
  ['end of a count', 'Count', () => text(2, BOUND), 'TOO_LARGE'],
  ['start of places', 'Places', () => text(1, BOUND), 'TOO_LARGE'],
  ['page of a scan', 'Scan', () => ScanRequest.encode({ limit: SCAN_LIMIT }), 'INVALID_ARGUMENT'],
  ...Object.entries(BATCHES).map(
    ([name, writes]): ProtobufRow => [name, 'Batch', () => batch(writes()), 'TOO_LARGE'],
  ),
  ['a million writes', 'Batch', () => repeat(batch(puts(1, 'value!')), 1e6), 'TOO_LARGE'],
  // These fit into the size of a valid request.
  ['150,000 deletes', 'Batch', () => repeat(field(1, field(2, text(1, 'k'))), 15e4), 'TOO_LARGE'],
  ['500,000 empty writes', 'Batch', () => repeat(field(1), 5e5), 'INVALID_ARGUMENT'],
  ['repeated fields', 'Get', () => repeat(text(1, 'k'), 10 * 32_768), 'TOO_LARGE'],
  ['unknown fields', 'Get', () => repeat(field(15), 10 * 32_768), 'TOO_LARGE'],
];

type HttpRow = readonly [string, string, (() => string) | undefined, string];

const json = JSON.stringify;
const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);
const INVALID = '400 INVALID_ARGUMENT';
const TOO_LARGE = '413 TOO_LARGE';

const HTTP: readonly HttpRow[] = [
  ['key of a get', `GET /v1/kv/${KEY}`, undefined, TOO_LARGE],
  ['key of a put', `PUT /v1/kv/${KEY}`, () => 'v', TOO_LARGE],
  ['key of a delete', `DELETE /v1/kv/${KEY}`, undefined, TOO_LARGE],
  ['key of /get', `GET /get?key=${KEY}`, undefined, TOO_LARGE],
  ['key of /set', 'POST /set', () => json({ key: KEY, value: '' }), TOO_LARGE],
  ['key of /delete', 'POST /delete', () => json({ key: KEY }), TOO_LARGE],
  ['value', 'PUT /v1/kv/k', () => VALUE, TOO_LARGE],
  ['value of /set', 'POST /set', () => json({ key: 'k', value: VALUE }), TOO_LARGE],
  ['prefix of a scan', `GET /v1/kv?prefix=${BOUND}`, undefined, TOO_LARGE],
  ['end of a count', `GET /v1/count?end=${BOUND}`, undefined, TOO_LARGE],
  ['page of a scan', `GET /v1/kv?limit=${SCAN_LIMIT}`, undefined, INVALID],
  ['timeout', `GET /v1/kv/k?timeout=${TIMEOUT_MS}`, undefined, INVALID],
  ['id', `GET /v1/stores/${Number.MAX_SAFE_INTEGER}0/safety`, undefined, INVALID],
  ['address and headers', `GET /v1/kv/${'k'.repeat(640 * 1024)}`, undefined, '431 TOO_LARGE'],
  ['body of an admin request', 'POST /v1/shards/1/leader', () => ' '.repeat(40_960), TOO_LARGE],
  ...Object.entries(BATCHES).map(
    ([name, writes]): HttpRow => [
      name,
      'POST /v1/batch',
      () => json({ writes: writes() }),
      TOO_LARGE,
    ],
  ),
  [
    'a million writes',
    'POST /v1/batch',
    () => `{"writes":[${`${json(puts(1)[0])},`.repeat(1e6)}{}]}`,
    TOO_LARGE,
  ],
  // These fit into the size of a valid request.
  ['150,000 writes', 'POST /v1/batch', () => json({ writes: puts(15e4) }), TOO_LARGE],
  [
    '2 million empty writes',
    'POST /v1/batch',
    () => `{"writes":[${'{},'.repeat(2e6)}{}]}`,
    INVALID,
  ],
  ['nesting in a batch', 'POST /v1/batch', () => `{"writes":${nested(3e6)}}`, INVALID],
  ['elements in /set', 'POST /set', () => `{"key":[${'{},'.repeat(2e6)}{}]}`, INVALID],
  ['nesting in /set', 'POST /set', () => `{"key":${nested(3e6)}}`, INVALID],
];

describe('ten times each limit', { timeout: 600_000 }, () => {
  let nodes: PlainNodes;
  let pid: number;
  let url: string;
  let address: string;

  before(async () => {
    nodes = await PlainNodes.prepare({
      nodes: 1,
      flags: ['--max-requests', String(REQUESTS_MAX), '--memory', '64MiB'],
      start: { heapMegabytes: HEAP_MEGABYTES },
    });
    ({ pid } = await nodes.start(0));
    await nodes.untilReady([0], 60_000);
    url = nodes.url(0);
    address = new URL(url).host;
    assert.equal(await http(url, 'PUT /v1/kv/present', 'v'), 'OK');
  });
  after(() => nodes.close());

  function row(name: string, run: (t: TestContext) => Promise<void>): void {
    test(name, async (t) => {
      assert.ok(nodes.isRunning(0), 'The node has exited');
      await resetPeakBytes(pid);
      await run(t);
      const peak = await readPeakBytes(pid);
      // NaN where the system does not report it.
      assert.ok(!(peak > RESIDENT_BYTES_MAX), `The node had ${Math.round(peak / MIB)} MiB`);
      assert.equal(await http(url, 'GET /v1/kv/k0'), '404 NOT_FOUND');
    });
  }

  function openGrpc(t: TestContext): GrpcConnection {
    const connection = new GrpcConnection(url);
    t.after(() => connection.close());
    return connection;
  }

  const GET = text(1, 'present');

  for (const [name, request, body, expected] of HTTP) {
    row(`HTTP: ${name}`, async () => assert.equal(await http(url, request, body?.()), expected));
  }

  for (const isCompressed of [false, true]) {
    for (const [name, method, request, expected] of PROTOBUF) {
      if (method === 'Places') continue;
      row(`gRPC${isCompressed ? ' with gzip' : ''}: ${name}`, async (t) => {
        const grpc = openGrpc(t);
        const calls = [
          grpc.call(`/matrixkv.v1.KV/${method}`, request(), { isCompressed }),
          grpc.call('/matrixkv.v1.KV/Get', GET),
        ];
        assert.deepEqual(await Promise.all(calls), [expected, 'OK']);
        assert.equal(await grpc.call('/matrixkv.v1.KV/Get', GET), 'OK');
      });
    }
  }

  for (const carrier of ['frames', 'gRPC stream'] satisfies Carrier[]) {
    for (const [name, method, request, expected] of PROTOBUF) {
      row(`${carrier}: ${name}`, async () => {
        const get = (id: number): Buffer => operation(id, 'Get', GET);
        const frames = [Buffer.concat([get(1), operation(2, method, request()), get(3)]), get(4)];
        const answers = await operate({ address, carrier, frames, answerCount: 4 });
        assert.deepEqual(answers, { '1 OK': 1, [`2 ${expected}`]: 1, '3 OK': 1, '4 OK': 1 });
      });
    }

    // Ten times the default of --max-requests, in one frame.
    row(`${carrier}: operations in flight`, async () => {
      const answerCount = 10 * 8192;
      const frames = [repeat(operation(1, 'Get', GET), answerCount)];
      const answers = await operate({ address, carrier, frames, answerCount });
      assert.deepEqual(Object.keys(answers).sort(), ['1 OK', '1 OVERLOADED']);
    });
  }

  row('frames: one frame with more tiny fields than fit into a request', async () => {
    const frames = [Buffer.concat([repeat(field(15), 5e6), operation(1, 'Get', GET)])];
    const answers = await operate({ address, carrier: 'frames', frames, answerCount: 1 });
    assert.deepEqual(answers, { '1 OK': 1 });
  });

  row('gRPC: thirty values of 50 MiB at once, plain and with gzip', async (t) => {
    const grpc = openGrpc(t);
    const message = put('k0', 'v'.repeat(50 * MIB));
    const bodies = [framed(message), framed(message, { isCompressed: true })];
    for (const body of bodies) {
      const calls = Array.from({ length: 30 }, () => grpc.send('/matrixkv.v1.KV/Put', body));
      for (const result of await Promise.all(calls)) assert.match(result, /TOO_LARGE|OVERLOADED/);
    }
  });

  row('gRPC: a prefix that announces ten times 64 MiB', async (t) => {
    const prefix = Buffer.of(0, 0x28, 0, 0, 0);
    assert.equal(await openGrpc(t).send('/matrixkv.v1.KV/Put', prefix), 'status 8');
  });

  row('gRPC: a health check, plain and with gzip', async (t) => {
    const grpc = openGrpc(t);
    const path = '/grpc.health.v1.Health/Check';
    for (const isCompressed of [false, true]) {
      const large = grpc.call(path, text(1, 'k'.repeat(10 * 8192)), { isCompressed });
      assert.equal(await large, 'status 8');
      assert.equal(await grpc.call(path, text(1, 'matrixkv.v1.KV'), { isCompressed }), 'OK');
    }
  });

  row('HTTP and gRPC: requests in flight', async (t) => {
    const grpc = openGrpc(t);
    const many = (send: () => Promise<string>) => Array.from({ length: 10 * REQUESTS_MAX }, send);
    const results = await Promise.all([
      ...many(() => grpc.call('/matrixkv.v1.KV/Put', put('present', 'v'))),
      ...many(() => http(url, 'PUT /v1/kv/present', 'v')),
    ]);
    for (const result of new Set(results)) assert.match(result, /^OK$|OVERLOADED$/);
  });

  row('client library: each limit fails its call alone', async (t) => {
    const client = await connect({ endpoints: [address], timeoutMs: TIMEOUT_MS });
    t.after(() => client.close());
    const calls = [
      () => client.get(KEY),
      () => client.put('k0', VALUE),
      () => client.scan({ start: BOUND }).next(),
      ...Object.values(BATCHES).map((writes) => () => client.batch(writes())),
    ];
    for (const call of calls) {
      const [error, item] = await Promise.all([
        call().catch(MatrixError.from),
        client.get('present'),
      ]);
      assert.equal(error instanceof MatrixError && error.code, 'TOO_LARGE');
      assert.equal(item?.text, 'v');
    }
  });
});
