// Load on a keyspace. It overwrites the same keys and compacts, so the data stays constant.

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type ClientHttp2Stream, connect } from 'node:http2';
import { utf8 } from '../../src/lib/kernel/bytes.ts';
import { KV, Lease, Watch } from '../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { UnaryMethod } from '../../src/lib/wire/grpc/unary-channel.ts';
import { type Job, overKeys } from './load.ts';
import { CALL_MS, type SecureCluster } from './secure-cluster.ts';

const PODS = { key: utf8('/pods/'), rangeEnd: utf8('/pods0') };
const COMPACTION_ROUNDS = 10;
const WATCH_PODS = {
  requestUnion: { case: 'createRequest', value: { ...PODS, prevKv: true } },
} as const;

export function keyspaceJobs(
  cluster: SecureCluster,
  cleanup: AsyncDisposableStack,
): readonly Job[] {
  const connections = cluster.urls.map((_, node) => cleanup.use(new Connection(cluster, node)));
  const at = (number: number): Connection => connections[number % connections.length] as Connection;
  const watches = connections.map((each) => each.open(Watch, Watch.methods.watch, WATCH_PODS));
  for (const watch of watches) watch.resume();
  let compactAt = 0;
  return [
    {
      name: 'etcd puts and ranges',
      run: overKeys({ count: 6, keys: 120 }, async (number) => {
        const key = utf8(`/pods/${number}`);
        await at(number).call(KV, KV.methods.put, { key, value: randomBytes(3_000) });
        await at(number + 1).call(KV, KV.methods.range, { ...PODS, key, limit: 3 });
      }),
    },
    {
      name: 'etcd watches',
      run: () => Promise.all(watches.map(nextData)),
    },
    {
      name: 'etcd compactions',
      run: async (round) => {
        if (round % COMPACTION_ROUNDS !== 0) return;
        if (compactAt > 0) await at(round).call(KV, KV.methods.compact, { revision: compactAt });
        const { header } = await at(round).call(KV, KV.methods.range, { key: PODS.key });
        compactAt = header?.revision ?? 0;
      },
    },
    { name: 'etcd connections', run: (round) => visit(cluster, round) },
    {
      name: 'etcd gateway connections',
      run: async (round) => {
        const key = btoa('/leader');
        const watch = await cluster.open(round, '/v3/watch', { create_request: { key } });
        await cluster.fetch(round, '/v3/kv/put', { key, value: btoa(`${round}`) });
        watch.destroy();
      },
    },
  ];
}

/** Drops its connection with a watch and a keep-alive stream open, and leaves a lease to expire. */
async function visit(cluster: SecureCluster, round: number): Promise<void> {
  using connection = new Connection(cluster, round);
  const { ID } = await connection.call(Lease, Lease.methods.leaseGrant, { TTL: 10 });
  await nextData(connection.open(Watch, Watch.methods.watch, WATCH_PODS));
  await nextData(connection.open(Lease, Lease.methods.leaseKeepAlive, { ID }));
  await connection.call(KV, KV.methods.put, { key: utf8(`/events/${round}`), lease: ID });
}

function nextData(stream: ClientHttp2Stream): Promise<unknown> {
  return once(stream, 'data', { signal: AbortSignal.timeout(CALL_MS) });
}

/** Plain HTTP/2, because a gRPC client would end its calls before it closes. */
class Connection implements Disposable {
  readonly #session;

  constructor(cluster: SecureCluster, node: number) {
    // A failed connection also fails its calls.
    this.#session = connect(cluster.url(node), cluster.tls).on('error', () => {});
  }

  open<Init>(
    { typeName }: { readonly typeName: string },
    method: UnaryMethod<Init, unknown>,
    request: NoInfer<Init>,
  ): ClientHttp2Stream {
    const headers = { ':method': 'POST', ':path': `/${typeName}/${method.name}` };
    const stream = this.#session.request({ ...headers, 'content-type': 'application/grpc' });
    const message = method.request.encode(request);
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(message.length, 1);
    stream.on('error', () => {}).write(Buffer.concat([prefix, message]));
    return stream;
  }

  async call<Init, Response>(
    service: { readonly typeName: string },
    method: UnaryMethod<Init, Response>,
    request: NoInfer<Init>,
  ): Promise<Response> {
    const stream = this.open(service, method, request).end();
    const [headers] = await once(stream, 'response', { signal: AbortSignal.timeout(CALL_MS) });
    const body = Buffer.concat(await stream.toArray());
    if (body.length === 0) throw new Error(`${method.name} failed: ${headers['grpc-message']}`);
    return method.response.decode(body.subarray(5));
  }

  [Symbol.dispose](): void {
    this.#session.destroy();
  }
}
