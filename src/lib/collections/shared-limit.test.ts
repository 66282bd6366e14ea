import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SharedLimit } from './shared-limit.ts';

function takeAll(limit: SharedLimit, tenant: string): number {
  let taken = 0;
  while (limit.take(tenant, 1)) taken += 1;
  return taken;
}

test('each tenant that leaks leaves half of the reserve to the others', () => {
  const limit = new SharedLimit(256);
  const taken = [...'abcd'].map((tenant) => takeAll(limit, tenant));
  assert.deepEqual(taken, [256, 32, 16, 8]);
});

test('what a tenant releases is free for all', () => {
  const limit = new SharedLimit(256);
  limit.release('a', takeAll(limit, 'a'));
  assert.equal(takeAll(limit, 'b'), 256);
  assert.equal(takeAll(limit, 'a'), 32);
});

test('a tenant that exceeds the limit leaves the reserve, and gets none of it', () => {
  const limit = new SharedLimit(256);
  assert.equal(limit.take('a', 257), false);
  limit.add('a', 1000);
  assert.deepEqual([takeAll(limit, 'a'), takeAll(limit, 'b')], [0, 32]);
  limit.release('a', 1000);
  assert.equal(takeAll(limit, 'a'), 224);
});
