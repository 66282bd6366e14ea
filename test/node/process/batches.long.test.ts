// Batches across shards through HTTP and `mkv batch`, on real nodes.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { LocalCluster, mkv } from '../../harness/local-cluster.ts';

test('batches across shards', async (t) => {
  const cluster = await LocalCluster.prepare(1);
  t.after(() => cluster.close());
  await cluster.start();
  const url = cluster.url(0);
  const post = (path: string, body: object) =>
    fetch(`${url}${path}`, { method: 'POST', body: JSON.stringify(body) });
  const read = async (key: string) => (await fetch(`${url}/v1/kv/${key}`)).text();
  const runBatch = (content: string | Uint8Array) => {
    const file = join(cluster.directory, 'batch.json');
    writeFileSync(file, content);
    return mkv('--endpoint', url, 'batch', file);
  };
  const writesOf = (value: string, condition: string) => [
    { type: 'put', key: 'a', value },
    { type: 'check', key: 'y', if: condition },
    { type: 'put', key: 'z', value },
  ];
  assert.equal((await mkv('--endpoint', url, 'shards', 'split', 'm')).code, 0);

  await t.test('HTTP applies all writes if the checks pass, and otherwise none', async () => {
    assert.equal((await post('/v1/batch', { writes: writesOf('1', 'absent') })).status, 200);
    const rejected = await post('/v1/batch', { writes: writesOf('2', 'present') });
    const { results } = await rejected.json();
    assert.deepEqual(
      [rejected.status, results[1]],
      [412, { conditionHeld: false, existed: false, version: 0 }],
    );
    assert.deepEqual([await read('a'), await read('z')], ['1', '1']);
  });

  await t.test('a check needs a condition, and takes no value', async () => {
    for (const fields of [{}, { if: 'absent', value: 'v' }]) {
      const response = await post('/v1/batch', {
        writes: [{ type: 'check', key: 'y', ...fields }],
      });
      assert.equal(response.status, 400);
    }
  });

  await t.test('mkv batch reads UTF-8 with a byte-order mark', async () => {
    const json = JSON.stringify({ writes: writesOf('é', 'absent') });
    const { code, output } = await runBatch(`\uFEFF${json}\r\n`);
    assert.match(`${code} ${output}`, /^0 OK, version \d+\n$/);
    assert.equal(await read('z'), 'é');
  });

  await t.test('mkv batch names the failed condition, and the fault of a file', async () => {
    const rejected = await runBatch(JSON.stringify({ writes: writesOf('3', 'present') }));
    assert.match(`${rejected.code} ${rejected.output}`, /^1 .*precondition of write 2 failed/);
    const invalid = await runBatch('{"writes":[{"type":"put","key":"a","value":"4","iff":1}]}');
    assert.match(`${invalid.code} ${invalid.output}`, /^2 .*batch\.json: Write 1 .*"iff"/);
    assert.equal(await read('a'), 'é');
  });
});
