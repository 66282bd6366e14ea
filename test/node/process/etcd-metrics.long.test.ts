// Every call of the etcd API counts in the request metrics, in the same way over gRPC and as JSON.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { Election } from '../../../src/lib/wire/gen/etcd/election_pb.ts';
import { Lock } from '../../../src/lib/wire/gen/etcd/lock_pb.ts';
import { KV, Lease, Maintenance, Watch } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { Method, Service } from '../../../src/lib/wire/protobuf/service.ts';
import { JsonTranscoder } from '../../../src/node/features/etcd/server/json-transcoder.ts';
import { nonZero, samplesIn } from '../../harness/metric-samples.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { eventually } from '../../harness/until.ts';

const SERVICES: readonly Service[] = [KV, Watch, Lease, Maintenance, Lock, Election];
const PATHS = new Map<Method, string>([
  [KV.methods.range, 'kv/range'],
  [KV.methods.put, 'kv/put'],
  [KV.methods.txn, 'kv/txn'],
  [KV.methods.compact, 'kv/compaction'],
  [Watch.methods.watch, 'watch'],
  [Lease.methods.leaseGrant, 'lease/grant'],
  [Lease.methods.leaseKeepAlive, 'lease/keepalive'],
  [Lease.methods.leaseTimeToLive, 'lease/timetolive'],
  [Maintenance.methods.status, 'maintenance/status'],
  [Lock.methods.lock, 'lock/lock'],
  [Election.methods.campaign, 'election/campaign'],
]);
const key = btoa('a');

const nodes = await PlainNodes.prepare({ nodes: 1 });
await nodes.start(0);
await nodes.untilReady([0], 120_000);
const url = nodes.url(0);
const client = new Client(new URL(url).host, credentials.createInsecure(), {
  'grpc.max_receive_message_length': -1,
});
after(() => {
  client.close();
  return nodes.close();
});

/** Each resolves when the call has ended. The keyspace has the name of the protocol. */
const SENDERS = {
  async http(method: Method, ...requests: readonly object[]): Promise<void> {
    const body = requests.map((one) => JSON.stringify(one)).join('');
    const headers = { 'matrixkv-keyspace': 'http' };
    await (await fetch(`${url}/v3/${PATHS.get(method)}`, { method: 'POST', body, headers })).text();
  },
  grpc(method: Method, ...requests: readonly object[]): Promise<void> {
    const service = SERVICES.find(({ methods }) => Object.values(methods).includes(method));
    const decode = (one: object) =>
      new JsonTranscoder().decode(JSON.stringify(one), { method, bytesMax: 2 ** 21 }) as never;
    const stream = client.makeBidiStreamRequest(
      `/${service?.typeName}/${method.name}`,
      (one: object) => Buffer.from(method.request.encode(decode(one))),
      (bytes) => bytes,
      Metadata.fromHttp2Headers({ 'matrixkv-keyspace': 'grpc' }),
    );
    for (const one of requests) stream.write(one);
    stream.on('error', () => {}).resume();
    return new Promise((resolve) => stream.on('status', () => resolve()).end());
  },
};

async function admin(method: string, path: string, body?: object): Promise<void> {
  const sent = body && { body: JSON.stringify(body) };
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`${url}/v1/keyspaces${path}`, { method, headers, ...sent });
  assert.ok(response.ok, await response.text());
}

async function shown(name: string, protocol: string): Promise<Record<string, number>> {
  const samples = samplesIn(await (await fetch(`${url}/metrics`)).text());
  const own = samples.flatMap(({ labels: { protocol: label, ...labels }, ...sample }) =>
    label === protocol ? [{ ...sample, labels }] : [],
  );
  return nonZero(own, `matrixkv_${name}`);
}

async function totals(): Promise<readonly number[]> {
  const [{ reads, writes }] = (await (await fetch(`${url}/v1/stats`)).json()).nodes;
  return [reads.requests, reads.errors, writes.requests, writes.errors];
}

for (const [protocol, send] of Object.entries(SENDERS)) {
  test(`calls, streams and their failures count over ${protocol}`, async () => {
    const before = await totals();
    await admin('POST', '', { name: protocol });
    // Seven of them are a large response, which is streamed.
    for (const name of 'abcdefg')
      await send(KV.methods.put, { key: btoa(name), value: btoa('v'.repeat(2 ** 20)) });
    await send(KV.methods.range, { key });
    await send(KV.methods.range, { key, range_end: btoa('z') });
    await send(KV.methods.range, {});
    await send(KV.methods.compact, { revision: 2 });
    await send(Maintenance.methods.status, {});
    await send(Lease.methods.leaseGrant, { ID: 1, TTL: 600 });
    await send(Lease.methods.leaseKeepAlive, { ID: 1 }, { ID: 1 }, { ID: 1 });
    await send(Lease.methods.leaseTimeToLive, { ID: 1 });
    await send(Lock.methods.lock, { name: key, lease: 1 });
    const watch = send(Watch.methods.watch, { create_request: { key } });
    await eventually('the watch has started', async () => {
      return 'watch OK' in (await shown('requests_total', protocol));
    });

    await admin('POST', `/${protocol}/configure`, { quotaBytes: 2 ** 16 });
    await send(KV.methods.txn, { success: [{ request_put: { key } }] });
    await send(Election.methods.campaign, { name: btoa('b'), lease: 1 });
    await admin('DELETE', `/${protocol}`);
    await watch;
    await send(Lease.methods.leaseKeepAlive, { ID: 1 });

    assert.deepEqual(await shown('requests_total', protocol), {
      'put OK': 7,
      'get OK': 2,
      'get INVALID_ARGUMENT': 1,
      'maintenance OK': 2,
      'grant OK': 1,
      'renew OK': 3,
      'showLease OK': 1,
      'lock OK': 1,
      'watch OK': 1,
      'batch DISK_FULL': 1,
      'lock DISK_FULL': 1,
      'watch INVALID_ARGUMENT': 1,
      'renew INVALID_ARGUMENT': 1,
    });
    const timed = { put: 7, get: 3, grant: 1, renew: 4, showLease: 1, batch: 1 };
    assert.deepEqual(await shown('request_seconds_count', protocol), timed);
    const added = (await totals()).map((total, at) => total - (before[at] ?? 0));
    assert.deepEqual(added, [6, 0, 15, 2]);
  });
}
