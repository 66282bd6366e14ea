// Messages of shards that this store has never heard of: one may be the first of a group that it
// shall join, and a thousand may be the inventions of a damaged peer.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { envelope, shardMeta } from './hand-made.ts';
import { StoreCluster } from './store-cluster.ts';

const FIRST_ID = 100;
const INVENTED = 3000;
const CORES_MAX = 1024;

const VOTE = { type: 'vote', to: 10, term: 9, last: { term: 5, index: 5 } } as const;

test('the number of Raft cores for unknown shards is bounded, however many a peer invents', async () => {
  const cluster = new StoreCluster();
  const { store } = await cluster.add(1);
  const granted: number[] = [];
  cluster.allow = ({ message }) => {
    if (message.type === 'vote-response' && message.granted) granted.push(message.to);
    return false;
  };
  const first = shardMeta(FIRST_ID, ['10@1', '11@2', '12@3']);
  store.receive(envelope(first, { ...VOTE, from: 11, isTransfer: false }));
  await cluster.run(100);
  assert.deepEqual(granted, [11]);
  const ids = Array.from({ length: INVENTED }, (_, at) => FIRST_ID + 1 + at);
  for (const id of ids) {
    const meta = shardMeta(id, ['10@1', '11@2']);
    const heartbeat = { type: 'heartbeat', from: 11, to: 10, term: 9, commit: 0 } as const;
    store.receive(envelope(meta, { ...heartbeat, readSequence: 0 }));
  }
  await cluster.run(100);
  const kept = ids.filter((id) => store.replica(id) !== undefined);
  assert.equal(kept.length, CORES_MAX);
  assert.equal(kept.at(-1), ids.at(-1), 'The newest are kept');
  assert.equal(store.replica(FIRST_ID), undefined, 'The oldest is forgotten');
  // Forgotten in memory, but its vote is on the disk.
  store.receive(envelope(first, { ...VOTE, from: 12, isTransfer: false }));
  await cluster.run(100);
  assert.deepEqual(granted, [11]);
  assert.equal(store.replica(FIRST_ID)?.term, 9);
  assert.deepEqual(cluster.failures, []);
});
