import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { WHOLE_SHARD } from '../../features/kv/testing/machine-harness.ts';
import type { Entry } from '../raft/messages.ts';
import {
  type ConfChange,
  changedMeta,
  committedRemoval,
  decodeConfChange,
  encodeConfChange,
} from './conf-change.ts';
import { confStateOf, type ReplicaDescriptor, type ShardMeta } from './model/shard-meta.ts';

const EPOCH = WHOLE_SHARD.epoch;

function after(change: ConfChange, meta = WHOLE_SHARD): ShardMeta | undefined {
  const result = changedMeta(meta, change);
  return result.type === 'changed' ? result.meta : undefined;
}

test('decodeConfChange() round-trips every change', () => {
  const changes: ConfChange[] = [
    { type: 'add-learner', epoch: EPOCH, replicaId: 20, storeId: 4 },
    { type: 'promote', epoch: { generation: 0, confVersion: 2 ** 50 }, replicaId: 12 },
    { type: 'remove', epoch: EPOCH, replicaId: 10 },
  ];
  for (const change of changes) {
    assert.deepEqual(decodeConfChange(encodeConfChange(change)), change);
  }
});

test('decodeConfChange() throws only DecodeError on random bytes', async () => {
  const good = encodeConfChange({ type: 'add-learner', epoch: EPOCH, replicaId: 20, storeId: 4 });
  const head = fc.constantFrom([], [1], [1, 0], [1, 1], [1, 2], [1, 3], [2, 0]);
  await fc.assert(
    fc.property(head, fc.uint8Array({ maxLength: 40 }), (start, rest) => {
      try {
        decodeConfChange(Uint8Array.from([...start, ...rest]));
      } catch (error) {
        assert.ok(error instanceof DecodeError, String(error));
      }
    }),
    { numRuns: 1000 },
  );
  for (let length = 0; length < good.length; length += 1) {
    assert.throws(() => decodeConfChange(good.subarray(0, length)), DecodeError);
  }
  assert.throws(() => decodeConfChange(Uint8Array.of(2, ...good.subarray(1))), DecodeError);
  assert.throws(() => decodeConfChange(Uint8Array.of(1, 3, ...good.subarray(2))), DecodeError);
  assert.throws(() => decodeConfChange(Uint8Array.of(...good, 0)), DecodeError);
});

test('adding, promoting and removing a learner each increment confVersion', () => {
  const added = after({ type: 'add-learner', epoch: EPOCH, replicaId: 20, storeId: 4 });
  assert.ok(added);
  assert.deepEqual(confStateOf(added.replicas), { voters: [10, 11], learners: [12, 20] });
  assert.deepEqual(added.epoch, { generation: 1, confVersion: 2 });
  const promoted = after({ type: 'promote', epoch: added.epoch, replicaId: 12 }, added);
  assert.ok(promoted);
  assert.deepEqual(confStateOf(promoted.replicas), { voters: [10, 11, 12], learners: [20] });
  assert.deepEqual(
    promoted.replicas.map(({ replicaId }) => replicaId),
    [10, 11, 12, 20],
  );
  const removed = after({ type: 'remove', epoch: promoted.epoch, replicaId: 10 }, promoted);
  assert.deepEqual(confStateOf(removed?.replicas ?? []), { voters: [11, 12], learners: [20] });
  assert.deepEqual(removed?.epoch, { generation: 1, confVersion: 4 });
});

test('lesson 7: a change that is invalid for the current members is rejected', () => {
  const refused: ConfChange[] = [
    { type: 'add-learner', epoch: { ...EPOCH, confVersion: 0 }, replicaId: 20, storeId: 4 },
    { type: 'add-learner', epoch: { ...EPOCH, confVersion: 2 }, replicaId: 20, storeId: 4 },
    { type: 'add-learner', epoch: EPOCH, replicaId: 12, storeId: 4 },
    { type: 'add-learner', epoch: EPOCH, replicaId: 20, storeId: 3 },
    { type: 'promote', epoch: EPOCH, replicaId: 10 },
    { type: 'promote', epoch: EPOCH, replicaId: 20 },
    { type: 'remove', epoch: EPOCH, replicaId: 20 },
  ];
  for (const change of refused) assert.equal(after(change), undefined);
  // A split in between changes the range and not the members.
  const generation = { ...EPOCH, generation: 9 };
  assert.ok(after({ type: 'remove', epoch: generation, replicaId: 12 }));
});

test('lesson 7: the last voter cannot be removed, but a learner of its group can', () => {
  const meta = { ...WHOLE_SHARD, replicas: WHOLE_SHARD.replicas.slice(1) };
  assert.equal(after({ type: 'remove', epoch: EPOCH, replicaId: 11 }, meta), undefined);
  const left = after({ type: 'remove', epoch: EPOCH, replicaId: 12 }, meta);
  assert.deepEqual(confStateOf(left?.replicas ?? []), { voters: [11], learners: [] });
});

const BEFORE = { generation: 3, confVersion: 8 };
const NEXT = { generation: 3, confVersion: 9 };

function shard(voters: readonly number[], epoch = BEFORE): ShardMeta {
  const replicas = voters.map(
    (replicaId): ReplicaDescriptor => ({ replicaId, storeId: replicaId, role: 'voter' }),
  );
  return { id: 1, start: EMPTY, end: EMPTY, epoch, replicas };
}

function entry(index: number, change?: ConfChange): Entry {
  if (change === undefined) return { term: 7, index, kind: 'normal', data: EMPTY };
  return { term: 7, index, kind: 'conf', data: encodeConfChange(change) };
}

const remove = (replicaId: number, epoch = BEFORE): ConfChange => ({
  type: 'remove',
  epoch,
  replicaId,
});
const REMOVAL = entry(22, remove(11));

test('committedRemoval() finds the pending entry that leaves this replica as the only voter', () => {
  const stale = entry(21, remove(11, { generation: 3, confVersion: 7 }));
  const unapplied = [entry(20), stale, REMOVAL, entry(23)];
  const own = { meta: shard([10, 11]), replicaId: 10, unapplied };
  assert.equal(committedRemoval(shard([10], NEXT), own), 22);
});

test('committedRemoval() finds nothing unless the member list proves that the entry committed', () => {
  const two = { meta: shard([10, 11]), replicaId: 10 };
  const cases: [string, ShardMeta, Parameters<typeof committedRemoval>[1]][] = [
    ['not there', shard([10], NEXT), { ...two, unapplied: [entry(20)] }],
    ['another one', shard([10], NEXT), { ...two, unapplied: [entry(21, remove(10)), REMOVAL] }],
    [
      'of later members',
      shard([10], { ...NEXT, confVersion: 10 }),
      { ...two, unapplied: [REMOVAL] },
    ],
    ['somebody else is left', shard([12], NEXT), { ...two, unapplied: [REMOVAL] }],
    [
      'a majority of three may have decided without this one',
      shard([10], NEXT),
      { meta: shard([10, 11, 12]), replicaId: 10, unapplied: [REMOVAL] },
    ],
  ];
  for (const [why, told, own] of cases) assert.equal(committedRemoval(told, own), undefined, why);
});
