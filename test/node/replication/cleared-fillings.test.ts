// Where a new replica is being filled, somebody else may have a reason to delete: what is left of
// the snapshot must not go into service.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { hardStateKey } from '../../../src/node/core/storage/keys.ts';
import { encodeCommand } from '../../../src/node/features/kv/state/commands.ts';
import { envelope, HeldChunks, handMadeSnapshot, passing, shardMeta } from './hand-made.ts';
import { StoreCluster } from './store-cluster.ts';

const LAST = { term: 7, index: 20 };
const BEAT = { type: 'heartbeat', from: 10, term: 9, commit: 0, readSequence: 0 } as const;

function outcomeOf(receiving: Promise<void>): Promise<string> {
  return receiving.then(
    () => 'installed',
    (error: Error) => error.message,
  );
}

test('lesson 9: a removed shard that a late split recreates does not destroy the data of another shard', async () => {
  const cluster = new StoreCluster();
  const { store, disk } = await cluster.add(4);
  const two = shardMeta(2, ['30@1', '32@2', '31@4'], { end: 'm', generation: 2 });
  const once = handMadeSnapshot({ meta: two, from: 30, to: 31, last: LAST, keys: ['a'] });
  await cluster.settle(store.receiveSnapshot(once.header, passing(once.chunks)));
  store.acceptProof(shardMeta(2, ['30@1', '32@2'], { end: 'm', generation: 2, confVersion: 2 }));
  await cluster.run(1000);
  // Its parent comes as it was before the split, and then learns of that.
  const one = shardMeta(1, ['10@1', '11@2', '20@4']);
  const parent = handMadeSnapshot({ meta: one, from: 10, to: 20, last: LAST, keys: ['b', 'c'] });
  await cluster.settle(store.receiveSnapshot(parent.header, passing(parent.chunks)));
  const part = { end: utf8('m'), shardId: 2, replicaIds: [30, 32, 31], sizeBytes: 1, keys: 1 };
  const data = encodeCommand({ type: 'split', epoch: one.epoch, parts: [part] });
  const entries = [{ term: 7, index: 21, kind: 'normal', data }] as const;
  const append = { type: 'append', from: 10, to: 20, term: 7, previous: LAST } as const;
  cluster.fate = () => 'hang';
  store.receive(envelope(one, { ...append, entries, commit: 21 }));
  await cluster.until(() => disk.isHanging, 'the disk hangs');
  // Meanwhile a later child of the removed shard comes.
  const three = shardMeta(3, ['40@1', '41@4'], { start: 'f', end: 'g', generation: 4 });
  const late = handMadeSnapshot({ meta: three, from: 40, to: 41, last: LAST, keys: ['f1', 'f2'] });
  const held = new HeldChunks(late.chunks);
  const end = outcomeOf(store.receiveSnapshot(late.header, held));
  held.pass(late.chunks.length - 1);
  await cluster.run(1);
  cluster.fate = () => 'done';
  disk.release();
  await cluster.run(1000);
  held.pass(late.chunks.length);
  assert.match(await cluster.settle(end), /its range was cleared during the transfer/);
  assert.equal(store.shard(3), undefined);
});

test("lesson 9: a stale peer cannot cause the deletion of another shard's data", async () => {
  const cluster = new StoreCluster();
  const { store } = await cluster.add(4);
  const three = shardMeta(3, ['40@1', '41@4'], { start: 'f', end: 'm', generation: 3 });
  const keys = ['f1', 'f2', 'f3'];
  const { header, chunks } = handMadeSnapshot({ meta: three, from: 40, to: 41, last: LAST, keys });
  await cluster.settle(store.receiveSnapshot(header, passing(chunks)));
  const before = await cluster.stateOf(4, three);
  // What the disk remembers of the shard that this one was split off is damaged.
  const damage = { type: 'put', key: hardStateKey(1), value: utf8('no record') } as const;
  await cluster.settle(store.writeDurably([damage]));
  const after = { start: 'm', generation: 3 };
  const known = shardMeta(1, ['10@1', '11@2', '15@4'], { ...after, confVersion: 2 });
  store.receive(envelope(known, { ...BEAT, to: 15 }));
  // A member that has not heard of the split writes to the next replica here.
  const wide = shardMeta(1, ['10@1', '11@2', '20@4'], { confVersion: 4 });
  store.receive(envelope(wide, { ...BEAT, to: 20 }));
  await cluster.run(100);
  store.acceptProof(shardMeta(1, ['10@1', '11@2'], { ...after, confVersion: 5 }));
  await cluster.run(1000);
  assert.equal(await cluster.stateOf(4, three), before);
});
