import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../kernel/assert.ts';
import { between, SeededRandom } from '../../kernel/random.ts';
import { KeyValue } from '../gen/etcd/mvcc_pb.ts';
import { DeleteRangeResponse, RangeResponse } from '../gen/etcd/rpc_pb.ts';
import { KeyspaceRangePage } from '../gen/matrixkv/v1/keyspace_pb.ts';
import { EncodedList } from './encoded-list.ts';

const kvOf = (number: number, valueBytes: number) =>
  KeyValue.decode(
    KeyValue.encode({ key: Uint8Array.of(number), value: new Uint8Array(valueBytes).fill(number) }),
  );

/** The items in one buffer of their own, and where each begins. */
function slabOf(kvs: KeyValue[]) {
  const slab = new Uint8Array(RangeResponse.encode({ kvs }));
  return {
    slab,
    starts: kvs.map((_, at) => RangeResponse.encode({ kvs: kvs.slice(0, at) }).length),
  };
}

test('a list encodes like an array of its items, in a field with any tag', () => {
  const random = new SeededRandom(1);
  for (let round = 0; round < 40; round += 1) {
    const [list, expected] = [new EncodedList(KeyValue), [] as KeyValue[]];
    for (let slabs = random.below(4); slabs > 0; slabs -= 1) {
      const bytesMax = [0, 200, 20_000][random.below(3)] ?? 0;
      const kvs = Array.from({ length: 8 }, (_, at) => kvOf(at, between(random, 0, bytesMax)));
      const { slab, starts } = slabOf(kvs);
      const part = new EncodedList(KeyValue);
      for (const [at, start] of starts.entries()) {
        if (random.below(4) === 0) continue;
        part.add(slab, start);
        expected.push(...kvs.slice(at, at + 1));
      }
      // Every other part has come from another node.
      const page = KeyspaceRangePage.encode({ kvs: part });
      list.addAll(slabs % 2 === 0 ? part : KeyspaceRangePage.decode(page).kvs);
    }
    assert.deepEqual([[...list], list.last], [expected, expected.at(-1)]);
    const bytes = RangeResponse.encode({ kvs: expected });
    assert.deepEqual([list.length, list.bytes], [expected.length, bytes.length]);
    assert.deepEqual(RangeResponse.encode({ kvs: list }), bytes);
    const deleted = DeleteRangeResponse.encodeWithHeader(0, { prevKvs: list });
    assert.deepEqual(DeleteRangeResponse.decode(Buffer.concat(deleted)).prevKvs, expected);
  }
});

test('a response refers to a slab only if it sends nearly all of it', () => {
  const { slab, starts } = slabOf(Array.from({ length: 32 }, (_, at) => kvOf(at, 2000)));
  const retains = (count: number) => {
    const kvs = new EncodedList(KeyValue);
    for (const start of starts.slice(0, count)) kvs.add(slab, start);
    const parts = [...RangeResponse.encodeWithHeader(5, { kvs }), must(kvs.last, 'A key').value];
    return parts.some(({ buffer }) => buffer === slab.buffer);
  };
  assert.deepEqual([1, 12, 24, 30, 32].map(retains), [false, false, false, true, true]);
});
