import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crossNamespaceKeyOf, storedNameOf } from './stored-name.ts';

function nameOf(metadata: { namespace: string; name: string }, cluster = 'kv/demo'): string {
  const resource = { apiVersion: 'v1', kind: 'MatrixKVKeyspace', metadata, spec: { cluster } };
  return storedNameOf(resource);
}

test("a resource in the cluster's namespace has the keyspace of its own name", () => {
  for (const cluster of ['demo', 'kv/demo']) {
    assert.equal(nameOf({ namespace: 'kv', name: 'shop' }, cluster), 'shop');
  }
});

test('the name of any other keyspace identifies its resource', () => {
  assert.equal(nameOf({ namespace: 'team-a', name: 'shop' }), '6ns-team-a-shop');
  for (const namespace of ['a', 'a-b', '1', '1ns-a', 'a--b', 'n'.repeat(12)]) {
    for (const name of ['c', 'b-c', 'ns-a-c']) {
      assert.deepEqual(crossNamespaceKeyOf(nameOf({ namespace, name })), { namespace, name });
    }
  }
});

test('other keyspaces belong to no namespace', () => {
  for (const name of ['shop', '1-a-b', '2ns-a-b', '1ns-a', '01ns-a-b', 'x1ns-a-b']) {
    assert.equal(crossNamespaceKeyOf(name), undefined, name);
  }
});
