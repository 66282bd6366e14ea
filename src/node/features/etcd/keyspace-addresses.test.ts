import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyspaceKey, keyspaceOf } from '../../../lib/api/keyspace/keyspace-name.ts';
import { equalBytes } from '../../../lib/kernel/bytes.ts';
import { KeyspaceAddresses } from './keyspace-addresses.ts';

test('of() reuses the range of a keyspace until many other names have replaced it', () => {
  const addresses = new KeyspaceAddresses();
  const range = addresses.of('shop');
  assert.ok(equalBytes(range.start, keyspaceKey('shop')));
  assert.equal(keyspaceOf(range), 'shop');
  assert.equal(addresses.of('shop'), range);
  for (let index = 0; index < 2000; index += 1) addresses.of(`other-${index}`);
  assert.notEqual(addresses.of('shop'), range);
  assert.deepEqual(addresses.of('shop'), range);
});
