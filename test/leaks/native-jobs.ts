// Load on native keys. It overwrites the same keys, so the data stays constant.

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type Client, connect } from '../../src/client/connect.ts';
import { type Job, overKeys } from './load.ts';
import { CALL_MS, type SecureCluster } from './secure-cluster.ts';

const SMALL = { count: 30, keys: 600 };
/** These values go to blob files. */
const LARGE = { count: 4, keys: 100 };
/** So that transactions cross shards. */
const SHARD_STARTS = ['small/', 'visitor/'];

export async function nativeJobs(
  cluster: SecureCluster,
  cleanup: AsyncDisposableStack,
): Promise<readonly Job[]> {
  const dial = (): Promise<Client> =>
    connect({ endpoints: cluster.urls, tls: cluster.tls, timeoutMs: CALL_MS });
  const kv = cleanup.adopt(await dial(), (client) => client.close());
  for (const key of SHARD_STARTS) await cluster.fetch(0, '/v1/shards/split', { key });
  return [
    {
      name: 'native puts and gets',
      run: overKeys(SMALL, async (number) => {
        await kv.put(`small/${number}`, randomBytes(128));
        await kv.get(`small/${number}`);
      }),
    },
    {
      name: 'native large puts',
      run: overKeys(LARGE, (number) => kv.put(`large/${number}`, randomBytes(2_500))),
    },
    {
      name: 'native transactions and TTLs',
      run: (round) =>
        kv.transaction(async (transaction) => {
          await Array.fromAsync(transaction.scan({ prefix: 'a/' }));
          transaction.put(`a/${round % 50}`, 'a');
          transaction.put(`z/${round}`, 'z', { ttlMs: 2_000 });
        }),
    },
    {
      name: 'native watch',
      run: async () => {
        // A watch that stayed open would keep the feeds, which take hundreds of rounds to fill.
        await using watch = kv.watch({ prefix: 'small/', signal: AbortSignal.timeout(CALL_MS) });
        await watch.ready;
        await kv.put('small/watched', 'changed');
        await watch[Symbol.asyncIterator]().next();
      },
    },
    { name: 'native connections', run: async (round) => visit(await dial(), round) },
    {
      name: 'HTTP connections',
      run: async (round) => {
        await cluster.fetch(round, '/v1/kv?prefix=small/&limit=100');
        const watch = await cluster.open(round, '/v1/watch?prefix=small/');
        await once(watch, 'data');
        watch.destroy();
      },
    },
  ];
}

/** Leaves a watch open, and a lease to expire. */
async function visit(kv: Client, round: number): Promise<void> {
  try {
    await kv.watch({ prefix: `visitor/${round}` }).ready;
    const lease = await kv.grant(`visitor/${round}`, { ttlMs: 10_000 });
    await kv.put(`visitor/${round}`, 'here', { lease });
    await using snapshot = await kv.snapshot({ prefix: 'small/' });
    await snapshot.get('small/1');
  } finally {
    await kv.close();
  }
}
