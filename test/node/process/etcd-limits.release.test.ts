// The highest request limits of a keyspace on three real nodes with little memory, through a node
// that is not the leader.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:http2';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { HIGHEST_REQUEST_LIMITS } from '../../../src/lib/api/keyspace/request-limits.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { equalBytes, utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { Election } from '../../../src/lib/wire/gen/etcd/election_pb.ts';
import { KV, Lease, Watch } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { UnaryMethod } from '../../../src/lib/wire/grpc/unary-channel.ts';
import { readShards, readStores } from '../../harness/cluster-views.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';

const MIB = 2 ** 20;
const { maxRequestBytes, maxTxnOps } = HIGHEST_REQUEST_LIMITS;
const { put, txn } = KV.methods;
const TOO_LARGE = /etcdserver: request is too large/;
/** What a put of a key of one byte needs besides a large value. */
const PUT_BYTES = 8;

const nodes = await PlainNodes.prepare({ nodes: 3, flags: ['--memory', '256MiB'] });
after(() => nodes.close());
for (const index of [0, 1, 2]) await nodes.start(index);
await nodes.untilReady([0, 1, 2], 120_000);
await admin('', { name: 'plain' });
const { shardId } = await admin('', { name: 'large', ...HIGHEST_REQUEST_LIMITS });
const leader = (await readShards(nodes.url(0))).find(({ id }) => id === shardId)?.leaderStoreId;
const other = (await readStores(nodes.url(0))).find(({ id }) => id !== leader);
const url = nodes.url(Number(must(other, 'A node does not lead').name.at(-1)));
const [plain, gzip] = [dial({}), dial({ 'grpc.default_compression_algorithm': 2 })];

async function admin(path: string, settings: object) {
  const init = { method: 'POST', body: JSON.stringify(settings) };
  const response = await fetch(`${nodes.url(0)}/v1/keyspaces${path}?timeout=60000`, init);
  assert.ok(response.ok, await response.clone().text());
  return await response.json();
}

function dial(options: object): Client {
  const all = { 'grpc.max_receive_message_length': -1, ...options };
  const client = new Client(new URL(url).host, credentials.createInsecure(), all);
  after(() => client.close());
  return client;
}

function open<Init, Response>(
  method: UnaryMethod<Init, Response>,
  { service = KV.typeName as string, keyspace = 'large', client = plain } = {},
) {
  const metadata = new Metadata();
  metadata.set('matrixkv-keyspace', keyspace);
  return client.makeBidiStreamRequest(
    `/${service}/${method.name}`,
    (init: Init) => view(method.request.encode(init)),
    (bytes) => method.response.decode(bytes),
    metadata,
  );
}

async function call<Init, Response>(
  method: UnaryMethod<Init, Response>,
  init: NoInfer<Init>,
  target?: Parameters<typeof open>[1],
): Promise<Response> {
  const [response] = await open(method, target).end(init).toArray();
  return response;
}

function post(path: string, body: object, keyspace = 'large'): Promise<Response> {
  const init = { method: 'POST', headers: { 'matrixkv-keyspace': keyspace } };
  return fetch(`${url}/v3/${path}?timeout=60000`, { ...init, body: JSON.stringify(body) });
}

/** Without `content-length`, the body is chunked. Without a body, the request never ends. */
async function postRaw(keyspace: string, { body = '', headers = {} }): Promise<string> {
  const all = { 'matrixkv-keyspace': keyspace, ...headers };
  const sent = request(`${url}/v3/kv/put`, { method: 'POST', headers: all, agent: false });
  sent.on('error', () => {}).flushHeaders();
  if (body !== '') sent.end(body);
  const [response] = await once(sent, 'response');
  return await text(response).finally(() => sent.destroy());
}

const base64 = (bytes: Uint8Array): string => view(bytes).toString('base64');
const pairOf = (bytes: number) => ({ key: 'YQ==', value: base64(new Uint8Array(bytes)) });

test('the largest value is updated and watched over gRPC, with its previous value', async () => {
  const key = utf8('g');
  const [first, second] = [randomBytes(maxRequestBytes - PUT_BYTES), randomBytes(10 * MIB - 64)];
  const modRevision = (await call(put, { key, value: first })).header?.revision ?? 0;
  const watchFrom = (startRevision: number) => {
    const stream = open(Watch.methods.watch, { service: Watch.typeName });
    const value = { key, prevKv: true, startRevision };
    stream.write({ requestUnion: { case: 'createRequest', value } });
    return stream.find(({ events }) => events.length > 0).finally(() => stream.cancel());
  };
  const live = watchFrom(modRevision + 1);
  const { succeeded, responses } = await call(txn, {
    compare: [{ key, target: 2, targetUnion: { case: 'modRevision', value: modRevision } }],
    success: [{ request: { case: 'requestPut', value: { key, value: second, prevKv: true } } }],
    failure: [{ request: { case: 'requestRange', value: { key } } }],
  });
  assert.ok(succeeded && equalBytes(Object(responses[0]?.response.value).prevKv.value, first));
  for (const { events } of [await live, await watchFrom(modRevision + 1)])
    assert.ok(equalBytes(events[0].kv.value, second) && equalBytes(events[0].prevKv.value, first));
  await assert.rejects(call(put, { key: utf8('gg'), value: first }), TOO_LARGE);
});

