import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { runMkv } from '../testing/run-mkv.ts';

const BLOCK_BYTES = 512;
const BLOCKS_PER_RECORD = 20;

test('the archive ends with two empty blocks, whatever the size of its files', async (t) => {
  let metrics = '';
  const server = createServer(({ url }, response) => {
    response.end(url === '/metrics' ? metrics : '{}');
  });
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const environment = { MKV_ENDPOINT: `127.0.0.1:${(server.address() as AddressInfo).port}` };
  for (let blocks = 1; blocks <= BLOCKS_PER_RECORD; blocks++) {
    metrics = 'm'.repeat(blocks * BLOCK_BYTES);
    const { code, out, notes } = await runMkv(['debug', 'bundle', '-'], { environment });
    assert.equal(code, 0, notes);
    const tar = gunzipSync(Buffer.from(out, 'latin1'));
    assert.ok(tar.includes(metrics));
    assert.equal(tar.length % (BLOCKS_PER_RECORD * BLOCK_BYTES), 0);
    const end = tar.subarray(-2 * BLOCK_BYTES);
    assert.ok(end.equals(Buffer.alloc(2 * BLOCK_BYTES)), `${blocks} blocks of metrics`);
  }
});
