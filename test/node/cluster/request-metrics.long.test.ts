// Every way into a node counts a request exactly once, also if it is rejected before it runs.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Client, credentials } from '@grpc/grpc-js';
import { connect } from '../../../src/client/connect.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { MetricValues } from '../../../src/lib/telemetry/metric-values.ts';
import { type MemoryNode, startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { routesOfServer } from '../../../src/node/server/testing/memory-services.ts';
import { openGrpcWatch } from '../../../src/node/server/testing/watch-clients.ts';
import { METRICS } from '../../../src/node/wiring/metrics.ts';
import { ALL_WAYS, type KvRequest, REQUESTS, send, WAYS } from '../../harness/kv-requests.ts';
import { nonZero } from '../../harness/metric-samples.ts';
import { http } from '../../harness/raw-protocols.ts';
import { eventually } from '../../harness/until.ts';

const PUT = must(
  REQUESTS.find(({ counted }) => counted === 'put OK'),
  'The requests include a put',
);

interface Served {
  readonly node: MemoryNode;
  readonly url: string;
  shown(name: string): Record<string, number>;
}

async function serve(context: TestContext): Promise<Served> {
  const metrics = new MetricValues(METRICS);
  const limits = { requestsInFlightMax: 4, valueBytesMax: 1000 };
  const node = await startMemoryNode({ metrics, limits });
  context.after(() => node.close());
  const shown = (name: string): Record<string, number> => {
    const samples = metrics
      .samples()
      .flatMap((metric) =>
        metric.values.map((sample) => ({ ...sample, name: sample.metricName ?? metric.name })),
      );
    return nonZero(samples, `matrixkv_${name}`);
  };
  return { node, url: `http://127.0.0.1:${node.port}`, shown };
}

function putOf(bytes: number): KvRequest {
  const value = 'v'.repeat(bytes);
  return {
    ...PUT,
    http: ['PUT /v1/kv/k', value],
    message: { case: 'put', value: { key: utf8('k'), value: utf8(value) } },
  };
}

for (const way of ALL_WAYS) {
  const protocol = WAYS[way];

  test(`${way}: each request counts once, and results and client errors are no failures`, async (context) => {
    const { node, url, shown } = await serve(context);
    for (const request of REQUESTS) await send(url, way, request);
    const expected = REQUESTS.map(({ counted }) => [`${protocol} ${counted}`, 1]);
    assert.deepEqual(shown('requests_total'), Object.fromEntries(expected));
    assert.equal(shown('request_seconds_count')[`${protocol} get`], 2);
    for (const { requests, errors, latency } of Object.values(node.requests.totals())) {
      assert.deepEqual([requests, errors, latency.reduce((sum, count) => sum + count)], [4, 0, 4]);
    }
  });

  test(`${way}: the bytes of a value count in the direction in which it travels`, async (context) => {
    const { url, shown } = await serve(context);
    await send(url, way, putOf(900));
    await send(url, way, must(REQUESTS[0], 'The first request is a get'));
    const hundreds = (series: string): number =>
      Math.floor((shown('request_bytes_total')[`${protocol} ${series}`] ?? Number.NaN) / 100);
    assert.deepEqual(
      ['put received', 'put sent', 'get received', 'get sent'].map(hundreds),
      [9, 0, 0, 9],
    );
  });

  test(`${way}: a request that admission control rejects is an untimed failure`, async (context) => {
    const { node, url, shown } = await serve(context);
    const allocations = Array.from({ length: 4 }, () => node.admission.enter(0));
    await send(url, way, PUT);
    for (const allocation of allocations) allocation.release();
    assert.deepEqual(shown('requests_total'), { [`${protocol} put OVERLOADED`]: 1 });
    assert.deepEqual(shown('request_seconds_count'), {});
    assert.deepEqual(Object.keys(shown('admission_rejections_total')), ['requests']);
    const { requests, errors } = node.requests.totals().writes;
    assert.deepEqual([requests, errors], [1, 1]);
  });

  test(`${way}: a request that is too large to be read counts once`, async (context) => {
    const { url, shown } = await serve(context);
    await send(url, way, putOf(1_200_000));
    const operation = way === 'http' || way === 'unary gRPC' ? 'put' : 'unknown';
    assert.deepEqual(shown('requests_total'), { [`${protocol} ${operation} TOO_LARGE`]: 1 });
  });

  test(`${way}: an error of the cluster is a timed failure`, async (context) => {
    const { node, url, shown } = await serve(context);
    node.kv.failure = new MatrixError('UNAVAILABLE', 'No leader');
    await send(url, way, PUT);
    assert.deepEqual(shown('requests_total'), { [`${protocol} put UNAVAILABLE`]: 1 });
    assert.deepEqual(shown('request_seconds_count'), { [`${protocol} put`]: 1 });
    assert.equal(node.requests.totals().writes.errors, 1);
  });
}

test('the original routes count as key-value requests, and other routes do not', async (context) => {
  const { url, shown } = await serve(context);
  await http(url, 'GET /get?key=k');
  await http(url, 'POST /set', '{"key":"k","value":"v"}');
  await http(url, 'POST /delete', '{"key":"k"}');
  for (const path of ['/shards', '/v1/stores', '/metrics', '/nothing'])
    await http(url, `GET ${path}`);
  assert.deepEqual(shown('requests_total'), {
    'http get NOT_FOUND': 1,
    'http put OK': 1,
    'http delete OK': 1,
  });
});

test('every route that reads or writes keys counts', () => {
  const uncounted = routesOfServer().filter(
    ({ permission, operation, countsAs }) =>
      /read|write/.test(permission) && (operation ?? countsAs) === undefined,
  );
  assert.deepEqual(uncounted, []);
});

/** Each resolves or rejects when its watch has ended. */
const WATCHERS: Readonly<Record<string, (url: string) => Promise<unknown>>> = {
  http: async (url) => (await fetch(`${url}/v1/watch?prefix=`)).text(),
  async grpc(url) {
    const client = new Client(new URL(url).host, credentials.createInsecure());
    try {
      for (const watch = openGrpcWatch(client, {}); ;) await watch.next();
    } finally {
      client.close();
    }
  },
  async native(url) {
    await using client = await connect({ endpoints: [url] });
    for await (const _ of client.watch({ prefix: '' }));
  },
};

for (const [protocol, watch] of Object.entries(WATCHERS)) {
  test(`${protocol}: a watch counts when it starts and when it fails, and is not timed`, async (context) => {
    const { node, url, shown } = await serve(context);
    const ended = watch(url).catch(() => {});
    const started = { [`${protocol} watch OK`]: 1 };
    await eventually('it has started', () => `${protocol} watch OK` in shown('requests_total'));
    node.kv.failure = new MatrixError('INTERNAL', 'A bug');
    node.kv.history.add({ type: 'put', key: utf8('k'), value: utf8('v'), version: 1 });
    await ended;
    assert.deepEqual(shown('requests_total'), { ...started, [`${protocol} watch INTERNAL`]: 1 });
    await watch(url).catch(() => {});
    assert.deepEqual(shown('requests_total'), { ...started, [`${protocol} watch INTERNAL`]: 2 });
    assert.deepEqual(shown('request_seconds_count'), {});
    const { requests, errors } = node.requests.totals().reads;
    assert.deepEqual([requests, errors], [2, 2]);
  });
}
