// A light, steady load on a cluster over all three protocols.

import { connect } from '../../src/client/connect.ts';
import { field, GrpcConnection, http } from '../process/raw-protocols.ts';
import { pause } from '../process/until.ts';

const PAUSE_MS = 100;
const KEYS = 20;

/** Returns a function that stops the load. Requests may fail, because the test injects faults. */
export async function startLoad(url: string): Promise<() => Promise<void>> {
  const client = await connect({ endpoints: [new URL(url).host], timeoutMs: 2_000 });
  const grpc = new GrpcConnection(url);
  const requests: readonly ((key: string) => Promise<unknown>)[] = [
    (key) => client.put(key, 'value'),
    (key) => client.get(key),
    (key) => http(url, `PUT /v1/kv/${key}`, 'value'),
    (key) => http(url, `GET /v1/kv/${key}`),
    (key) => grpc.call('/matrixkv.v1.KV/Put', field(1, Buffer.from(key))),
    (key) => grpc.call('/matrixkv.v1.KV/Get', field(1, Buffer.from(key))),
  ];
  const stops = requests.map((request) => repeat((turn) => request(`load-${turn % KEYS}`)));
  return async () => {
    await Promise.all(stops.map((stop) => stop()));
    grpc.close();
    await client.close();
  };
}

/** Adds conflicting transactions, expiring keys and a watch. `keys` must span several shards. */
export async function startCoordinationLoad(
  url: string,
  keys: readonly string[],
): Promise<() => Promise<void>> {
  const client = await connect({ endpoints: [new URL(url).host], timeoutMs: 2_000 });
  const writes = keys.map((key) => ({ type: 'put', key, value: 'value' }) as const);
  const stops = [
    repeat(() => Promise.allSettled([client.batch(writes), client.batch(writes.toReversed())])),
    repeat((turn) => client.put(`expiring-${turn}`, 'value', { ttlMs: 1 })),
    repeat(async () => {
      for await (const _ of client.watch({
        prefix: 'expiring-',
        signal: AbortSignal.timeout(1_000),
      }));
    }),
  ];
  return async () => {
    await Promise.all(stops.map((stop) => stop()));
    await client.close();
  };
}

/** Keeps a node busy with reads of one key. Several connections leave it no pause. */
export async function startHotKey(url: string): Promise<() => Promise<void>> {
  const endpoints = [new URL(url).host];
  const clients = await Promise.all([1, 2, 3, 4].map(() => connect({ endpoints })));
  let isStopped = false;
  const readers = clients.flatMap((client) =>
    Array.from({ length: 64 }, async () => {
      while (!isStopped) await client.get('load-0');
    }),
  );
  return async () => {
    isStopped = true;
    await Promise.all(readers);
    await Promise.all(clients.map((client) => client.close()));
  };
}

/** Repeats a request, whatever its result, until the returned function is called. */
export function repeat(request: (turn: number) => Promise<unknown>): () => Promise<void> {
  let isStopped = false;
  const running = (async () => {
    for (let turn = 0; !isStopped; turn += 1) {
      await Promise.allSettled([request(turn), pause(PAUSE_MS)]);
    }
  })();
  return async () => {
    isStopped = true;
    await running;
  };
}
