// Items that a program keeps must not keep the frames or pools that their bytes came from.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, type Item } from '../../../src/client/connect.ts';
import { startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';

test('every item that the client returns owns its bytes', async (context) => {
  const node = await startMemoryNode();
  context.after(() => node.close());
  await using kv = await connect({ endpoints: [`127.0.0.1:${node.port}`] });
  await kv.putMany([
    ['empty', ''],
    ['large', new Uint8Array(200_000)],
    ['small', '1'],
  ]);
  const visited: Item[] = [];
  await kv.parallelScan({}, (items) => void visited.push(...items));
  const results: Readonly<Record<string, readonly (Item | undefined)[]>> = {
    get: [await kv.get('small'), await kv.get(Buffer.from('large'))],
    getMany: await kv.getMany(['small', 'large', 'empty']),
    scan: await Array.fromAsync(kv.scan()),
    'scan of keys': await Array.fromAsync(kv.scan({ keysOnly: true, reverse: true })),
    parallelScan: visited,
  };
  for (const [call, items] of Object.entries(results)) {
    assert.ok(items.length > 0, call);
    for (const item of items) {
      assert.ok(item !== undefined, call);
      assert.equal(item.key.buffer.byteLength, item.key.length, `key from ${call}`);
      assert.equal(item.value.buffer.byteLength, item.value.length, `value from ${call}`);
    }
  }
  assert.equal((await kv.get('small'))?.key.toString(), 'small');
});
