// The traffic of a keyspace equals the bytes of the bodies that its clients send and receive.

import assert from 'node:assert/strict';
import { request } from 'node:http';
import { connect } from 'node:http2';
import type { Readable } from 'node:stream';
import { after, test } from 'node:test';
import { Auth, KV, Lease, Maintenance, Watch } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { Method, Service } from '../../../src/lib/wire/protobuf/service.ts';
import { JsonTranscoder } from '../../../src/node/features/etcd/server/json-transcoder.ts';
import { call } from '../../harness/http-calls.ts';
import { samplesIn, sumOf } from '../../harness/metric-samples.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { framed } from '../../harness/raw-protocols.ts';
import { until } from '../../harness/until.ts';

interface Rpc {
  readonly service: Service;
  readonly method: Method;
  readonly path: string;
}

const PUT = { service: KV, method: KV.methods.put, path: 'kv/put' };
const RANGE = { service: KV, method: KV.methods.range, path: 'kv/range' };
const WATCH = { service: Watch, method: Watch.methods.watch, path: 'watch' };
const GRANT = { service: Lease, method: Lease.methods.leaseGrant, path: 'lease/grant' };
const RENEW = { service: Lease, method: Lease.methods.leaseKeepAlive, path: 'lease/keepalive' };
const LOGIN = { service: Auth, method: Auth.methods.authenticate, path: 'auth/authenticate' };
const SNAPSHOT = {
  service: Maintenance,
  method: Maintenance.methods.snapshot,
  path: 'maintenance/snapshot',
};
const ALL = { key: btoa('a'), range_end: btoa('z') };
const VALUE_BYTES = 2 ** 20;

const nodes = await PlainNodes.prepare({ nodes: 1 });
await nodes.start(0);
await nodes.untilReady([0], 120_000);
const url = nodes.url(0);
const session = connect(url);
after(() => {
  session.destroy();
  return nodes.close();
});

/** Each returns the body that it has sent, and the one that it receives. */
const SENDERS = {
  async http({ path }: Rpc, keyspace: string, requests: readonly object[]) {
    const body = Buffer.from(requests.map((one) => JSON.stringify(one)).join(''));
    const options = { method: 'POST', headers: { 'matrixkv-keyspace': keyspace } };
    const response = await new Promise<Readable>((resolve, reject) => {
      request(`${url}/v3/${path}`, options, resolve).on('error', reject).end(body);
    });
    return { body, response };
  },
  async grpc({ service, method }: Rpc, keyspace: string, requests: readonly object[]) {
    const decode = (one: object) =>
      new JsonTranscoder().decode(JSON.stringify(one), { method, bytesMax: 2 ** 21 }) as never;
    const body = Buffer.concat(requests.map((one) => framed(method.request.encode(decode(one)))));
    const response: Readable = session
      .request({
        ':method': 'POST',
        ':path': `/${service.typeName}/${method.name}`,
        'content-type': 'application/grpc',
        'matrixkv-keyspace': keyspace,
      })
      .end(body);
    return { body, response };
  },
};

async function trafficOf(keyspace: string): Promise<{ received: number; sent: number }> {
  const samples = samplesIn(await (await fetch(`${url}/metrics`)).text());
  const of = (way: string) => sumOf(samples, `matrixkv_keyspace_${way}_bytes_total`, { keyspace });
  return { received: of('received'), sent: of('sent') };
}

for (const [keyspace, send] of Object.entries(SENDERS)) {
  test(`every byte of calls, large responses and streams counts once over ${keyspace}`, async () => {
    const body = JSON.stringify({ name: keyspace });
    assert.equal((await call(`${url}/v1/keyspaces`, { method: 'POST', body })).status, 201);
    const expected = { received: 0, sent: 0 };
    const exchange = async (rpc: Rpc, ...requests: readonly object[]): Promise<number> => {
      const { body, response } = await send(rpc, keyspace, requests);
      const { length } = Buffer.concat(await response.toArray());
      expected.received += body.length;
      expected.sent += length;
      assert.deepEqual(await trafficOf(keyspace), expected, rpc.path);
      return length;
    };
    for (const name of 'abcdefg')
      await exchange(PUT, { key: btoa(name), value: btoa('v'.repeat(VALUE_BYTES)) });
    assert.ok((await exchange(RANGE, { key: ALL.key })) > VALUE_BYTES);
    // This response is sent in pages.
    assert.ok((await exchange(RANGE, ALL)) > 7 * VALUE_BYTES);
    assert.ok((await exchange(SNAPSHOT, {})) > 7 * VALUE_BYTES);
    await exchange(GRANT, { ID: 1, TTL: 600 });
    await exchange(RENEW, { ID: 1 }, { ID: 1 }, { ID: 1 });

    await (await send(RANGE, keyspace, [{}])).response.toArray();
    const login = await send(LOGIN, keyspace, [{ name: 'matrixkv-keyspace', password: keyspace }]);
    assert.match(Buffer.concat(await login.response.toArray()).toString(), RegExp(keyspace));
    assert.deepEqual(await trafficOf(keyspace), expected, 'A failed call or a login has counted');

    const watch = await send(WATCH, keyspace, [{ create_request: { ...ALL, start_revision: 1 } }]);
    expected.received += watch.body.length;
    const sentMin = expected.sent + 7 * VALUE_BYTES;
    watch.response.on('data', ({ length }: Buffer) => {
      expected.sent += length;
    });
    await until(
      { what: 'the events count while the watch is open', withinMs: 60_000 },
      async () => {
        assert.ok(expected.sent > sentMin);
        assert.deepEqual(await trafficOf(keyspace), expected);
        return '';
      },
    );
    watch.response.destroy();
  });
}
