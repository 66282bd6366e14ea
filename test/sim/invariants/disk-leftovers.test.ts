import assert from 'node:assert/strict';
import { test } from 'node:test';
import { putHardState, putMeta } from '../../../src/node/core/shard/shard-records.ts';
import {
  garbageKey,
  hardStateKey,
  historyKey,
  leaseKey,
  quarantineKey,
  stagingKey,
  timerKey,
} from '../../../src/node/core/storage/keys.ts';
import { OverlayBatch } from '../../../src/node/core/storage/overlay-batch.ts';
import { MemoryEngine } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { shardMeta } from '../../node/replication/hand-made.ts';
import { findLeftover } from './disk-leftovers.ts';

const HARD_STATE = { term: 5, vote: 0, commit: 5 };

/** A disk with a replica of shard 1 and the tombstone of one of shard 2. */
async function disk(): Promise<MemoryEngine> {
  const engine = new MemoryEngine();
  const batch = new OverlayBatch(engine);
  const replica = { replicaId: 10, minReplicaId: 10 };
  putMeta(batch, { ...replica, state: 'normal', meta: shardMeta(1, ['10@1']) });
  putHardState(batch, 1, HARD_STATE);
  putMeta(batch, { ...replica, state: 'tombstone', meta: shardMeta(2, ['10@1']) });
  await engine.write(batch.operations());
  return engine;
}

test('a replica, a tombstone and the vote of an uninitialized replica are no leftovers', async () => {
  const engine = await disk();
  await engine.write([{ type: 'put', key: hardStateKey(3), value: Uint8Array.of(1) }]);
  assert.equal(await findLeftover(engine), undefined);
});

test('any other record is reported as a leftover', async () => {
  const value = Uint8Array.of(1);
  const ofReplicas = [hardStateKey(2), garbageKey(2), stagingKey(3, 0), historyKey(2, 0)];
  const ofKeys = [timerKey(value), leaseKey({ name: value, version: 1 })];
  for (const key of [...ofReplicas, ...ofKeys, quarantineKey(1)]) {
    const engine = await disk();
    await engine.write([{ type: 'put', key, value }]);
    assert.match((await findLeftover(engine)) ?? '', /left|destroyed/);
  }
});
