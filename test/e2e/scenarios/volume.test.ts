// A pod that restarts without its volume is a new store, and must never be mistaken for the old
// one.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  busiestStore,
  DATA_PODS,
  deleteWithVolume,
  missingReplicas,
  readStores,
  untilTrue,
} from '../database.ts';
import { seconds, underLoad } from '../load.ts';

const REPAIR_MS = 240_000;

test('a volume and its pod are deleted', async (context) => {
  await underLoad({ context }, async ({ tell }) => {
    const lost = await busiestStore();
    await deleteWithVolume(lost.name);
    const tookMs = await untilTrue('a new store replaces it, and each shard has three replicas', {
      withinMs: REPAIR_MS,
      problem: async () => {
        const stores = await readStores();
        const isThere = stores.some(({ id }) => id === lost.id);
        return isThere ? `store ${lost.id} is still there` : await missingReplicas(DATA_PODS);
      },
    });
    tell(`three replicas everywhere after ${seconds(tookMs)}`);
    const store = (await readStores()).find(
      ({ name, state }) => name === lost.name && state === 'up',
    );
    assert.notEqual(store?.id, lost.id);
  });
});
