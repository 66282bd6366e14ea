import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runMkv } from '../../../src/cli/testing/run-mkv.ts';
import { LocalCluster } from '../../harness/local-cluster.ts';

test('mkv local passes variables to its nodes, and names those that it ignores', async (t) => {
  const cluster = await LocalCluster.prepare(1);
  t.after(() => cluster.close());
  cluster.environment['MATRIXKV_VALUE_BYTES_MAX'] = 'much';
  await assert.rejects(cluster.start(), /node0 could not start: .*--value-bytes-max much is not/);

  Object.assign(cluster.environment, {
    MATRIXKV_VALUE_BYTES_MAX: '2MiB',
    MATRIXKV_STORE_DOWN_AFTER: '1h',
    MATRIXKV_AUTH: 'true',
  });
  assert.match(await cluster.start(), /ignoring MATRIXKV_AUTH: use --auth/);
  const environment = { MKV_ENDPOINT: cluster.url(0) };
  const set = await runMkv(['set', 'k', '-'], { environment, input: 'v'.repeat(2 * 2 ** 20) });
  assert.equal(set.code, 0, set.notes);
  const options = await (await fetch(`${cluster.url(0)}/v1/options`)).text();
  assert.match(options, /"store-down-after": ?"1h"/);
  assert.match(options, /"prepare-after": ?"10s"/);
});