test('the largest value is updated and watched as JSON, with its previous value', async () => {
  const key = btoa('j');
  const [first, second] = [0, 2].map((less) => base64(randomBytes(10 * MIB - PUT_BYTES - less)));
  await (await post('kv/put', { key, value: first })).text();
  const watch = await post('watch', { create_request: { key, prev_kv: true } });
  // The event exhausts the budget for responses, so the put responds only once it has been read.
  const update = post('kv/put', { key, value: second, prev_kv: true }).then((one) => one.json());
  const chunks: Uint8Array[] = [];
  for await (const chunk of watch.body ?? []) {
    chunks.push(chunk);
    if (chunks.length > 1 && chunk.at(-1) === 0x0a) break;
  }
  assert.ok((await update).prev_kv.value === first);
  const [event] = JSON.parse(`${Buffer.concat(chunks).toString().split('\n')[1]}`).result.events;
  assert.ok(event.kv.value === second && event.prev_kv.value === first);
  assert.match(await (await post('kv/put', { key: btoa('jj'), value: first })).text(), TOO_LARGE);
});

test('a transaction may fill its comparisons and both branches, in both protocols', async () => {
  const keysOf = (count: number) => Array.from({ length: count }, (_, at) => utf8(`key/${at}`));
  const value = new Uint8Array(10_000);
  const grpc = (keys: readonly Uint8Array[]) => ({
    compare: keys.map((key) => ({ key })),
    success: keys.map((key) => ({
      request: { case: 'requestPut', value: { key, value, prevKv: true } } as const,
    })),
    failure: keys.map((key) => ({ request: { case: 'requestRange', value: { key } } as const })),
  });
  assert.equal((await call(txn, grpc(keysOf(maxTxnOps)))).responses.length, maxTxnOps);
  const keys = keysOf(maxTxnOps).map(base64);
  const response = await post('kv/txn', {
    compare: keys.map((key) => ({ key, target: 'VERSION', result: 'EQUAL', version: 1 })),
    success: keys.map((key) => ({ request_put: { key, value: base64(value), prev_kv: true } })),
    failure: keys.map((key) => ({ request_range: { key } })),
  });
  const { responses } = await response.json();
  assert.equal(responses.at(maxTxnOps - 1).response_put.prev_kv.value, base64(value));
  const tooMany = /etcdserver: too many operations in txn request/;
  await assert.rejects(call(txn, grpc(keysOf(maxTxnOps + 1))), tooMany);
  await assert.rejects(call(txn, grpc(keysOf(129)), { keyspace: 'plain' }), tooMany);
});

test('a request above the limit of its keyspace is rejected before it has arrived', async () => {
  const session = connect(url);
  for (const [keyspace, bytes] of [
    ['plain', 1.5 * MIB],
    ['missing', 1.5 * MIB],
    ['large', maxRequestBytes],
  ] as const) {
    const headers = { 'content-length': 2 * bytes + 1 };
    assert.match(await postRaw(keyspace, { headers }), TOO_LARGE);
    for (const path of ['/etcdserverpb.KV/Put', '/etcdserverpb.Watch/Watch']) {
      const grpc = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
      const stream = session.request({ ...grpc, 'matrixkv-keyspace': keyspace });
      const prefix = Buffer.alloc(5);
      prefix.writeUInt32BE(bytes + 1, 1);
      stream.write(prefix);
      const [trailers] = await once(stream, 'response');
      assert.match(decodeURIComponent(trailers['grpc-message']), TOO_LARGE);
    }
  }
  session.destroy();
});

test('a changed limit applies at once, also to compressed, chunked and streamed requests', async () => {
  const keyspace = 'plain';
  const { ID: lease } = await call(
    Lease.methods.leaseGrant,
    { TTL: 600 },
    { service: Lease.typeName, keyspace },
  );
  const [key, value] = [utf8('a'), new Uint8Array(3 * MIB)];
  const outcomes = () => {
    const campaign = { name: key, lease, value };
    const calls = [
      call(put, { key, value }, { keyspace }),
      call(put, { key, value }, { keyspace, client: gzip }),
      call(Election.methods.campaign, campaign, { service: Election.typeName, keyspace }),
    ];
    return Promise.all([
      ...calls.map((one) => one.then(() => 'header', String)),
      postRaw(keyspace, { body: JSON.stringify(pairOf(3 * MIB)) }),
    ]);
  };
  await admin('/plain/configure', { maxRequestBytes: 4 * MIB });
  for (const outcome of await outcomes()) assert.match(outcome, /header/);
  await admin('/plain/configure', { maxRequestBytes: 3 * MIB });
  for (const outcome of await outcomes()) assert.match(outcome, TOO_LARGE);
});
