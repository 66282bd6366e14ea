// Load on native keys. It overwrites the same keys, so the data stays constant.

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type Client, connect } from '../../src/client/connect.ts';
import { type Job, overKeys } from './load.ts';
import { CALL_MS, type SecureCluster } from './secure-cluster.ts';

const SMALL = { count: 30, keys: 3_000 };
/** These values go to blob files. */
const LARGE = { count: 4, keys: 1_000 };

export async function nativeJobs(
  cluster: SecureCluster,
  cleanup: AsyncDisposableStack,
): Promise<readonly Job[]> {
  const dial = (): Promise<Client> =>
    connect({ endpoints: cluster.urls, tls: cluster.tls, timeoutMs: CALL_MS });
  const kv = cleanup.adopt(await dial(), (client) => client.close());
  const events = kv.watch({ prefix: 'small/' }).batches()[Symbol.asyncIterator]();
  return [
    {
      name: 'native puts and gets',
      everyMs: 200,
      run: overKeys(SMALL, async (number) => {
        await kv.put(`small/${number}`, randomBytes(128));
        await kv.get(`small/${number}`);
      }),
    },
    {
      name: 'native large puts',
      everyMs: 200,
      run: overKeys(LARGE, (number) => kv.put(`large/${number}`, randomBytes(8_192))),
    },
    {
      name: 'native transactions and TTLs',
      everyMs: 500,
      run: (round) =>
        kv.transaction(async (transaction) => {
          await Array.fromAsync(transaction.scan({ prefix: 'a/' }));
          transaction.put(`a/${round % 50}`, 'a');
          transaction.put(`z/${round}`, 'z', { ttlMs: 2_000 });
        }),
    },
    { name: 'native watch', everyMs: 0, run: () => events.next() },
    { name: 'native connections', everyMs: 500, run: async (round) => visit(await dial(), round) },
    {
      name: 'HTTP connections',
      everyMs: 500,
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
