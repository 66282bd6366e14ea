import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import type { HintedShard } from '../../kernel/errors.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { ReplicaRole, Shard } from '../gen/matrixkv/v1/shard_pb.ts';
import { fromShard, KEY_BYTES_CEILING, toShard } from './shard-codec.ts';

/** Plain objects, as the codec makes them: fast-check's own have no prototype. */
const record = <T>(model: { [Key in keyof T]: fc.Arbitrary<T[Key]> }): fc.Arbitrary<T> =>
  fc.record(model, { noNullPrototype: true });

const number = fc.maxSafeNat();
const key = fc.uint8Array({ maxLength: 20 });
const shards: fc.Arbitrary<HintedShard> = record({
  id: number,
  start: key,
  end: key,
  epoch: record({ generation: number, confVersion: number }),
  replicas: fc.array(
    record({
      replicaId: fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
      storeId: number,
      role: fc.constantFrom('voter' as const, 'learner' as const),
    }),
    { maxLength: 5 },
  ),
});

const SHARD: HintedShard = {
  id: 7,
  start: Uint8Array.of(1),
  end: Uint8Array.of(2),
  epoch: { generation: 3, confVersion: 4 },
  replicas: [{ replicaId: 5, storeId: 6, role: 'voter' }],
};

/** As it arrives at another node. */
function sent(shard: HintedShard): Shard {
  return Shard.decode(Shard.encode(toShard(shard)));
}

function isInvalid(error: unknown): boolean {
  return error instanceof MatrixError && error.code === 'INVALID_ARGUMENT';
}

describe('shard codec', () => {
  test('a shard round-trips', async () => {
    await fc.assert(
      fc.property(shards, (shard) => {
        assert.deepEqual(fromShard(sent(shard)), shard);
      }),
    );
  });

  test('a shard without an epoch is rejected', () => {
    assert.throws(() => fromShard({ ...sent(SHARD), epoch: undefined }), isInvalid);
  });

  test('an unknown role from a newer peer is rejected', () => {
    const wire = sent(SHARD);
    for (const replica of wire.replicas) replica.role = ReplicaRole.UNSPECIFIED;
    assert.throws(() => fromShard(wire), isInvalid);
  });

  test('a replica without an id is rejected, because 0 is no valid id', () => {
    const wire = sent(SHARD);
    for (const replica of wire.replicas) replica.replicaId = 0;
    assert.throws(() => fromShard(wire), isInvalid);
  });

  test('a range with a bound that no key can have is rejected', () => {
    const longest = new Uint8Array(KEY_BYTES_CEILING);
    assert.equal(fromShard(sent({ ...SHARD, end: longest })).end.length, KEY_BYTES_CEILING);
    const beyond = new Uint8Array(KEY_BYTES_CEILING + 1);
    assert.throws(() => fromShard(sent({ ...SHARD, start: beyond })), isInvalid);
    assert.throws(() => fromShard(sent({ ...SHARD, end: beyond })), isInvalid);
  });
});
