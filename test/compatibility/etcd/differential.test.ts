import { test } from 'node:test';
import { startCluster } from './cluster.ts';
import { GO_MODULE, runGoTests } from './go-tests.ts';

const { ETCD_CALLS: calls = '100000', ETCD_SEED: seed = '1' } = process.env;
const endpoints = await startCluster();

test(`a keyspace responds like etcd to ${calls} random calls`, async (t) => {
  const args = ['./differential', `-calls=${calls}`, `-seed=${seed}`];
  for (const line of await runGoTests(t, { endpoints, module: GO_MODULE, args }))
    t.diagnostic(line);
});
