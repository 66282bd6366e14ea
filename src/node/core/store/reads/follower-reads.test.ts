// Which shards share a call for read indexes. Both sides of the call are real, and the replicas are
// stubs, so that each shard has exactly the voters that a test needs.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SystemClock } from '../../../../lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../../lib/kernel/observer.ts';
import { emptyMeta } from '../../shard/model/shard-meta.ts';
import type { Reader } from '../../shard/pending-reads.ts';
import type { Replica } from '../../shard/replica.ts';
import type { ReplicaHost } from '../replicas/replica-host.ts';
import { FollowerReads } from './follower-reads.ts';
import { type ReadIndexPeers, readIndexes } from './read-indexes.ts';

const [LEADER, FOLLOWER] = [1, 2];
/** Store 6 and all later ones are down. */
const isUp = (storeId: number) => storeId < 6;

/** It stands for both the leader and the follower. */
function replicaOf(stores: readonly number[], shardId: number): Replica {
  const idOn = (storeId: number) => stores.indexOf(storeId) + 1;
  const replicas = stores.map((storeId) => ({ replicaId: idOn(storeId), storeId, role: 'voter' }));
  return {
    shardId,
    meta: { ...emptyMeta(shardId), replicas },
    replicaId: idOn(FOLLOWER),
    leader: idOn(LEADER),
    term: 1,
    readableCommit: 1,
    isActive: true,
    isCurrentFollower: true,
    learnCommitted: () => {},
    readAt: (_: number, readers: readonly Reader[]) => {
      for (const reader of readers) reader.resolve();
      return true;
    },
  } as unknown as Replica;
}

/** Reads all shards at once. Each is given by the stores of its voters, and named by position. */
async function readAll(...shards: (readonly number[])[]) {
  const clock = new SystemClock();
  const replicas = shards.map(replicaOf);
  const host = { get: (shardId: number) => replicas[shardId] } as ReplicaHost;
  const read = ({ meta }: Replica, reader: Reader) => {
    const reachable = meta.replicas.filter(({ storeId }) => isUp(storeId));
    if (2 * reachable.length > meta.replicas.length) reader.resolve();
  };
  const calls: (readonly number[])[] = [];
  const peers: ReadIndexPeers = {
    ask: (storeId, query, deadline) => {
      assert.equal(storeId, LEADER);
      calls.push(query.shardIds);
      return readIndexes({ host, read }, query, { deadline, onReads: () => {} });
    },
  };
  const ports = { clock, observer: NOOP_OBSERVER, enqueue: () => {}, failed: assert.ifError };
  const reads = new FollowerReads({ ...ports, peers });
  const served: number[] = [];
  for (const replica of replicas) {
    const resolve = () => void served.push(replica.shardId);
    reads.read(replica, { deadline: Number.POSITIVE_INFINITY, resolve, reject: assert.fail });
  }
  await new Promise<void>((sent) => clock.soon(sent));
  await new Promise(setImmediate);
  return { calls, served: served.sort() };
}

test('a shard that has lost its quorum does not delay one that needs no round', async () => {
  assert.deepEqual((await readAll([1, 2, 6, 7], [1, 2, 6])).served, [1]);
});

test('a shard that has lost its quorum does not delay the round of other voters', async () => {
  assert.deepEqual((await readAll([1, 2, 6, 7, 8], [1, 2, 3, 6, 7])).served, [1]);
});

test('shards share a call if they need no round, or have their voters on the same stores', async () => {
  const { calls, served } = await readAll([1, 2, 3], [1, 2, 3, 4, 5], [1, 2, 4], [5, 4, 3, 2, 1]);
  assert.deepEqual(served, [0, 1, 2, 3]);
  assert.deepEqual(calls, [
    [0, 2],
    [1, 3],
  ]);
});
