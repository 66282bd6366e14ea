// A damaged member of Prophet is never replaced, so nobody would clear up behind it later.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { equalBytes } from '../../../src/lib/kernel/bytes.ts';
import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { stagingHeaderKey, stagingKey } from '../../../src/node/core/storage/keys.ts';
import { handMadeSnapshot, passing, shardMeta } from './hand-made.ts';
import { StoreCluster } from './store-cluster.ts';

test('a snapshot that a member of Prophet cannot install does not stay on its disk', async () => {
  const cluster = new StoreCluster();
  const { store, engine } = await cluster.add(4);
  const meta = shardMeta(PROPHET_SHARD, ['20@4', '10@1', '11@2']);
  await cluster.settle(store.createReplica(meta, meta.replicas[0] ?? assert.fail()));
  const get = engine.get.bind(engine);
  engine.get = (key) => (equalBytes(key, stagingHeaderKey(meta.id)) ? undefined : get(key));
  const snapshot = handMadeSnapshot({ meta, from: 10, to: 20, last: { term: 7, index: 20 } });
  await cluster.settle(store.receiveSnapshot(snapshot.header, passing(snapshot.chunks)));
  await cluster.run(1000);
  assert.equal(store.quarantined()[0]?.meta.id, PROPHET_SHARD);
  assert.equal(await cluster.stagedKeys(4), 0);

  // As if the process had ended before it was deleted.
  const chunk = { type: 'put', key: stagingKey(meta.id, 0), value: Uint8Array.of(1) } as const;
  await cluster.settle(engine.write([chunk]));
  cluster.kill(4);
  await cluster.add(4);
  assert.equal(await cluster.stagedKeys(4), 0);
});
