import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RangeResponse } from '../../../lib/wire/gen/etcd/rpc_pb.ts';
import { encodedKeyBytes } from './encoded-size.ts';

test('the computed size of a key is its encoded size, on both sides of each varint boundary', () => {
  const edges = Array.from({ length: 64 }, (_, bit) => 1n << BigInt(bit));
  for (const edge of edges.flatMap((one) => [one - 1n, one, -one])) {
    const [number, length] = [Number(BigInt.asUintN(52, edge)), Number(BigInt.asUintN(15, edge))];
    const lease = BigInt.asIntN(64, edge);
    const numbers = { createRevision: number, modRevision: number + 1, version: number, lease };
    const kv = { ...numbers, key: new Uint8Array(length >> 3), value: new Uint8Array(length) };
    const computed = encodedKeyBytes({ ...numbers, keyBytes: length >> 3, valueBytes: length });
    assert.equal(computed, RangeResponse.encode({ kvs: [kv] }).length, `at ${edge}`);
  }
});
