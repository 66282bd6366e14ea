// A light, steady load on a cluster over all three protocols.

import { createConnection } from 'node:net';
import { connect } from '../../../src/client/connect.ts';
import { field, GrpcConnection, http } from '../../harness/raw-protocols.ts';
import { pause } from '../../harness/until.ts';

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

/** Adds conflicting batches and reads, expiring keys and a watch. `keys` must span shards. */
export async function startCoordinationLoad(
  url: string,
  keys: readonly string[],
): Promise<() => Promise<void>> {
  const client = await connect({ endpoints: [new URL(url).host], timeoutMs: 2_000 });
  const writes = keys.map((key) => ({ type: 'put', key, value: 'value' }) as const);
  const stops = [
    repeat(() => Promise.allSettled([client.batch(writes), client.batch(writes.toReversed())])),
    // After a conflict, a read places holds, which delay the next batches.
    repeat(() => client.getMany(keys)),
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

/**
 * Keeps a node busy with reads of one key. The socket's buffers stay full of pipelined requests,
 * because a node often waits for a client that shares its machine and awaits each response.
 */
export function startHotKey(url: string): () => void {
  const { hostname, port, host } = new URL(url);
  const requests = `GET /v1/kv/load-0 HTTP/1.1\r\nHost: ${host}\r\n\r\n`.repeat(1_000);
  const socket = createConnection(Number(port), hostname).resume();
  const fill = (): void => {
    while (socket.write(requests));
  };
  socket.on('connect', fill).on('drain', fill);
  return () => socket.destroy();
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
