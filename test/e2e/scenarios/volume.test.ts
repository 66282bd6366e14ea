// A pod that restarts without its volume is a new store, and must never be mistaken for the old
// one.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  busiestStore,
  DATA_PODS,
  deleteWithVolume,
  readStores,
  untilReplaced,
} from '../database.ts';
import { seconds, underLoad } from '../load.ts';

test('a volume and its pod are deleted', async (context) => {
  await underLoad({ context }, async ({ tell }) => {
    const lost = await busiestStore();
    await deleteWithVolume(lost.name);
    tell(`three replicas everywhere after ${seconds(await untilReplaced(lost, DATA_PODS))}`);
    const store = (await readStores()).find(
      ({ name, state }) => name === lost.name && state === 'up',
    );
    assert.notEqual(store?.id, lost.id);
  });
});
