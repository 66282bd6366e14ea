import assert from 'node:assert/strict';
import { test } from 'node:test';
import { anyAddressOf } from './any-address.ts';

const EVERYWHERE = { host: '::', port: 9080 };

test('[::] is kept if IPv6 is available, and becomes 0.0.0.0 otherwise', async () => {
  assert.deepEqual(await anyAddressOf(EVERYWHERE, async () => true), EVERYWHERE);
  const without = await anyAddressOf(EVERYWHERE, async () => false);
  assert.deepEqual(without, { host: '0.0.0.0', port: 9080 });
});

test('any other address is unchanged', async () => {
  const address = { host: '127.0.0.1', port: 9080 };
  assert.deepEqual(await anyAddressOf(address, async () => false), address);
});
